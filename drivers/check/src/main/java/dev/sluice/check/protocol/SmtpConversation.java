package dev.sluice.check.protocol;

import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.check.conversation.Conversation;
import dev.sluice.linux.ByteText;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Greets a mail server as keepalived's SMTP_CHECK does (RFC 5321 section 4).
 *
 * <pre>
 *   GREETING --220--> HELO (sends HELO) --250--> QUIT (sends QUIT) --any answer, or closed--> passed
 *   any      --another code, a line too long, closed--> failed
 * </pre>
 */
public final class SmtpConversation implements Conversation {
  /** Limit of a line: RFC 5321 allows 512, and mail servers send somewhat longer ones. */
  private static final int MAX_LINE = 1024;

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private enum At {
    GREETING("greeting", 220),
    HELO("answer to HELO", 250),
    QUIT("answer to QUIT", 221);

    final String awaited;
    final int code;

    At(String awaited, int code) {
      this.awaited = awaited;
      this.code = code;
    }
  }

  private final String heloName;
  private final StringBuilder line = new StringBuilder();
  private ByteBuffer out = NOTHING;
  private At at = At.GREETING;
  private boolean answering;
  private String greeting = "";
  private @Nullable AnswerVerdict verdict;

  public SmtpConversation(String heloName) {
    this.heloName = heloName;
  }

  @Override
  public void begin() {}

  @Override
  public void received(ByteBuffer bytes) {
    answering |= bytes.hasRemaining();
    while (bytes.hasRemaining() && verdict == null) {
      char c = (char) (bytes.get() & 0xff);
      if (c == '\n') {
        String text = line.toString().stripTrailing();
        line.setLength(0);
        line(text);
      } else if (line.length() == MAX_LINE) {
        fail("a line of the " + at.awaited + " is longer than " + MAX_LINE + " bytes");
      } else {
        line.append(c);
      }
    }
    bytes.position(bytes.limit());
  }

  private void line(String text) {
    boolean number =
        text.length() >= 3 && text.chars().limit(3).allMatch(c -> c >= '0' && c <= '9');
    boolean more = text.length() > 3 && text.charAt(3) == '-';
    if (!number || (text.length() > 3 && text.charAt(3) != ' ' && !more)) {
      fail("the " + at.awaited + " is not an SMTP reply: '" + shown(text) + "'");
    } else if (!more) {
      reply(Integer.parseInt(text.substring(0, 3)), text);
    }
  }

  private void reply(int code, String text) {
    if (at == At.QUIT) {
      verdict = new AnswerVerdict(true, greeting);
    } else if (code != at.code) {
      fail("the " + at.awaited + " is '" + shown(text) + "', expected " + at.code);
    } else if (at == At.GREETING) {
      greeting = shown(text);
      say("HELO " + heloName);
      at = At.HELO;
    } else {
      say("QUIT");
      at = At.QUIT;
    }
  }

  private void say(String command) {
    out = ByteBuffer.wrap(ByteText.bytes(command + "\r\n"));
  }

  /** The beginning of a server's text, for a message. */
  private static String shown(String text) {
    return text.length() > 80 ? text.substring(0, 79) + "…" : text;
  }

  private void fail(String why) {
    verdict = new AnswerVerdict(false, why);
  }

  @Override
  public void closed() {
    if (verdict == null) {
      if (at == At.QUIT) {
        verdict = new AnswerVerdict(true, greeting);
      } else {
        fail("closed before the " + at.awaited);
      }
    }
  }

  @Override
  public ByteBuffer toSend() {
    return out;
  }

  @Override
  public @Nullable AnswerVerdict verdict() {
    return verdict;
  }

  @Override
  public boolean answering() {
    return answering;
  }

  @Override
  public String awaited() {
    return at.awaited;
  }
}
