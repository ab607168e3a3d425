package dev.sluice.sync.codec;

import dev.sluice.sync.ServiceHealth;
import dev.sluice.sync.ServiceHealth.Server;
import dev.sluice.sync.ServiceHealth.Service;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.List;

/** Writes the frames of a {@link ServiceHealth}. */
final class HealthWriter {
  /** So many IPv6 servers fit the room that {@link FrameWriter} keeps free for a frame. */
  private static final int SERVERS_PER_FRAME = 40;

  private HealthWriter() {}

  /**
   * Writes all of it, or nothing if it exceeds the protocol's limits: a part would be taken for the
   * whole, and the director is better treated as one that cannot tell.
   */
  static void write(ServiceHealth health, FrameWriter out) throws IOException {
    long servers = health.services().stream().mapToLong(s -> s.servers().size()).sum();
    if (health.unforwarded().size() > FrameFormat.MAX_SERVICES
        || health.answers().size() > FrameFormat.MAX_ANSWERS
        || health.services().size() > FrameFormat.MAX_SERVICES
        || servers > FrameFormat.MAX_SERVICE_SERVERS) {
      return;
    }
    out.begin(FrameFormat.HEALTH, FrameFormat.HEALTH_BYTES)
        .putLong(health.question())
        .putInt(health.unforwarded().size())
        .putInt(health.answers().size())
        .putInt(health.services().size())
        .putInt((int) servers);
    for (InetAddress address : health.unforwarded()) {
      byte[] bytes = address.getAddress();
      out.begin(FrameFormat.UNFORWARDED, bytes.length).put(bytes);
    }
    for (long question : health.answers()) {
      out.begin(FrameFormat.ANSWER, Long.BYTES).putLong(question);
    }
    for (Service service : health.services()) {
      service(service, out);
    }
  }

  private static void service(Service service, FrameWriter out) throws IOException {
    byte[] address = service.key().address().getAddress();
    int flags =
        (service.forwarded() ? FrameFormat.FORWARDED : 0)
            | (service.quorum() ? FrameFormat.QUORUM : 0)
            | (service.unrouted() ? FrameFormat.UNROUTED : 0);
    out.begin(FrameFormat.SERVICE, FrameFormat.SERVICE_HEAD + address.length)
        .put((byte) flags)
        .put((byte) service.key().protocol().number())
        .put((byte) address.length)
        .putShort((short) service.key().port())
        .putInt((int) service.key().mark())
        .put(address);
    List<Server> all = service.servers();
    for (int from = 0; from < all.size(); from += SERVERS_PER_FRAME) {
      servers(all.subList(from, Math.min(all.size(), from + SERVERS_PER_FRAME)), out);
    }
  }

  private static void servers(List<Server> servers, FrameWriter out) throws IOException {
    int length = 0;
    for (Server server : servers) {
      length += FrameFormat.SERVICE_SERVER_HEAD + server.key().address().getAddress().length;
    }
    ByteBuffer frame = out.begin(FrameFormat.SERVICE_SERVERS, length);
    for (Server server : servers) {
      byte[] address = server.key().address().getAddress();
      int flags =
          (server.up() ? FrameFormat.UP : 0)
              | (server.busy() ? FrameFormat.BUSY : 0)
              | (server.presumed() ? FrameFormat.PRESUMED : 0)
              | (server.scheduled() ? FrameFormat.SCHEDULED : 0)
              | (server.alive() != server.up() ? FrameFormat.CHECKS_DIFFER : 0);
      frame
          .put((byte) flags)
          .put((byte) address.length)
          .putShort((short) server.key().port())
          .put(address);
    }
  }
}
