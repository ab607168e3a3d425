package dev.sluice.bench.packet;

import dev.sluice.bench.packet.Rounds.Candidate;
import dev.sluice.bench.packet.Rounds.Kind;
import dev.sluice.bench.rig.Run;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import java.time.Duration;
import java.util.List;

/** Connections with complete handshakes and TCP timestamps, IPv4 at XDP, for {@link WholeBench}. */
final class FullNatBench {
  private static final int ROOM = 1 << 20;
  private static final int MANY_ADDRESSES = 250;

  /** The clients' first sequence number. */
  private static final int FIRST = 1000;

  private FullNatBench() {}

  static ServiceTable.Service plain() {
    return Frames.fullNat(1, MANY_ADDRESSES, ClientAddress.HIDDEN);
  }

  /** A plane with one service, and its clients and servers. */
  static final class Variant implements AutoCloseable {
    private final boolean translates;
    private final DetachedPlane plane;
    private final PacketSender sender;
    private final Rounds rounds;
    private final Candidate request;
    private final Candidate reply;
    private int clients;

    /** With tables for so many connections, half of which it can establish. */
    Variant(ServiceTable.Service service, int room) {
      ForwardingMethod method = service.reals().getFirst().method();
      translates = method.translates();
      boolean fullNat = method == ForwardingMethod.FULLNAT;
      plane = DetachedPlane.open(Frames.PLANE.withTables(room, ROOM / 4).withFullNat(fullNat));
      plane.apply(new ServiceTable(List.of(service)));
      sender = PacketSender.recording(plane.plane(), room / 2);
      rounds = new Rounds(plane, sender, 0);
      byte[] frame = Frames.stamped(Frames.request(method, false));
      request = new Candidate("request", plane.xdp(), Frames.numbered(frame, FIRST + 1, 5001));
      // It acknowledges a request, and so any header in front of that.
      reply = new Candidate("reply", plane.xdp(), Kind.REPLIES, Frames.numbered(frame, 5001, 500));
    }

    double requests() {
      return rounds.blockAtRandom(request, clients);
    }

    double replies() {
      return rounds.blockAtRandom(reply, clients);
    }

    /**
     * Opens connections until there are so many.
     *
     * @param reused each follows another one on its local port, so that its numbers are shifted
     */
    void establish(int all, boolean reused) {
      for (int first = clients; first < all; first += Rounds.AT_ONCE) {
        int count = Math.min(Rounds.AT_ONCE, all - first);
        handshake(first, count);
        if (reused) {
          send(request, Frames.FIN | Frames.ACK, first, count);
          send(reply, Frames.RST, first, count);
          handshake(first, count);
          if (sender.recordedSequence(first) == FIRST) {
            throw new IllegalStateException("the numbers on a reused port are not shifted");
          }
        }
      }
      clients = all;
      Run.pass(Duration.ofMillis(600));
      send(request, Frames.ACK, 0, all);
      plane.settle();
    }

    private void handshake(int first, int count) {
      byte[] syn = Frames.syn(Frames.numbered(request.frame(), FIRST, 0));
      sender.requests(syn);
      sender.clients(1 << 30, true, first);
      sender.record(plane.xdp(), count);
      if (translates) {
        send(
            new Candidate("SYN-ACK", plane.xdp(), Kind.REPLIES, Frames.numbered(syn, 5000, 1)),
            Frames.SYN | Frames.ACK,
            first,
            count);
      }
      send(
          new Candidate("ACK", plane.xdp(), Kind.WRAPPED, request.frame()),
          Frames.ACK,
          first,
          count);
      if (translates) {
        send(reply, Frames.ACK, first, count);
      }
    }

    private void send(Candidate packets, int flags, int first, int count) {
      Verdicts verdicts = new Verdicts(plane);
      packets.prepare(sender, flags);
      sender.clients(1 << 30, true, first);
      double _ = sender.send(plane.xdp(), count);
      verdicts.requireForwarded(packets.name(), count);
    }

    @Override
    public void close() {
      sender.close();
      plane.close();
    }
  }
}
