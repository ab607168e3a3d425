package dev.sluice.bench.packet;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.util.List;
import java.util.function.Consumer;

/**
 * Simulates clients for {@link ConnectionCostBench}, and times their packets in the data plane. The
 * service has the defaults of a {@code cluster} block: direct routing, {@code wlc}, {@code
 * redispatch}, and changes flagged for connection sync.
 *
 * <p>The data plane has a settable clock, so that idle periods take no real time. Results are
 * nanoseconds without the sender's overhead. Everything runs on the caller's thread.
 */
final class DirectClients implements AutoCloseable {
  /**
   * The packets that a client sends for one HTTP request; see {@link
   * PacketSender#useShortConnections}.
   */
  private static final int PACKETS = 6;

  /** Closed connections stay for two minutes, and so for six blocks. */
  private static final int SECONDS_A_BLOCK = 20;

  private static final int BLOCKS_KEPT = 6;

  /** Connections that send in one block. */
  private static final int BLOCK = 1 << 15;

  private final DetachedPlane plane = DetachedPlane.withTestClock(Frames.PLANE);
  private final PacketSender atTc = PacketSender.open(plane.plane(), Hook.TC, 64, 64);
  private final PacketSender atXdp = PacketSender.open(plane.plane(), Hook.XDP, 64, 64);
  private final byte[] frame;
  private double seconds = 1000;
  private int clients;
  private int nextBlock;

  DirectClients(boolean ipv6) {
    ServiceTable.Service plain = Frames.service(ForwardingMethod.DR, ipv6);
    var service =
        new ServiceTable.Service(
            plain.key(),
            ServiceTable.Scheduling.of("wlc"),
            ServiceTable.Persistence.NONE,
            ServiceTable.Features.NONE,
            plain.reals());
    plane.apply(
        new ServiceTable(List.of(service.withFeatures(service.features().withRedispatch(true)))));
    plane.setClock(seconds);
    plane.setChangeFlagging(true);
    frame = Frames.withTimestamps(Frames.request(ForwardingMethod.DR, ipv6));
  }

  /** Fills the table with so many established connections. */
  void establish(int count) {
    for (; clients < count; clients += BLOCK) {
      double _ = send(Hook.TC, Frames.SYN, clients, BLOCK);
      double _ = send(Hook.TC, Frames.ACK, clients, BLOCK);
    }
    advanceClock(1);
    double _ = send(Hook.TC, Frames.ACK, 0, clients);
    plane.sweepUntilStable();
  }

  /** Sends short connections until as many entries expire as are made. */
  void beginShortConnections() {
    // The first block also has the later packets of connections that nobody has begun.
    atTc.useRequests(frame);
    atTc.useShortConnections(clients);
    double _ = atTc.send(plane.tc(), PACKETS * BLOCK);
    clients += BLOCK;
    for (int i = 0; i < BLOCKS_KEPT; i++) {
      double _ = shortConnections(Hook.TC);
    }
  }

  /** The next block of short connections; the time for all packets of one. */
  double shortConnections(Hook hook) {
    advanceClock(SECONDS_A_BLOCK);
    plane.sweepUntilStable();
    plane.drainChangeFlags();
    int first = clients;
    clients += BLOCK;
    return PACKETS
        * time(
            hook,
            PACKETS * BLOCK,
            sender -> {
              sender.useRequests(frame);
              sender.useShortConnections(first);
            });
  }

  /**
   * Times the first packet after an idle period, for the next block of established clients. Each
   * block advances the clock by a second, so the clients were idle for one second per block in the
   * table.
   *
   * @param sync whether changes are flagged for sync; if not, the packets are treated like those of
   *     busy connections
   */
  double afterSilence(Hook hook, boolean sync) {
    advanceClock(1);
    plane.setChangeFlagging(sync);
    nextBlock = (nextBlock + BLOCK) % clients;
    double time = send(hook, Frames.ACK, nextBlock, BLOCK);
    if (sync && plane.drainChangeFlags() < BLOCK / 2) {
      throw new IllegalStateException("connection sync would not learn of the end of a silence");
    }
    return time;
  }

  /** Lets time pass for the plane. */
  void advanceClock(double more) {
    seconds += more;
    plane.setClock(seconds);
  }

  private double send(Hook hook, int flags, int first, int count) {
    return time(
        hook,
        count,
        sender -> {
          sender.useRequests(flags == Frames.SYN ? Frames.syn(frame) : frame);
          sender.setTcpFlags(flags);
          sender.setClients(1 << 30, true, first);
        });
  }

  private double time(Hook hook, int packets, Consumer<PacketSender> plan) {
    PacketSender sender = hook == Hook.TC ? atTc : atXdp;
    plan.accept(sender);
    double overhead = sender.send(sender.referenceProgram("r0_nothing"), packets);
    VerdictCheck verdicts = new VerdictCheck(plane);
    plan.accept(sender);
    double all = sender.send(hook == Hook.TC ? plane.tc() : plane.xdp(), packets);
    verdicts.requireForwarded("direct routing", packets);
    return all - overhead;
  }

  @Override
  public void close() {
    atTc.close();
    atXdp.close();
    plane.close();
  }
}
