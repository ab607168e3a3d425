package dev.sluice.bench.packet;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.util.List;
import java.util.function.Consumer;

/**
 * Clients of a service as a {@code cluster} block makes it: direct routing, {@code wlc}, {@code
 * redispatch}, and changes flagged for connection sync. The plane has a clock of its own, so that
 * nobody has to wait for a silence. Times are nanoseconds per packet, without the sender's own.
 */
final class DirectClients implements AutoCloseable {
  /** Of the client of an HTTP request: {@link PacketSender#shortConnections}. */
  private static final int PACKETS = 6;

  /** Closed connections stay for two minutes, and so for six blocks. */
  private static final int SECONDS_A_BLOCK = 20;

  private static final int BLOCKS_KEPT = 6;

  /** Connections that send in one block. */
  private static final int BLOCK = 1 << 15;

  private final DetachedPlane plane = DetachedPlane.withClock(Frames.PLANE);
  private final PacketSender atTc = PacketSender.open(plane.plane(), Hook.TC, 64, 64);
  private final PacketSender atXdp = PacketSender.open(plane.plane(), Hook.XDP, 64, 64);
  private final byte[] frame;
  private double seconds = 1000;
  private int clients;
  private int nextBlock;

  DirectClients(boolean ipv6) {
    ServiceTable.Service plain = Frames.service(ForwardingMethod.DR, ipv6);
    var service = new ServiceTable.Service(plain.key(), "wlc", plain.reals());
    plane.apply(new ServiceTable(List.of(service.with(service.features().withRedispatch(true)))));
    plane.setClock(seconds);
    plane.flagChanges(true);
    frame = Frames.stamped(Frames.request(ForwardingMethod.DR, ipv6));
  }

  /** Fills the table with so many established connections. */
  void establish(int count) {
    for (; clients < count; clients += BLOCK) {
      double _ = send(Hook.TC, Frames.SYN, clients, BLOCK);
      double _ = send(Hook.TC, Frames.ACK, clients, BLOCK);
    }
    pass(1);
    double _ = send(Hook.TC, Frames.ACK, 0, clients);
    plane.settle();
  }

  /** Sends short connections until as many entries expire as are made. */
  void beginShortConnections() {
    // The first block also has the later packets of connections that nobody has begun.
    atTc.requests(frame);
    atTc.shortConnections(clients);
    double _ = atTc.send(plane.tc(), PACKETS * BLOCK);
    clients += BLOCK;
    for (int i = 0; i < BLOCKS_KEPT; i++) {
      double _ = shortConnections(Hook.TC);
    }
  }

  /** The next block of short connections; the time for all packets of one. */
  double shortConnections(Hook hook) {
    pass(SECONDS_A_BLOCK);
    plane.settle();
    plane.takeChanges();
    int first = clients;
    clients += BLOCK;
    return PACKETS
        * time(
            hook,
            PACKETS * BLOCK,
            sender -> {
              sender.requests(frame);
              sender.shortConnections(first);
            });
  }

  /**
   * The next established clients end a silence of a second for each block of them.
   *
   * @param sync false: their packets are treated like those of busy connections
   */
  double afterSilence(Hook hook, boolean sync) {
    pass(1);
    plane.flagChanges(sync);
    nextBlock = (nextBlock + BLOCK) % clients;
    double time = send(hook, Frames.ACK, nextBlock, BLOCK);
    if (sync && plane.takeChanges() < BLOCK / 2) {
      throw new IllegalStateException("connection sync would not learn of the end of a silence");
    }
    return time;
  }

  /** Lets time pass for the plane. */
  void pass(double more) {
    seconds += more;
    plane.setClock(seconds);
  }

  private double send(Hook hook, int flags, int first, int count) {
    return time(
        hook,
        count,
        sender -> {
          sender.requests(flags == Frames.SYN ? Frames.syn(frame) : frame);
          sender.flags(flags);
          sender.clients(1 << 30, true, first);
        });
  }

  private double time(Hook hook, int packets, Consumer<PacketSender> plan) {
    PacketSender sender = hook == Hook.TC ? atTc : atXdp;
    plan.accept(sender);
    double own = sender.send(sender.reference("r0_nothing"), packets);
    Verdicts verdicts = new Verdicts(plane);
    plan.accept(sender);
    double all = sender.send(hook == Hook.TC ? plane.tc() : plane.xdp(), packets);
    verdicts.requireForwarded("direct routing", packets);
    return all - own;
  }

  @Override
  public void close() {
    atTc.close();
    atXdp.close();
    plane.close();
  }
}
