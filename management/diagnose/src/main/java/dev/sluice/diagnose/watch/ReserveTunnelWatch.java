package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.HiddenVipRemedy;
import dev.sluice.diagnose.symptom.ServerProbeResult.Direct;
import dev.sluice.diagnose.symptom.TunnelProbe;
import dev.sluice.diagnose.symptom.TunnelProbe.Target;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Wording;
import dev.sluice.linux.thread.BackgroundPoll;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.symptom.DeadTunnel;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Periodically probes the servers of other sites that this director reaches through a tunnel, and
 * reports a problem if they do not accept the VIP. Such a server gets packets from here only when
 * this site borrows it, or takes over its connections. A broken tunnel would therefore otherwise
 * show only in an emergency.
 *
 * <p>{@link ServiceDiagnostics} calls this class on the core thread. Each round of probes runs
 * {@link TunnelProbe} on a thread of its own.
 */
final class ReserveTunnelWatch {
  private static final System.Logger LOG = System.getLogger(ReserveTunnelWatch.class.getName());
  private static final long INTERVAL_NANOS = 30_000_000_000L;

  /** The interval while a probe fails, so that both a fault and its repair show soon. */
  private static final long RETRY_NANOS = 5_000_000_000L;

  /**
   * One failed round is not a problem: when a whole site fails, its probes fail once before the
   * health checks take its servers out.
   */
  private static final int FAILED_ROUNDS_FOR_PROBLEM = 2;

  private static final int MAX_TARGETS_PER_ROUND = 128;
  private static final int MAX_FORMER_TARGETS = 4096;
  private static final int MAX_NAMED_SERVERS = 3;

  private record Failure(Direct result, int rounds) {}

  private final BackgroundPoll poll;
  private final Executor core;
  private final Function<List<Target>, Map<Target, Direct>> probe;
  private final Map<Target, Failure> failures = new HashMap<>();

  /** Outlives the targets, because a failed check takes a server out only for a while. */
  private final Set<Target> answered = new HashSet<>();

  private Set<Target> targets = Set.of();
  private boolean hasNewTargets;

  ReserveTunnelWatch(
      BackgroundPoll poll, Executor core, Function<List<Target>, Map<Target, Direct>> probe) {
    this.poll = poll;
    this.core = core;
    this.probe = probe;
  }

  /** Sends real packets, and blocks until the servers have answered or timed out. */
  static Map<Target, Direct> liveProbe(List<Target> targets, Set<InetAddress> vips) {
    try {
      return TunnelProbe.probe(targets, vips);
    } catch (IOException | SyscallException e) {
      LOG.log(System.Logger.Level.DEBUG, "cannot probe the tunnels: {0}", e.getMessage());
      return Map.of();
    }
  }

  /**
   * Returns the servers to probe: the healthy servers of other sites behind a tunnel, for TCP
   * services with one address and port. A drained server is among them, because it keeps its
   * connections. A server in maintenance has no checks, and may be switched off.
   */
  static Set<Target> targets(DirectorView view) {
    Set<Target> all = new HashSet<>();
    Site site = view.configuration().site();
    if (site == null) {
      return all;
    }
    for (ServicePool pool : view.pools()) {
      List<RealServer> servers = pool.config().realServers();
      if (servers.stream().noneMatch(server -> isBehindTunnel(server, site))) {
        continue;
      }
      List<PoolStatus.Real> states = pool.status().reals();
      for (int i = 0; i < states.size(); i++) {
        RealServer server = servers.get(i);
        if (!isBehindTunnel(server, site) || !states.get(i).alive()) {
          continue;
        }
        for (VirtualServer.Key key : view.members(pool.key())) {
          if (key.mark() == 0
              && key.port() != 0
              && key.protocol() == Protocol.TCP
              && key.address().getClass() == server.address().getClass()) {
            all.add(
                new Target(
                    server.address(),
                    server.forwarding().tunnel(),
                    new InetSocketAddress(key.address(), key.port())));
          }
        }
      }
    }
    return all;
  }

  private static boolean isBehindTunnel(RealServer server, Site site) {
    return server.forwarding().method() == ForwardingMethod.TUN
        && (server.admin() == null || server.admin() == AdminState.DRAIN)
        && !site.tiers().owns(server.address());
  }

  /** Replaces the set of servers to probe. */
  void setTargets(Set<Target> next) {
    hasNewTargets |= !targets.containsAll(next);
    targets = next;
    failures.keySet().retainAll(next);
    if (answered.size() > next.size() + MAX_FORMER_TARGETS) {
      answered.retainAll(next);
    }
  }

