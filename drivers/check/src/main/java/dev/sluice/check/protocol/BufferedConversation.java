package dev.sluice.check.protocol;

import dev.sluice.check.conversation.CheckConversation;
import dev.sluice.check.conversation.ResponseEvaluation;
import dev.sluice.linux.LosslessUtf8;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * The base class of the conversations that parse complete messages. It buffers incomplete input up
 * to {@link #MAX_RESPONSE_BYTES} bytes, and fails the check beyond that. A subclass implements
 * {@link #parse}, queues output with {@code send}, and finishes with {@link #pass} or {@link
 * #fail}. An instance serves one connection, on the check thread.
 */
public abstract class BufferedConversation implements CheckConversation {
  /** The maximum amount of unparsed input. */
  static final int MAX_RESPONSE_BYTES = 32 * 1024;

  private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

  private ByteBuffer input = ByteBuffer.allocate(512);
  private ByteBuffer out = NOTHING;
  private boolean hasResponseStarted;
  private @Nullable ResponseEvaluation result;

  /**
   * Parses the buffered input. Bytes that it does not consume are passed again together with the
   * next ones. An implementation consumes nothing while a message is incomplete.
   */
  protected abstract void parse(ByteBuffer all);

  /** Returns the result if the server closes the connection before the conversation is complete. */
  protected ResponseEvaluation resultOnClose() {
    return new ResponseEvaluation(false, "closed before the " + describeExpected());
  }

  @Override
  public final boolean pausesReadingToSend() {
    return true;
  }

  @Override
  public final void received(ByteBuffer bytes) {
    hasResponseStarted |= bytes.hasRemaining();
    while (bytes.hasRemaining() && result == null) {
      if (!input.hasRemaining()) {
        if (input.capacity() >= MAX_RESPONSE_BYTES) {
          fail("the " + describeExpected() + " is longer than " + MAX_RESPONSE_BYTES + " bytes");
          break;
        }
        input = ByteBuffer.allocate(2 * input.capacity()).put(input.flip());
      }
      int n = Math.min(bytes.remaining(), input.remaining());
      input.put(bytes.slice(bytes.position(), n));
      bytes.position(bytes.position() + n);
      input.flip();
      int before = -1;
      while (result == null && input.hasRemaining() && input.position() != before) {
        before = input.position();
        parse(input);
      }
      input.compact();
    }
    bytes.position(bytes.limit());
  }

  @Override
  public final void onEndOfStream() {
    if (result == null) {
      result = resultOnClose();
    }
  }

  @Override
  public final ByteBuffer toSend() {
    return out;
  }

  @Override
  public final @Nullable ResponseEvaluation result() {
    return result;
  }

  @Override
  public final boolean hasResponseStarted() {
    return hasResponseStarted;
  }

  protected final void send(byte[] bytes) {
    if (out.capacity() - out.limit() < bytes.length) {
      out = ByteBuffer.allocate(2 * out.remaining() + bytes.length).put(out).flip();
    }
    int end = out.limit();
    out.limit(end + bytes.length).put(end, bytes);
  }

  protected final void send(String text) {
    send(LosslessUtf8.bytes(text));
  }

  protected final void pass(String evidence) {
    result = new ResponseEvaluation(true, evidence);
  }

  protected final void fail(String evidence) {
    result = new ResponseEvaluation(false, evidence);
  }

  /**
   * Consumes and returns the next line without its terminator, or returns null if the line is
   * incomplete.
   */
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

  /** Shortens a server's text to 80 characters, for a message. */
  protected static String abbreviate(String text) {
    return text.length() > 80 ? text.substring(0, 79) + "…" : text;
  }
}
