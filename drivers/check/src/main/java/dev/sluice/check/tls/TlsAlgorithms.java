package dev.sluice.check.tls;

import java.security.Security;

/**
 * Lets checks speak every protocol and cipher that the JDK can. A check sends no secret, and a
 * server that offers nothing but RSA key exchange or TLS 1.0 serves its clients; keepalived's
 * OpenSSL accepts them, too.
 *
 * <p>The JDK has one list of refused algorithms for the whole process, and reads it when its first
 * TLS class is loaded. So code that protects a secret has to name the protocols and cipher suites
 * that it accepts ({@link javax.net.ssl.SSLParameters}).
 */
public final class TlsAlgorithms {
  private static final String REFUSED = "jdk.tls.disabledAlgorithms";

  private TlsAlgorithms() {}

  /** Shortens the JDK's list; to be called before TLS is used. */
  public static void allow() {
    Security.setProperty(REFUSED, "SSLv3, anon, NULL");
  }
}
