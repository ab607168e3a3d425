package dev.sluice.check.tls;

import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The TLS settings for one connection of a health check, which {@code TlsConversation} applies.
 *
 * @param context supplies the client certificate, and decides which server certificates are valid
 * @param serverName the name for SNI, which the certificate must match if the context verifies it;
 *     null sends no name
 * @param compliant whether the client sends a close_notify before it closes the connection
 * @param protocol the protocol that the server must select by ALPN (RFC 7301), or empty to offer
 *     none
 * @param session the session to resume, or null
 */
public record TlsOptions(
    SSLContext context,
    @Nullable SniName serverName,
    boolean compliant,
    String protocol,
    @Nullable TlsResumptionState session) {}
