package dev.sluice.diagnose.symptom;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.ForwardingLoopProbe.FramePath;
import dev.sluice.director.port.DirectorEffect.ProbePaths;
import dev.sluice.director.port.DirectorEffect.ProbePaths.Task;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
import dev.sluice.linux.socket.IncomingPacketSocket;
import dev.sluice.linux.socket.PacketSocket;
import dev.sluice.linux.socket.ProbePackets;
import dev.sluice.linux.socket.RawIpSocket;
import dev.sluice.linux.socket.SocketFilter;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * Runs this director's half of the probes {@link PathProbe.Kind#FORWARDING}. It forwards SYNs that
 * seem to come from the other director, and listens for the replies to those of that director.
 *
 * <p>The two halves begin at slightly different times, so each sends several SYNs. A reply counts
 * only if it is heard before the last of them: the other director then listens when that one is
 * sent, and cannot miss this director's SYNs for lack of time.
 */
final class ForwardedSynProbe {
  private static final int SYNS = 5;
  private static final long INTERVAL_NANOS = ProbePaths.DURATION.toNanos() / (SYNS - 1);
  private static final int TTL = 64;
  private static final int IPV6_BYTES = 40;
  private static final int ACKNOWLEDGMENT = 8;

  private record Target(FramePath path, InetSocketAddress destination) {}

  /**
   * One probe.
   *
   * @param index the probe's place in the run, which is the same on both directors
   * @param own the address at which this director awaits the replies
   */
  private record Plan(int index, Task task, InetAddress own, List<Target> targets) {}

  private ForwardedSynProbe() {}

  static boolean takes(Task task, boolean ipv6) {
    return !task.servers().isEmpty()
        && task.probe().subject().ipv6() == ipv6
        && task.addresses().stream().allMatch(from -> from instanceof Inet6Address == ipv6);
  }

  /** Returns for each probe of this IP version whether the other director's SYNs were answered. */
  static List<Result> probe(ProbePaths run, boolean ipv6, Set<InetAddress> vips) {
    var received = new BitSet();
    boolean punctual = true;
    int header = ipv6 ? IPV6_BYTES : 0;
    int theirs = sequence(run.id(), !run.asks(), 0);
    var filter = new SocketFilter().half(header + ACKNOWLEDGMENT, theirs >>> Short.SIZE);
    List<Plan> plans;
    try (var arena = Arena.ofConfined();
        var in =
            IncomingPacketSocket.open(
                ipv6 ? RawIpSocket.Family.IPV6 : RawIpSocket.Family.IPV4, filter);
        var out = PacketSocket.open()) {
      MemorySegment buffer = arena.allocate(2048, 8);
      plans = plan(run, ipv6, vips);
      long begin = System.nanoTime();
      for (int step = 0; step < SYNS; step++) {
        long due = begin + step * INTERVAL_NANOS;
        LockSupport.parkNanos(due - System.nanoTime());
        while (in.receive(buffer) > 0) {
          int tcp = ipv6 ? IPV6_BYTES : (buffer.get(JAVA_BYTE, 0) & 15) * 4;
          int index = buffer.asByteBuffer().getInt(tcp + ACKNOWLEDGMENT) - 1 - theirs;
          if (index >= 0 && index < PathProbe.MAX_PROBES) {
            received.set(index);
          }
        }
        for (Plan plan : plans) {
          send(plan, step, sequence(run.id(), run.asks(), plan.index), out, buffer);
        }
        // A starved thread has sent its SYNs when nobody listened.
        punctual &= System.nanoTime() - due < INTERVAL_NANOS;
      }
    }
    List<Result> results = new ArrayList<>();
    for (Plan plan : plans) {
      Outcome outcome = received.get(plan.index) ? Outcome.PASSED : Outcome.FAILED;
      boolean counts = punctual && !plan.task.addresses().isEmpty();
      results.add(
          new Result(plan.task.probe(), counts ? outcome : Outcome.UNKNOWN, List.of(plan.own)));
    }
    return results;
  }

  /** The sequence number names the run, the sender and the probe. */
  private static int sequence(long run, boolean asks, int index) {
    return (int) (2 * run + (asks ? 1 : 0)) << Short.SIZE | index;
  }

  /** The reset that follows each SYN spares the server its retransmissions. */
  private static void send(
      Plan plan, int step, int sequence, PacketSocket out, MemorySegment frame) {
    if (plan.targets.isEmpty() || plan.task.addresses().isEmpty()) {
      return;
    }
    Target to = plan.targets.get(step % plan.targets.size());
    var from =
        new InetSocketAddress(
            plan.task.addresses().getFirst(), ThreadLocalRandom.current().nextInt(61_000, 65_536));
    for (byte[] packet :
        List.of(
            DirectRoutingSynProbe.packet(
                from, to.destination, TTL, sequence, DirectRoutingSynProbe.SYN),
            DirectRoutingSynProbe.packet(
                from, to.destination, TTL, sequence + 1, DirectRoutingSynProbe.RST))) {
      int _ =
          out.send(
              to.path.ifindex(),
              frame,
              ProbePackets.frame(to.path.source(), to.path.to(), packet, frame));
    }
  }

  private static boolean isEthernet(@Nullable Link link) {
    return link != null && link.arpType() == Link.ETHERNET;
  }

  /** Leaves out a probe to whose servers this host has no route over Ethernet. */
  private static List<Plan> plan(ProbePaths run, boolean ipv6, Set<InetAddress> vips) {
    List<Plan> plans = new ArrayList<>();
    try (var netlink = RtnetlinkClient.open()) {
      Map<Integer, Link> links = new HashMap<>();
      netlink.links().forEach(link -> links.put(link.index(), link));
      var routes = new VrfRouteLookup(netlink);
      var sources = new ProbeSourceSelector(netlink.addresses(), vips);
      for (int i = 0; i < run.tasks().size(); i++) {
        Task task = run.tasks().get(i);
        VirtualServer.Key service = task.probe().subject();
        InetAddress own = null;
        List<Target> targets = new ArrayList<>();
        for (Real server : takes(task, ipv6) ? task.servers() : List.<Real>of()) {
          InetAddress address = server.key().address();
          Route route = LinkFaultProbe.route(routes, address);
          if (route == null
              || !route.forwards()
              || !isEthernet(links.get(route.outInterface()))
              || address.getClass() != service.address().getClass()) {
            continue;
          }
          InetAddress next = route.gateway() == null ? address : route.gateway();
          own =
              own == null
                  ? sources.choose(route.preferredSource(), route.outInterface(), next)
                  : own;
          FramePath path =
              LinkFaultProbe.framePath(
                  new LinkFaultProbe.DirectServer(address, service.address()),
                  route,
                  links,
                  netlink.neighbour(route.outInterface(), next).stream().toList(),
                  sources);
          int port = server.key().port() == 0 ? service.port() : server.key().port();
          if (path != null) {
            targets.add(
                new Target(
                    path,
                    server.method() == ForwardingMethod.DR
                        ? new InetSocketAddress(service.address(), service.port())
                        : new InetSocketAddress(address, port)));
          }
        }
        if (own != null) {
          plans.add(new Plan(i, task, own, targets));
        }
      }
    }
    return plans;
  }
}
