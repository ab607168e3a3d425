package dev.sluice.sim.plane;

import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The key of the simulated connection table: a service, and a client's address and port. The
 * address is split into two longs, as in a {@link SyncedConnection}.
 *
 * @param port the client's port, or 0 for a persistence template
 */
record MemoryFlowKey(VirtualServer.Key service, long high, long low, int port) {

  static MemoryFlowKey of(VirtualServer.Key service, InetAddress client, int port) {
    var bytes = ByteBuffer.wrap(client.getAddress());
    return bytes.remaining() == Integer.BYTES
        ? new MemoryFlowKey(service, 0, Integer.toUnsignedLong(bytes.getInt()), port)
        : new MemoryFlowKey(service, bytes.getLong(), bytes.getLong(), port);
  }

  // Written by hand for speed, as in VirtualServer.Key, because each packet needs several lookups.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof MemoryFlowKey f
        && port == f.port
        && low == f.low
        && high == f.high
        && service.equals(f.service);
  }

  @Override
  public int hashCode() {
    return 31 * (31 * service.hashCode() + folded()) + port;
  }

  /**
   * Returns the key of the persistence template that all clients with the same {@code prefix}
   * leading address bits share.
   */
  MemoryFlowKey template(int prefix) {
    int ignored = (service.ipv6() ? 2 * Long.SIZE : Integer.SIZE) - prefix;
    return new MemoryFlowKey(service, cleared(high, ignored - Long.SIZE), cleared(low, ignored), 0);
  }

  private static long cleared(long value, int bits) {
    return bits >= Long.SIZE ? 0 : value & -1L << Math.max(0, bits);
  }

  /**
   * Returns the client's address folded to 32 bits, which is the input of the hashing schedulers.
   */
  int folded() {
    return Long.hashCode(high ^ low);
  }
}
