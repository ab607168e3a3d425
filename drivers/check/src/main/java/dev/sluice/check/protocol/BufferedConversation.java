package dev.sluice.check.protocol;

import dev.sluice.check.conversation.AnswerVerdict;
import dev.sluice.check.conversation.Conversation;
import dev.sluice.linux.ByteText;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A conversation that keeps incomplete input, up to {@link #MAX_ANSWER} bytes; more than that is
 * not a valid answer.
 */
public abstract class BufferedConversation implements Conversation {
  /** Limit of incomplete input, in bytes. */
  static final int MAX_ANSWER = 32 * 1024;

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private ByteBuffer heard = ByteBuffer.allocate(512);
  private ByteBuffer out = NOTHING;
  private boolean answering;
  private @Nullable AnswerVerdict verdict;

  /**
   * Parses the input. The bytes that it does not consume are passed again together with the next
   * ones; if it consumes nothing, the rest of a message is missing.
   */
  protected abstract void hear(ByteBuffer all);

  /** The verdict when the server closes the connection before there is one. */
  protected AnswerVerdict hungUp() {
    return new AnswerVerdict(false, "closed before the " + awaited());
  }

  @Override
  public final boolean sendsFirst() {
    return true;
  }

  @Override
  public final void received(ByteBuffer bytes) {
    answering |= bytes.hasRemaining();
    while (bytes.hasRemaining() && verdict == null) {
      if (!heard.hasRemaining()) {
        if (heard.capacity() >= MAX_ANSWER) {
          fail("the " + awaited() + " is longer than " + MAX_ANSWER + " bytes");
          break;
        }
        heard = ByteBuffer.allocate(2 * heard.capacity()).put(heard.flip());
      }
      int n = Math.min(bytes.remaining(), heard.remaining());
      heard.put(bytes.slice(bytes.position(), n));
      bytes.position(bytes.position() + n);
      heard.flip();
      int before = -1;
      while (verdict == null && heard.hasRemaining() && heard.position() != before) {
        before = heard.position();
        hear(heard);
      }
      heard.compact();
    }
    bytes.position(bytes.limit());
  }

  @Override
  public final void closed() {
    if (verdict == null) {
      verdict = hungUp();
    }
  }

  @Override
  public final ByteBuffer toSend() {
    return out;
  }

  @Override
  public final @Nullable AnswerVerdict verdict() {
    return verdict;
  }

  @Override
  public final boolean answering() {
    return answering;
  }

  protected final void say(byte[] bytes) {
    if (out.capacity() - out.limit() < bytes.length) {
      out = ByteBuffer.allocate(2 * out.remaining() + bytes.length).put(out).flip();
    }
    int end = out.limit();
    out.limit(end + bytes.length).put(end, bytes);
  }

  protected final void say(String text) {
    say(ByteText.bytes(text));
  }

  protected final void pass(String evidence) {
    verdict = new AnswerVerdict(true, evidence);
  }

  protected final void fail(String evidence) {
    verdict = new AnswerVerdict(false, evidence);
  }

  /** The next line without its end; null: it is not whole yet. */
  protected static @Nullable String line(ByteBuffer all) {
    for (int i = all.position(); i < all.limit(); i++) {
      if (all.get(i) == '\n') {
        byte[] text = new byte[i - all.position()];
        all.get(text).get();
        return new String(text, StandardCharsets.ISO_8859_1).stripTrailing();
      }
    }
    return null;
  }

  /** The beginning of a server's text, for a message. */
  protected static String shown(String text) {
    return text.length() > 80 ? text.substring(0, 79) + "…" : text;
  }
}
