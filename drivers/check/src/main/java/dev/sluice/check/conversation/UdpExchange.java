package dev.sluice.check.conversation;

import dev.sluice.config.EchoedSecrets;
import dev.sluice.config.model.check.Checker;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * UDP_CHECK: without {@code require_reply} silence is success, as only an ICMP error shows that
 * nothing listens; with it a reply must come. The expected beginning is compared as far as the
 * reply goes, and its length counts only together with that, as measured of keepalived 2.2.7.
 */
public final class UdpExchange implements Exchange {
  private static final int SHOWN_BYTES = 16;

  /** Some servers are silent to an empty datagram; keepalived sends 32 bytes of text, too. */
  private static final byte[] GREETING =
      "sluice checks whether you answer".getBytes(StandardCharsets.US_ASCII);

  private final Checker.Udp check;

  public UdpExchange(Checker.Udp check) {
    this.check = check;
  }

  @Override
  public byte[] request() {
    Checker.Bytes payload = check.payload();
    if (payload != null) {
      return payload.bytes();
    }
    // Servers discard an empty datagram, where a syslog would store the text.
    return check.isAdvisory() ? new byte[0] : GREETING.clone();
  }

  /** Retries follow only failures, so they do not help where a lost error passes the check. */
  @Override
  public int copies() {
    return check.isAdvisory() ? 3 : 1;
  }

  @Override
  public @Nullable AnswerVerdict received(byte[] datagram) {
    int length = datagram.length;
    if (!check.requireReply()) {
      return new AnswerVerdict(true, "replied with " + length + " bytes");
    }
    Checker.Bytes wanted = check.reply();
    if (wanted == null) {
      return new AnswerVerdict(true, "reply of " + length + " bytes");
    }
    if (length < check.minReplyLength() || length > check.maxReplyLength()) {
      return new AnswerVerdict(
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
      return new AnswerVerdict(
          false,
          "reply " + EchoedSecrets.hide(secret, got + more) + ", expected " + wanted.pattern());
    }
    return new AnswerVerdict(true, "reply of " + length + " bytes matches");
  }

  @Override
  public AnswerVerdict silence(String waited) {
    return check.requireReply()
        ? new AnswerVerdict(false, "no reply within " + waited)
        : new AnswerVerdict(true, "no ICMP error within " + waited);
  }
}
