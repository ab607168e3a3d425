package dev.sluice.lvs.connection;

import dev.sluice.lvs.ServiceTable;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The connection table of the kernel's IPVS, as far as a program can reach it: it can list the
 * table, receive the kernel's sync messages about changes, and send it such messages. See
 * docs/development/ipvs.md#the-relay. Any thread may call the methods.
 */
public interface KernelConnectionTable {
  /** Returns the services, as the same object for as long as they are unchanged. */
  ServiceTable services();

  /** Returns the kernel's idle timeouts. */
  ServiceTable.Timeouts timeouts();

  /** See {@link ConnectionStore#contentsId}. */
  long contentsId();

  /**
   * Lists the entries. If entries expire meanwhile, older kernels omit some others. The caller must
   * close the stream.
   */
  Stream<KernelConnection> list();

  /**
   * Passes on the messages that the kernel has sent since the last call. It holds a change back for
   * up to 3 s, and reports no handshakes.
   *
   * @return false if messages were lost
   */
  boolean receive(Consumer<byte[]> messages);

  /**
   * Has the kernel process messages. If it may have missed one, {@link #contentsId} changes.
   *
   * @param messages of at most {@link #MAX_MESSAGE_BYTES} each, and with {@link #INBOUND_SYNC_ID}
   */
  void send(List<byte[]> messages);

  /** The kernel reports a connection again with its first packet after this time. */
  int REFRESH_SECONDS = 10;

  /** The limit for a message to the kernel. */
  int MAX_MESSAGE_BYTES = 8_000;

  /** The sync ID of the messages to the kernel. Those from the kernel have another. */
  int INBOUND_SYNC_ID = 222;
}
