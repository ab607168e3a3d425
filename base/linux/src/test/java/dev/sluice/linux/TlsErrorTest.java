package dev.sluice.linux;

import static org.assertj.core.api.Assertions.assertThat;

import java.security.cert.CertificateExpiredException;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;

class TlsErrorTest {
  /** Messages as JDK 25 writes them. */
  @Test
  void noClassAndNoAlertNameIsShown() {
    assertThat(
            TlsError.reason(
                new SSLHandshakeException(
                    "(certificate_unknown) PKIX path building failed:"
                        + " sun.security.provider.certpath.SunCertPathBuilderException: unable to"
                        + " find valid certification path to requested target")))
        .isEqualTo("its certificate is not signed by a CA that this machine trusts");
    assertThat(
            TlsError.reason(new SSLHandshakeException("Received fatal alert: handshake_failure")))
        .isEqualTo("it sent the TLS alert 'handshake failure'");
    assertThat(TlsError.reason(new SSLException("Unsupported or unrecognized SSL message")))
        .isEqualTo("it does not speak TLS on this port");
    assertThat(
            TlsError.reason(
                new SSLHandshakeException(
                    "(certificate_unknown) the certificate is for a, expected b")))
        .isEqualTo("the certificate is for a, expected b");
    var expired = new SSLHandshakeException("PKIX path validation failed");
    expired.initCause(new CertificateExpiredException("NotAfter: yesterday"));
    assertThat(TlsError.reason(expired)).isEqualTo("its certificate has expired");
  }
}
