package dev.sluice.sync.machine;

import dev.sluice.sync.codec.SyncMessage;
import java.io.IOException;

/**
 * The writing side of a sync link to another director. The state machines send their messages
 * through it, so that they work both with a TLS socket ({@code PeerLink}) and in the simulator.
 * Only the link's own thread may write.
 */
public interface SyncMessageSink {
  /** Writes a message, which may stay in a buffer until {@link #flush}. */
  void write(SyncMessage message) throws IOException;

  /** Sends all buffered messages. */
  void flush() throws IOException;

  /** Closes the link. Any thread may call this method. */
  void close(String reason);

  /** Writes a message and flushes it immediately. */
  default void send(SyncMessage message) throws IOException {
    write(message);
    flush();
  }

  /** Sends the other side the reason why the link is about to be closed. */
  default void sendBye(String reason) throws IOException {
    send(new SyncMessage.Bye(reason));
  }
}
