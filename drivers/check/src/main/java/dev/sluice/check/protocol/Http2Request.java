package dev.sluice.check.protocol;

import dev.sluice.check.protocol.Hpack.Header;
import java.util.Arrays;
import java.util.List;

/**
 * Sends a request under the server's flow control (RFC 9113 section 5.2). One with a body waits for
 * the server's settings, because these may make the window smaller, and nginx refuses clients that
 * do not wait.
 */
final class Http2Request {
  /** The frame size that every server accepts. */
  static final int MAX_FRAME = 16 * 1024;

  private static final int DEFAULT_WINDOW = 65_535;
  private static final long MAX_WINDOW = Integer.MAX_VALUE;

  private final byte[] head;
  private final byte[] body;
  private final FrameWriter to;
  private boolean begun;
  private int sent;
  private long initialWindow = DEFAULT_WINDOW;
  private long ofConnection = DEFAULT_WINDOW;
  private long ofStream = DEFAULT_WINDOW;

  /** Takes a frame of stream 1. */
  @FunctionalInterface
  interface FrameWriter {
    void write(int type, int flags, byte[] payload);
  }

  /**
   * Creates a request, and sends nothing yet.
   *
   * @param body empty: none
   */
  Http2Request(List<Header> head, byte[] body, FrameWriter to) {
    this.head = Hpack.encode(head);
    this.body = body.clone();
    this.to = to;
  }

  /** Called when the connection is established. */
  void connected() {
    if (body.length == 0) {
      begin();
    }
  }

  /** Called when the server's settings have been received and acknowledged. */
  void settled() {
    if (!begun) {
      begin();
    }
    goOn();
  }

  private void begin() {
    begun = true;
    int first = Math.min(head.length, MAX_FRAME);
    int flags = (body.length == 0 ? Http2Conversation.END_STREAM : 0) | end(first);
    to.write(Http2Conversation.HEADERS, flags, Arrays.copyOf(head, first));
    for (int from = first; from < head.length; from += MAX_FRAME) {
      int until = Math.min(head.length, from + MAX_FRAME);
      to.write(Http2Conversation.CONTINUATION, end(until), Arrays.copyOfRange(head, from, until));
    }
  }

  private int end(int until) {
    return until == head.length ? Http2Conversation.END_HEADERS : 0;
  }

  /** Sets the initial window of streams; false: the size is invalid. */
  boolean initialWindow(long size) {
    ofStream += size - initialWindow;
    initialWindow = size;
    return size <= MAX_WINDOW && ofStream <= MAX_WINDOW;
  }

  /** Enlarges a window; false: it would exceed the limit. */
  boolean opened(boolean connection, long more) {
    if (connection) {
      ofConnection += more;
    } else {
      ofStream += more;
    }
    if (begun) {
      goOn();
    }
    return more > 0 && ofConnection <= MAX_WINDOW && ofStream <= MAX_WINDOW;
  }

  private void goOn() {
    while (sent < body.length) {
      int n =
          (int) Math.min(Math.min(ofConnection, ofStream), Math.min(body.length - sent, MAX_FRAME));
      if (n <= 0) {
        return;
      }
      int until = sent + n;
      int last = until == body.length ? Http2Conversation.END_STREAM : 0;
      to.write(Http2Conversation.DATA, last, Arrays.copyOfRange(body, sent, until));
      sent = until;
      ofConnection -= n;
      ofStream -= n;
    }
  }

  /** Whether a part of the body waits for the server's window. */
  boolean waits() {
    return sent < body.length;
  }
}
