package dev.sluice.sync.codec;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.ServiceHealth;
import dev.sluice.sync.ServiceHealth.Server;
import dev.sluice.sync.ServiceHealth.Service;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Assembles a {@link ServiceHealth} from its frames. The first one says how much follows, which
 * bounds the memory and shows whether all has come. Addresses and protocols of a later version are
 * skipped.
 */
final class HealthReader {
  private final long question;
  private final Expected expectedAddresses;
  private final Expected expectedAnswers;
  private final Expected expectedServices;
  private final Expected expectedServers;
  private final Set<InetAddress> unforwarded = new LinkedHashSet<>();
  private final Set<Long> answers = new LinkedHashSet<>();
  private final List<Service> services = new ArrayList<>();

  /** The service whose servers are being read; null: none, or one that is skipped. */
  private VirtualServer.@Nullable Key key;

  private int flags;
  private final List<Server> servers = new ArrayList<>();

  /** How many items of one kind are still to come. */
  private static final class Expected {
    private final String kind;
    private int left;

    Expected(String kind, int count, int most) throws ProtocolException {
      if (count < 0 || count > most) {
        throw new ProtocolException("it reports " + Integer.toUnsignedString(count) + " " + kind);
      }
      this.kind = kind;
      this.left = count;
    }

    void take() throws ProtocolException {
      if (left-- == 0) {
        throw new ProtocolException("it sent more " + kind + " than it had announced");
      }
    }

    void requireAll() throws ProtocolException {
      if (left > 0) {
        throw new ProtocolException("it sent fewer " + kind + " than it had announced");
      }
    }
  }

  /** Begins with the frame {@link FrameFormat#HEALTH}. */
  HealthReader(ByteBuffer body) throws ProtocolException {
    question = FrameReader.need(FrameFormat.HEALTH, body, FrameFormat.HEALTH_BYTES).getLong();
    expectedAddresses = new Expected("addresses", body.getInt(), FrameFormat.MAX_SERVICES);
    expectedAnswers = new Expected("answers", body.getInt(), FrameFormat.MAX_ANSWERS);
    expectedServices = new Expected("services", body.getInt(), FrameFormat.MAX_SERVICES);
    expectedServers = new Expected("servers", body.getInt(), FrameFormat.MAX_SERVICE_SERVERS);
  }

  void unforwarded(ByteBuffer body) throws ProtocolException {
    expectedAddresses.take();
    InetAddress address = FrameReader.address(body, body.remaining());
    if (address != null) {
      unforwarded.add(address);
    }
  }

  void answer(ByteBuffer body) throws ProtocolException {
    expectedAnswers.take();
    answers.add(FrameReader.need(FrameFormat.ANSWER, body, Long.BYTES).getLong());
  }

  void service(ByteBuffer body) throws ProtocolException {
    expectedServices.take();
    endService();
    flags = FrameReader.need(FrameFormat.SERVICE, body, FrameFormat.SERVICE_HEAD).get();
    Protocol protocol = FrameReader.protocol(body.get() & 0xff);
    int length = body.get() & 0xff;
    int port = body.getShort() & 0xffff;
    long mark = body.getInt() & 0xffff_ffffL;
    InetAddress address =
        FrameReader.address(FrameReader.need(FrameFormat.SERVICE, body, length), length);
    if (protocol != null && address != null) {
      key =
          mark == 0
              ? new VirtualServer.Key(address, port, protocol)
              : VirtualServer.Key.ofMark(mark, length == 16 ? 6 : 4);
    }
  }

  void servers(ByteBuffer body) throws ProtocolException {
    int type = FrameFormat.SERVICE_SERVERS;
    while (body.hasRemaining()) {
      expectedServers.take();
      int state = FrameReader.need(type, body, FrameFormat.SERVICE_SERVER_HEAD).get();
      int length = body.get() & 0xff;
      int port = body.getShort() & 0xffff;
      InetAddress address = FrameReader.address(FrameReader.need(type, body, length), length);
      if (key != null && address != null) {
        servers.add(
            new Server(
                new RealKey(address, port),
                (state & FrameFormat.UP) != 0,
                (state & FrameFormat.BUSY) != 0,
                (state & FrameFormat.PRESUMED) != 0,
                (state & FrameFormat.SCHEDULED) != 0,
                ((state & FrameFormat.UP) != 0) ^ ((state & FrameFormat.CHECKS_DIFFER) != 0)));
      }
    }
  }

  private void endService() {
    if (key != null) {
      services.add(
          new Service(
              key,
              (flags & FrameFormat.FORWARDED) != 0,
              (flags & FrameFormat.QUORUM) != 0,
              servers,
              (flags & FrameFormat.UNROUTED) != 0));
    }
    key = null;
    servers.clear();
  }

  /**
   * The whole report.
   *
   * @throws ProtocolException a part of it has not come
   */
  ServiceHealth complete() throws ProtocolException {
    expectedAddresses.requireAll();
    expectedAnswers.requireAll();
    expectedServices.requireAll();
    expectedServers.requireAll();
    endService();
    return new ServiceHealth(unforwarded, question, answers, services);
  }
}
