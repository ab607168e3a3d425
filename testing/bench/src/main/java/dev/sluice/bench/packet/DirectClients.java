package dev.sluice.bench.packet;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.DetachedPlane;
import dev.sluice.plane.xdp.PacketSender;
import dev.sluice.plane.xdp.PacketSender.Hook;
import java.util.List;

/**
 * Clients of a service as a {@code cluster} block makes it: direct routing, {@code wlc}, {@code
 * redispatch}, and changes flagged for connection sync. The plane has a clock of its own, so that
 * nobody has to wait for a silence. Times are nanoseconds per packet, without the sender's own.
 */
final class DirectClients implements AutoCloseable {
  /** A packet from the client of a short connection. */
  record Step(String name, int flags) {}

  /** Those of an HTTP request. */
  static final List<Step> SHORT =
      List.of(
          new Step("SYN", Frames.SYN),
          new Step("first ACK", Frames.ACK),
          new Step("request", Frames.ACK | Frames.PSH),
          new Step("ACK of the response", Frames.ACK),
          new Step("FIN", Frames.FIN | Frames.ACK),
          new Step("last ACK", Frames.ACK));

  /** Connections that are open at the same time. */
  private static final int AT_ONCE = 2048;

  /** Established connections that send in one block. */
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

  /** Fills the table with so many connections, which are established or have been closed. */
  void fill(int count, boolean closed) {
    for (; clients < count; clients += BLOCK) {
      for (Step step : SHORT.subList(0, closed ? SHORT.size() : 2)) {
        double _ = send(Hook.TC, step.flags, clients, BLOCK);
      }
    }
    pass(1);
    double _ = send(Hook.TC, Frames.ACK, 0, clients);
    plane.settle();
  }

  /** New clients go through the steps of {@link #SHORT} together; the time of each step. */
  double[] shortConnections(Hook hook) {
    pass(0.1);
    plane.takeChanges();
    clients += AT_ONCE;
    return SHORT.stream()
        .mapToDouble(step -> send(hook, step.flags, clients - AT_ONCE, AT_ONCE))
        .toArray();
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
    PacketSender sender = hook == Hook.TC ? atTc : atXdp;
    sender.requests(flags == Frames.SYN ? Frames.syn(frame) : frame);
    sender.flags(flags);
    sender.clients(1 << 30, true, first);
    double own = sender.send(sender.reference("r0_nothing"), count);
    Verdicts verdicts = new Verdicts(plane);
    sender.clients(1 << 30, true, first);
    double all = sender.send(hook == Hook.TC ? plane.tc() : plane.xdp(), count);
    verdicts.requireForwarded("TCP flags " + flags, count);
    return all - own;
  }

  @Override
  public void close() {
    atTc.close();
    atXdp.close();
    plane.close();
  }
}
