package dev.sluice.sync.machine;

import dev.sluice.sync.codec.Message;
import java.io.IOException;

/** The writing side of a connection to another director. */
public interface Transport {
  /** Writes a message, which may stay in a buffer until {@link #flush}. */
  void write(Message message) throws IOException;

  /** Sends what was written. */
  void flush() throws IOException;

  /** Closes the connection, from any thread. */
  void close(String reason);

  /** Sends a message at once. */
  default void say(Message message) throws IOException {
    write(message);
    flush();
  }

  /** Tells the other side why the connection is about to be closed. */
  default void end(String reason) throws IOException {
    say(new Message.Bye(reason));
  }
}
