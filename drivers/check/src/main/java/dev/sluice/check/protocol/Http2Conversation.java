package dev.sluice.check.protocol;

import dev.sluice.check.protocol.Hpack.Header;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * One request on a connection of HTTP/2 (RFC 9113), begun with the client's preface: on a plain
 * connection that is prior knowledge, inside TLS the server has agreed to {@code h2} by ALPN.
 * Memory is bounded by the largest frame and {@link #MAX_HEAD}.
 */
abstract class Http2Conversation extends BufferedConversation {
  private static final String PREFACE = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
  private static final int MAX_FRAME = Http2Request.MAX_FRAME;

  /** Limit of a block of headers, in bytes. */
  private static final int MAX_HEAD = 64 * 1024;

  /** Bytes of the answer after which the server's window is enlarged again: half of it. */
  private static final int WINDOW_STEP = 32 * 1024;

  static final int DATA = 0;
  static final int HEADERS = 1;
  private static final int RST_STREAM = 3;
  private static final int SETTINGS = 4;
  private static final int PUSH_PROMISE = 5;
  private static final int PING = 6;
  private static final int GOAWAY = 7;
  private static final int WINDOW_UPDATE = 8;
  static final int CONTINUATION = 9;

  static final int END_STREAM = 1;
  private static final int ACK = 1;
  private static final int INITIAL_WINDOW_SIZE = 4;
  static final int END_HEADERS = 4;
  private static final int PADDED = 8;
  private static final int PRIORITY = 32;

  private final Http2Request request;
  private final ByteArrayOutputStream block = new ByteArrayOutputStream();
  private boolean inBlock;
  private boolean lastBlock;
  private boolean answers;
  private int taken;

  /**
   * Creates a client with one request.
   *
   * @param body sent after the headers; empty: none
   */
  Http2Conversation(List<Header> request, byte[] body) {
    this.request =
        new Http2Request(request, body, (type, flags, payload) -> frame(type, flags, 1, payload));
  }

  /** Takes a block of headers or trailers. */
  protected abstract void headers(List<Header> headers, boolean last);

  /** Takes a portion of the answer's body. */
  protected abstract void data(ByteBuffer part);

  /** Called when the answer is complete. */
  protected abstract void ended();

  @Override
  public final void begin() {
    say(PREFACE.getBytes(StandardCharsets.US_ASCII));
    // HEADER_TABLE_SIZE 0, ENABLE_PUSH 0
    frame(SETTINGS, 0, 0, new byte[] {0, 1, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0});
    request.connected();
  }

  private void frame(int type, int flags, int stream, byte[] payload) {
    ByteBuffer all = ByteBuffer.allocate(9 + payload.length);
    all.put((byte) (payload.length >> 16)).putShort((short) payload.length);
    all.put((byte) type).put((byte) flags).putInt(stream).put(payload);
    say(all.array());
  }

  @Override
  protected final void hear(ByteBuffer all) {
    if (all.remaining() < 9) {
      if (!answers && all.remaining() >= 5 && http1(all)) {
        fail("answers in HTTP/1, not in HTTP/2");
      }
      return;
    }
    int at = all.position();
    int length = ((all.get(at) & 0xff) << 16) | (all.getShort(at + 1) & 0xffff);
    int type = all.get(at + 3) & 0xff;
    if (!answers && type != SETTINGS) {
      fail(http1(all) ? "answers in HTTP/1, not in HTTP/2" : "not an HTTP/2 answer");
      return;
    }
    if (length > MAX_FRAME) {
      fail("a frame of " + length + " bytes, longer than allowed");
      return;
    }
    if (all.remaining() < 9 + length) {
      return;
    }
    int flags = all.get(at + 4) & 0xff;
    int stream = all.getInt(at + 5) & 0x7fffffff;
    ByteBuffer payload = all.slice(at + 9, length);
    all.position(at + 9 + length);
    answers = true;
    frame(type, flags, stream, payload);
  }

  private static boolean http1(ByteBuffer all) {
    return all.get(all.position()) == 'H' && all.get(all.position() + 1) == 'T';
  }

  private void frame(int type, int flags, int stream, ByteBuffer payload) {
    switch (type) {
      case SETTINGS -> settings(flags, payload);
      case PING -> ping(flags, payload);
      case WINDOW_UPDATE -> window(stream, payload);
      case GOAWAY -> {
        int error = payload.remaining() < 8 ? 0 : payload.getInt(4);
        int last = payload.remaining() < 8 ? 0 : payload.getInt(0);
        if (last < 1 || error != 0) {
          fail("the server ends the connection: " + error(error));
        }
      }
      case RST_STREAM -> {
        if (stream == 1) {
          int error = payload.remaining() < 4 ? 0 : payload.getInt();
          fail("the server resets the request: " + error(error));
        }
      }
      case PUSH_PROMISE -> fail("the server uses server push, which is disabled");
      case HEADERS, CONTINUATION -> {
        if (stream == 1) {
          block(type, flags, payload);
        }
      }
      case DATA -> {
        if (stream == 1) {
          body(flags, payload);
        }
      }
      default -> {} // priorities, what came after this was written
    }
  }

  private void settings(int flags, ByteBuffer payload) {
    if ((flags & ACK) != 0) {
      return;
    }
    if (payload.remaining() % 6 != 0) {
      fail("settings of " + payload.remaining() + " bytes");
      return;
    }
    while (payload.hasRemaining()) {
      int name = payload.getShort();
      long value = payload.getInt() & 0xffffffffL;
      if (name == INITIAL_WINDOW_SIZE && !request.initialWindow(value)) {
        fail("the server's window cannot be " + value + " bytes large");
        return;
      }
    }
    frame(SETTINGS, ACK, 0, new byte[0]);
    request.settled();
  }

  private void ping(int flags, ByteBuffer payload) {
    if (payload.remaining() != 8) {
      fail("a ping of " + payload.remaining() + " bytes, not 8");
    } else if ((flags & ACK) == 0) {
      byte[] echo = new byte[8];
      payload.get(echo);
      frame(PING, ACK, 0, echo);
    }
  }

  private void window(int stream, ByteBuffer payload) {
    if (stream <= 1
        && (payload.remaining() != 4
            || !request.opened(stream == 0, payload.getInt() & 0x7fffffff))) {
      fail("the server sent an invalid WINDOW_UPDATE");
    }
  }

  private void block(int type, int flags, ByteBuffer payload) {
    if (type == HEADERS) {
      if (!unpad(flags, payload)) {
        return;
      }
      if ((flags & PRIORITY) != 0) {
        payload.position(Math.min(payload.limit(), payload.position() + 5));
      }
      lastBlock = (flags & END_STREAM) != 0;
      inBlock = true;
    }
    if (!inBlock || block.size() + payload.remaining() > MAX_HEAD) {
      fail(inBlock ? "the headers are longer than " + MAX_HEAD + " bytes" : "headers out of order");
      return;
    }
    byte[] part = new byte[payload.remaining()];
    payload.get(part);
    block.writeBytes(part);
    if ((flags & END_HEADERS) == 0) {
      return;
    }
    inBlock = false;
    byte[] whole = block.toByteArray();
    block.reset();
    List<Header> headers = new ArrayList<>();
    try {
      headers.addAll(Hpack.decode(whole));
    } catch (Hpack.BadBlock e) {
      fail("a block of headers " + e.getMessage());
      return;
    }
    headers(headers, lastBlock);
    if (lastBlock && verdict() == null) {
      ended();
    }
  }

  private void body(int flags, ByteBuffer payload) {
    int length = payload.remaining();
    if (!unpad(flags, payload)) {
      return;
    }
    boolean last = (flags & END_STREAM) != 0;
    taken += length;
    if (taken >= WINDOW_STEP && !last) {
      byte[] window = ByteBuffer.allocate(4).putInt(taken).array();
      frame(WINDOW_UPDATE, 0, 0, window);
      frame(WINDOW_UPDATE, 0, 1, window);
      taken = 0;
    }
    data(payload);
    if (last && verdict() == null) {
      ended();
    }
  }

  private boolean unpad(int flags, ByteBuffer payload) {
    if ((flags & PADDED) == 0) {
      return true;
    }
    int padding = payload.hasRemaining() ? payload.get() & 0xff : 256;
    if (padding > payload.remaining()) {
      fail("a frame has more padding than bytes");
      return false;
    }
    payload.limit(payload.limit() - padding);
    return true;
  }

  private static String error(int code) {
    return switch (code) {
      case 0 -> "NO_ERROR";
      case 1 -> "PROTOCOL_ERROR";
      case 2 -> "INTERNAL_ERROR";
      case 3 -> "FLOW_CONTROL_ERROR";
      case 5 -> "STREAM_CLOSED";
      case 7 -> "REFUSED_STREAM";
      case 8 -> "CANCEL";
      case 11 -> "ENHANCE_YOUR_CALM";
      case 13 -> "HTTP_1_1_REQUIRED";
      default -> "error " + code;
    };
  }

  @Override
  public String awaited() {
    return request.waits() ? "window for the request's body" : "answer";
  }
}
