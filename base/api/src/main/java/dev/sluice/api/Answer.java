package dev.sluice.api;

import java.io.IOException;
import java.io.OutputStream;
import org.jspecify.annotations.Nullable;

/** An answer of the daemon: one line of JSON, written while it is made. */
@FunctionalInterface
public interface Answer {
  /**
   * Writes the line, without its newline.
   *
   * @throws IOException when the client is gone
   */
  void write(OutputStream out) throws IOException;

  /**
   * The record that the line says, for a transport that sends only a part of it; null: it is made
   * while it is written.
   */
  default @Nullable Object value() {
    return null;
  }

  /** The text that the line says, for a transport that sends it as it is; null: it is none. */
  default LongText.@Nullable Source text() {
    return null;
  }

  /** Called by the control socket when the line is sent, or its client is gone. */
  default void afterSending() {}

  /** This answer, with an action that must not overtake it, such as the end of the process. */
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

  /** The answer that is this record, whose lists are read while they are sent. */
  static Answer of(Object value) {
    return new Answer() {
      @Override
      public void write(OutputStream out) {
        Api.write(value, out);
      }

      @Override
      public Object value() {
        return value;
      }
    };
  }

  /** The answer that is this text, such as that of the metrics. */
  static Answer ofText(LongText.Source text) {
    return new Answer() {
      @Override
      public void write(OutputStream out) throws IOException {
        LongText.write(text, out);
      }

      @Override
      public LongText.Source text() {
        return text;
      }
    };
  }
}