  /** Returns whether it is time for a round of probes. */
  boolean isDue(long now) {
    poll.setInterval(failures.isEmpty() && !hasNewTargets ? INTERVAL_NANOS : RETRY_NANOS);
    return poll.isDue(now);
  }

  /** Starts a round of probes if one is due. */
  void tick(long now) {
    if (targets.isEmpty() || !isDue(now)) {
      return;
    }
    List<Target> round = new ArrayList<>(targets);
    Collections.shuffle(round);
    // Half of a round at most goes to the failing servers, so that they do not crowd out the rest.
    Set<Target> chosen = new HashSet<>();
    round.stream()
        .filter(failures::containsKey)
        .limit(MAX_TARGETS_PER_ROUND / 2)
        .forEach(chosen::add);
    for (int i = 0; i < round.size() && chosen.size() < MAX_TARGETS_PER_ROUND; i++) {
      chosen.add(round.get(i));
    }
    hasNewTargets = false;
    poll.start(now, () -> probe.apply(List.copyOf(chosen)), Map.of(), core, this::onResults);
  }

  private void onResults(Map<Target, Direct> results) {
    results.forEach((target, result) -> {
      if (result == Direct.ANSWERS) {
        answered.add(target);
      }
      if (result == Direct.ANSWERS || !targets.contains(target)) {
        failures.remove(target);
      } else {
        failures.merge(
            target, new Failure(result, 1), (old, _) -> new Failure(result, old.rounds() + 1));
      }
    });
  }

  private Stream<Map.Entry<Target, Failure>> lastingFailures() {
    return failures.entrySet().stream()
        .filter(entry -> entry.getValue().rounds() >= FAILED_ROUNDS_FOR_PROBLEM)
        .sorted(Comparator.comparing(entry -> Addresses.text(entry.getKey().server())));
  }

  private static VirtualServer.Key keyOf(InetSocketAddress service) {
    return new VirtualServer.Key(service.getAddress(), service.getPort(), Protocol.TCP);
  }

  /** Returns the tunnels that keep failing the probe. */
  List<DeadTunnel> dead() {
    return lastingFailures()
        .map(entry ->
            new DeadTunnel(
                new ServerWithoutVip(keyOf(entry.getKey().service()), entry.getKey().server()),
                answered.contains(entry.getKey()),
                entry.getValue().result() != Direct.SILENT))
        .toList();
  }

  /** Returns one problem for each service whose servers keep failing the probe. */
  List<Problem> problems(Function<VirtualServer.Key, String> label) {
    Map<InetSocketAddress, List<Map.Entry<Target, Failure>>> byService =
        lastingFailures()
            .collect(
                Collectors.groupingBy(
                    entry -> entry.getKey().service(), LinkedHashMap::new, Collectors.toList()));
    List<Problem> all = new ArrayList<>();
    byService.forEach((service, failing) -> {
      // Servers with another kind of failure are reported when the first kind is fixed.
      Direct result = failing.getFirst().getValue().result();
      List<Target> alike =
          failing.stream()
              .filter(entry -> entry.getValue().result() == result)
              .map(Map.Entry::getKey)
              .toList();
      VirtualServer.Key key = keyOf(service);
      all.add(problem(key, label.apply(key), alike, result));
    });
    return all;
  }

  private static Problem problem(
      VirtualServer.Key service, String label, List<Target> failing, Direct result) {
    List<String> servers = failing.stream().map(target -> Addresses.text(target.server())).toList();
    String named = Wording.abbreviate(servers, MAX_NAMED_SERVERS);
    String vip = Addresses.text(service.address());
    String summary =
        "%s: a connection to the VIP through the tunnel to %s (in another site) %s, although the health check passes; clients fail there if this site borrows the server, or takes over its connections"
            .formatted(label, named, result == Direct.SILENT ? "gets no reply" : "is refused");
    return ProblemCode.RESERVE_SERVER_UNUSABLE.of(
        Subject.of(Subject.Kind.SERVICE, service.toString()),
        summary,
        result == Direct.SILENT
            ? "%s. If that is done, a firewall between the sites drops %s to the server, or the server's reply from %s to this director"
                .formatted(
                    HiddenVipRemedy.addVip(servers.getFirst(), servers.size() > 1, vip, true),
                    tunnelTraffic(failing.getFirst()),
                    vip)
            : "let the service on the server listen on all addresses, not only on its own");
  }

  private static String tunnelTraffic(Target target) {
    Tunnel tunnel = target.tunnel();
    return switch (tunnel.type()) {
      case IPIP -> target.server() instanceof Inet4Address ? "IP protocol 4" : "IP protocol 41";
      case GRE -> "IP protocol 47";
      case GUE -> "UDP port " + tunnel.port();
    };
  }
}
