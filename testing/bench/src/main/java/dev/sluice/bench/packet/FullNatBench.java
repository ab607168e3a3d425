package dev.sluice.bench.packet;

import dev.sluice.bench.packet.PacketTimer.Candidate;
import dev.sluice.bench.packet.PacketTimer.Kind;
import dev.sluice.bench.rig.BenchRun;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import java.time.Duration;
import java.util.List;

/**
 * The full NAT fixture of {@link ConnectionCostBench}. A {@link Variant} establishes IPv4
 * connections at XDP, with complete handshakes and TCP timestamps, and then times their requests
 * and replies on the caller's thread.
 */
final class FullNatBench {
  private static final int CAPACITY = 1 << 20;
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
    private final PacketTimer rounds;
    private final Candidate request;
    private final Candidate reply;
    private int clients;

    /**
     * Creates a data plane with the given table capacity. Up to half of it can be filled with
     * established connections.
     */
    Variant(ServiceTable.Service service, int capacity) {
      ForwardingMethod method = service.reals().getFirst().method();
      translates = method.translates();
      boolean fullNat = method == ForwardingMethod.FULLNAT;
      plane =
          DetachedPlane.open(Frames.PLANE.withTables(capacity, CAPACITY / 4).withFullNat(fullNat));
      plane.apply(new ServiceTable(List.of(service)));
      sender = PacketSender.openRecording(plane.plane(), capacity / 2);
      rounds = new PacketTimer(plane, sender, 0);
      byte[] frame = Frames.withTimestamps(Frames.request(method, false));
      request = new Candidate("request", plane.xdp(), Frames.numbered(frame, FIRST + 1, 5001));
      // The reply acknowledges a request, and so also any client address header in front of the
      // request.
      reply = new Candidate("reply", plane.xdp(), Kind.REPLIES, Frames.numbered(frame, 5001, 500));
    }

    double requests() {
      return rounds.blockAtRandom(request, clients);
    }

    double replies() {
      return rounds.blockAtRandom(reply, clients);
    }

    /**
     * Opens connections until there are {@code all} of them.
     *
     * @param reused whether each connection follows an earlier one on the same local port, so that
     *     its sequence numbers are shifted
     */
    void establish(int all, boolean reused) {
      for (int first = clients; first < all; first += PacketTimer.AT_ONCE) {
        int count = Math.min(PacketTimer.AT_ONCE, all - first);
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
      BenchRun.sleep(Duration.ofMillis(600));
      send(request, Frames.ACK, 0, all);
      plane.sweepUntilStable();
    }

    private void handshake(int first, int count) {
      byte[] syn = Frames.syn(Frames.numbered(request.frame(), FIRST, 0));
      sender.useRequests(syn);
      sender.setClients(1 << 30, true, first);
      sender.recordRequests(plane.xdp(), count);
      if (translates) {
        send(
            new Candidate("SYN-ACK", plane.xdp(), Kind.REPLIES, Frames.numbered(syn, 5000, 1)),
            Frames.SYN | Frames.ACK,
            first,
            count);
      }
      send(
          new Candidate("ACK", plane.xdp(), Kind.ENCAPSULATED, request.frame()),
          Frames.ACK,
          first,
          count);
      if (translates) {
        send(reply, Frames.ACK, first, count);
      }
    }

    private void send(Candidate packets, int flags, int first, int count) {
      VerdictCheck verdicts = new VerdictCheck(plane);
      packets.prepare(sender, flags);
      sender.setClients(1 << 30, true, first);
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
