package dev.sluice.api;

import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The daemon's response to one request: a single line of JSON that is streamed to the client while
 * it is being generated, so that a large response never has to fit into memory.
 *
 * <p>The daemon returns an {@code Answer} from {@code DaemonApi}. The control socket or the HTTP
 * server then calls {@link #write} on the thread that serves the client.
 */
@FunctionalInterface
public interface Answer {
  /**
   * Writes the response's line of JSON, without the newline.
   *
   * @throws IOException if the client has disconnected
   */
  void write(OutputStream out) throws IOException;

  /**
   * Returns the record that this response serializes, for a transport that inspects the record or
   * sends only a part of it. Returns null if the response is generated while it is written.
   */
  default @Nullable Object value() {
    return null;
  }

  /**
   * Returns the plain text inside this response, for a transport that sends the text without the
   * JSON wrapper. Returns null if the response is not a text.
   */
  default JsonTextStreamer.@Nullable Source text() {
    return null;
  }

  /**
   * Called by the control socket after the response has been sent, or after the client has
   * disconnected.
   */
  default void afterSending() {}

  /**
   * Returns this response with an action that runs only after the response has been sent, such as
   * ending the process.
   */
  default Answer followedBy(Runnable action) {
    return new Answer() {
      @Override
      public void write(OutputStream out) throws IOException {
        Answer.this.write(out);
      }

      @Override
      public void afterSending() {
        action.run();
      }
    };
  }

  /**
   * Returns a response that serializes a record. The record's lists are read while they are sent.
   */
  static Answer of(Object value) {
    return new Answer() {
      @Override
      public void write(OutputStream out) {
        ApiJson.write(value, out);
      }

      @Override
      public Object value() {
        return value;
      }
    };
  }

  /** Returns a response that carries a long text, such as the metrics. */
  static Answer ofText(JsonTextStreamer.Source text) {
    return new Answer() {
      @Override
      public void write(OutputStream out) throws IOException {
        JsonTextStreamer.write(text, out);
      }

      @Override
      public JsonTextStreamer.Source text() {
        return text;
      }
    };
  }
}
