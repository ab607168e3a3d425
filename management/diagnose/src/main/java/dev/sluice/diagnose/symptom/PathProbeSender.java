package dev.sluice.diagnose.symptom;

import dev.sluice.diagnose.host.NextHop;
import dev.sluice.director.port.DirectorEffect.ProbePaths;
import dev.sluice.director.port.DirectorEffect.ProbePaths.Task;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.Neighbour;
import dev.sluice.linux.netlink.Route;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.netlink.VrfRouteLookup;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.PathProbe.Kind;
import dev.sluice.lvs.symptom.PathProbe.Outcome;
import dev.sluice.lvs.symptom.PathProbe.Result;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Sends the packets of one run of path probes, all at the same time (docs/development/paths.md).
 */
public final class PathProbeSender {
  private static final System.Logger LOG = System.getLogger(PathProbeSender.class.getName());

  private PathProbeSender() {}

  /**
   * Runs the probes, and blocks for {@link ProbePaths#DURATION}, which the checks need as well.
   *
   * @param vips the addresses that may move, from and for which nothing is asked
   */
  public static List<Result> send(ProbePaths run, Set<InetAddress> vips) {
    long end = System.nanoTime() + ProbePaths.DURATION.toNanos();
    Map<PathProbe, Result> results = new ConcurrentHashMap<>();
    Consumer<Result> add = result -> results.put(result.probe(), result);
    try (ExecutorService threads =
        Executors.newThreadPerTaskExecutor(
            Thread.ofPlatform().name("sluice-paths").daemon().factory())) {
      for (Task task : run.tasks()) {
        String device = task.device();
        if (task.probe().kind() == Kind.NEIGHBORS && device != null) {
          threads.execute(
              () -> tryProbe(() -> add.accept(askNeighbors(task, device, run.asks(), vips))));
        }
      }
      for (boolean ipv6 : List.of(false, true)) {
        if (run.tasks().stream().anyMatch(t -> ForwardedSynProbe.takes(t, ipv6))) {
          threads.execute(
              () -> tryProbe(() -> ForwardedSynProbe.probe(run, ipv6, vips).forEach(add)));
        }
      }
    }
    LockSupport.parkNanos(end - System.nanoTime());
    return run.tasks().stream()
        .map(task -> results.getOrDefault(task.probe(), Result.unknown(task.probe(), List.of())))
        .toList();
  }

  /** A probe fails to run without CAP_NET_RAW, or if its interface has just disappeared. */
  private static void tryProbe(Runnable probe) {
    try {
      probe.run();
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe a path: {0}", e.getMessage());
    }
  }

  /**
   * Only the director that asks chooses neighbors, so that both ask the same ones. The clients of
   * announced VIPs come through each director's own gateway, though.
   */
  private static Result askNeighbors(
      Task task, String device, boolean chooses, Set<InetAddress> vips) {
    boolean ipv6 = task.probe().subject().ipv6();
    try (var netlink = RtnetlinkClient.open()) {
      Route exit = LinkFaultProbe.route(new VrfRouteLookup(netlink), NextHop.anyAddress(ipv6));
      Link link =
          (device.isEmpty() && exit != null
                  ? netlink.link(exit.outInterface())
                  : netlink.link(device))
              .filter(one -> one.running() && one.arpType() == Link.ETHERNET)
              .orElse(null);
      if (link == null) {
        return Result.unknown(task.probe(), List.of());
      }
      List<InterfaceAddress> own = netlink.addresses();
      // This host may be the peer's neighbor, and would not answer itself.
      List<InetAddress> asked = new ArrayList<>(task.addresses());
      own.forEach(address -> asked.remove(address.address()));
      InetAddress gateway =
          exit != null && exit.outInterface() == link.index() ? exit.gateway() : null;
      if (gateway != null && (device.isEmpty() || (asked.isEmpty() && chooses))) {
        asked.clear();
        asked.add(gateway);
      } else if (asked.isEmpty() && chooses && !device.isEmpty()) {
        asked.addAll(knownNeighbors(netlink, link, ipv6, vips));
      }
      // An IPv4 route can have an IPv6 gateway (RFC 8950).
      boolean solicits = !asked.stream().allMatch(Inet4Address.class::isInstance);
      var solicitor =
          solicits ? new ProbeSourceSelector(own, vips).solicitor(link, netlink.links()) : null;
      if (asked.isEmpty() || (solicits && solicitor == null)) {
        return Result.unknown(task.probe(), List.of());
      }
      Set<InetAddress> answered =
          AddressClaimProbe.probe(link, solicitor, asked, Set.of()).keySet();
      return answered.isEmpty()
          ? new Result(task.probe(), Outcome.FAILED, asked)
          : new Result(
              task.probe(), Outcome.PASSED, asked.stream().filter(answered::contains).toList());
    }
  }

  /** Returns some hosts of the kernel's neighbor table, those that have answered lately first. */
  private static List<InetAddress> knownNeighbors(
      RtnetlinkClient netlink, Link link, boolean ipv6, Set<InetAddress> vips) {
    return netlink.neighbours().stream()
        .filter(n -> n.ifindex() == link.index() && n.state() != Neighbour.NOARP)
        .sorted(
            Comparator.<Neighbour, Boolean>comparing(n -> !n.usable())
                .thenComparing(n -> n.state() != Neighbour.REACHABLE))
        .map(Neighbour::address)
        .filter(address -> address instanceof Inet4Address != ipv6 && !vips.contains(address))
        .limit(PathProbe.MAX_TARGETS)
        .toList();
  }
}
