package dev.sluice.check.tls;

import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The TLS options of a check.
 *
 * @param context has our certificate, and decides which certificates are valid
 * @param serverName for SNI, and the name that the certificate must be valid for where the context
 *     verifies; null: none is sent
 * @param compliant whether an end without close_notify is a failure, as it might be an attacker's
 * @param protocol the protocol that the server must agree to by ALPN (RFC 7301); empty: nothing is
 *     offered
 * @param session the session that may be resumed; null: none
 */
public record TlsOptions(
    SSLContext context,
    @Nullable TlsName serverName,
    boolean compliant,
    String protocol,
    @Nullable TlsSession session) {}
