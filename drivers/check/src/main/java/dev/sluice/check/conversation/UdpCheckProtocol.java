package dev.sluice.check.conversation;

import dev.sluice.config.EchoedSecretMasker;
import dev.sluice.config.model.check.Checker;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The protocol of {@code UDP_CHECK}. Without {@code require_reply}, silence is a success, because
 * only an ICMP error shows that nothing listens. With it, a reply must arrive.
 *
 * <p>If an expected reply is configured, it is compared only as far as the actual reply goes. The
 * limits on the reply's length apply only in that case. Both rules were measured with keepalived
 * 2.2.7.
 */
public final class UdpCheckProtocol implements DatagramCheckProtocol {
  private static final int SHOWN_BYTES = 16;

  /**
   * The default payload. Some servers ignore an empty datagram; keepalived also sends 32 bytes of
   * text.
   */
  private static final byte[] DEFAULT_PAYLOAD =
      "sluice checks whether you answer".getBytes(StandardCharsets.US_ASCII);

  private final Checker.Udp check;

  public UdpCheckProtocol(Checker.Udp check) {
    this.check = check;
  }

  @Override
  public byte[] request() {
    Checker.Bytes payload = check.payload();
    if (payload != null) {
      return payload.bytes();
    }
    // An advisory check sends an empty datagram, which servers discard. A syslog server would store
    // the text.
    return check.isAdvisory() ? new byte[0] : DEFAULT_PAYLOAD.clone();
  }

  /**
   * Sends three copies for an advisory check. A lost ICMP error makes the check pass, and retries
   * cannot correct that, because they follow only failures.
   */
  @Override
  public int copies() {
    return check.isAdvisory() ? 3 : 1;
  }

  @Override
  public @Nullable ResponseEvaluation received(byte[] datagram) {
    int length = datagram.length;
    if (!check.requireReply()) {
      return new ResponseEvaluation(true, "replied with " + length + " bytes");
    }
    Checker.Bytes wanted = check.reply();
    if (wanted == null) {
      return new ResponseEvaluation(true, "reply of " + length + " bytes");
    }
    if (length < check.minReplyLength() || length > check.maxReplyLength()) {
      return new ResponseEvaluation(
          false,
          "reply of %d bytes, expected %d to %d"
              .formatted(length, check.minReplyLength(), check.maxReplyLength()));
    }
    if (!wanted.fits(datagram)) {
      String got = HexFormat.of().formatHex(datagram, 0, Math.min(length, SHOWN_BYTES));
      String more = length > SHOWN_BYTES ? "…" : "";
      Checker.Bytes sent = check.payload();
      List<String> secret =
          sent == null ? List.of() : List.of(HexFormat.of().formatHex(sent.bytes()));
      return new ResponseEvaluation(
          false,
          "reply "
              + EchoedSecretMasker.hide(secret, got + more)
              + ", expected "
              + wanted.pattern());
    }
    return new ResponseEvaluation(true, "reply of " + length + " bytes matches");
  }

  @Override
  public ResponseEvaluation resultOnTimeout(String waited) {
    return check.requireReply()
        ? new ResponseEvaluation(false, "no reply within " + waited)
        : new ResponseEvaluation(true, "no ICMP error within " + waited);
  }
}
