package dev.sluice.sim.plane;

import dev.sluice.config.model.service.VirtualServer;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The key of a connection, with the client's address as in a {@link SharedConnection}.
 *
 * @param port 0: a persistence template
 */
record Flow(VirtualServer.Key service, long high, long low, int port) {

  static Flow of(VirtualServer.Key service, InetAddress client, int port) {
    var bytes = ByteBuffer.wrap(client.getAddress());
    return bytes.remaining() == Integer.BYTES
        ? new Flow(service, 0, Integer.toUnsignedLong(bytes.getInt()), port)
        : new Flow(service, bytes.getLong(), bytes.getLong(), port);
  }

  // Written out, as in VirtualServer.Key: each packet asks several times.
  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Flow f
        && port == f.port
        && low == f.low
        && high == f.high
        && service.equals(f.service);
  }

  @Override
  public int hashCode() {
    return 31 * (31 * service.hashCode() + folded()) + port;
  }

  /** The key of the template for clients that agree in so many leading bits. */
  Flow template(int prefix) {
    int ignored = (service.ipv6() ? 2 * Long.SIZE : Integer.SIZE) - prefix;
    return new Flow(service, cleared(high, ignored - Long.SIZE), cleared(low, ignored), 0);
  }

  private static long cleared(long value, int bits) {
    return bits >= Long.SIZE ? 0 : value & -1L << Math.max(0, bits);
  }

  /** The client's address folded to 32 bits, as the hash schedulers take it. */
  int folded() {
    return Long.hashCode(high ^ low);
  }
}
