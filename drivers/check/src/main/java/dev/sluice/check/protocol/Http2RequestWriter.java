package dev.sluice.check.protocol;

import dev.sluice.check.protocol.HpackCodec.Header;
import java.util.Arrays;
import java.util.List;

/**
 * Writes the request of an {@link Http2Conversation} as frames, within the server's flow control
 * windows (RFC 9113 section 5.2). A request with a body waits for the server's SETTINGS, because
 * they may shrink the window, and nginx refuses clients that do not wait.
 */
final class Http2RequestWriter {
  /** The frame size that every server accepts. */
  static final int MAX_FRAME = 16 * 1024;

  private static final int DEFAULT_WINDOW = 65_535;
  private static final long MAX_WINDOW = Integer.MAX_VALUE;

  private final byte[] head;
  private final byte[] body;
  private final FrameWriter writer;
  private boolean begun;
  private int sent;
  private long initialWindow = DEFAULT_WINDOW;
  private long connectionWindow = DEFAULT_WINDOW;
  private long streamWindow = DEFAULT_WINDOW;

  /** Writes a frame on stream 1. */
  @FunctionalInterface
  interface FrameWriter {
    void write(int type, int flags, byte[] payload);
  }

  /**
   * Creates a request without sending anything.
   *
   * @param body the request's body, which may be empty
   */
  Http2RequestWriter(List<Header> head, byte[] body, FrameWriter to) {
    this.head = HpackCodec.encode(head);
    this.body = body.clone();
    this.writer = to;
  }

  /** Sends a request without a body as soon as the connection is established. */
  void onConnected() {
    if (body.length == 0) {
      begin();
    }
  }

  /** Called when the server's settings have been received and acknowledged. */
  void onServerSettings() {
    if (!begun) {
      begin();
    }
    sendBody();
  }

  private void begin() {
    begun = true;
    int first = Math.min(head.length, MAX_FRAME);
    int flags = (body.length == 0 ? Http2Conversation.END_STREAM : 0) | end(first);
    writer.write(Http2Conversation.HEADERS, flags, Arrays.copyOf(head, first));
    for (int from = first; from < head.length; from += MAX_FRAME) {
      int until = Math.min(head.length, from + MAX_FRAME);
      writer.write(
          Http2Conversation.CONTINUATION, end(until), Arrays.copyOfRange(head, from, until));
    }
  }

  private int end(int until) {
    return until == head.length ? Http2Conversation.END_HEADERS : 0;
  }

  /** Applies the server's SETTINGS_INITIAL_WINDOW_SIZE. Returns false if the size is invalid. */
  boolean initialWindow(long size) {
    streamWindow += size - initialWindow;
    initialWindow = size;
    return size <= MAX_WINDOW && streamWindow <= MAX_WINDOW;
  }

  /**
   * Enlarges the window of the connection or of the stream, and sends more of the body. Returns
   * false if the increment is 0 or the window exceeds its maximum.
   */
  boolean onWindowUpdate(boolean connection, long more) {
    if (connection) {
      connectionWindow += more;
    } else {
      streamWindow += more;
    }
    if (begun) {
      sendBody();
    }
    return more > 0 && connectionWindow <= MAX_WINDOW && streamWindow <= MAX_WINDOW;
  }

  private void sendBody() {
    while (sent < body.length) {
      int n =
          (int)
              Math.min(
                  Math.min(connectionWindow, streamWindow),
                  Math.min(body.length - sent, MAX_FRAME));
      if (n <= 0) {
        return;
      }
      int until = sent + n;
      int last = until == body.length ? Http2Conversation.END_STREAM : 0;
      writer.write(Http2Conversation.DATA, last, Arrays.copyOfRange(body, sent, until));
      sent = until;
      connectionWindow -= n;
      streamWindow -= n;
    }
  }

  /** Returns whether a part of the body is still waiting for the server's window. */
  boolean hasUnsentBody() {
    return sent < body.length;
  }
}
