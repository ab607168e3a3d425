package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.watch.FailedHandshakeTracker.Evidence;
import dev.sluice.diagnose.watch.FailedHandshakeTracker.Failure;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.DataPlane.Handshake;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports the TCP services in which a lasting share of the clients fails while the others are
 * served. {@link SymptomDetector} covers the services and servers that serve nobody.
 *
 * <p>While {@link ConnectionOutcomeMeter} sees such a share, a {@link FailedHandshakeTracker}
 * follows a sample of the service's handshakes, which shows whether they come from real clients and
 * what they have in common. {@link ServiceDiagnostics} calls it once a second on the core thread.
 */
final class FailedShareWatch {
  /**
   * The time over which failures are evaluated, and without a failure after which they are over.
   */
  private static final int WINDOW_SECONDS = 30;

  /** The time between the first and the last failure, and the number of seconds with a failure. */
  private static final int MIN_SPAN_SECONDS = 15;

  private static final int MIN_FAILING_SECONDS = 8;

  /** Above this rate, a flood may use its source ports again, which looks like retries. */
  private static final int MAX_FAILURES_PER_SECOND = 1_000;

  /** Limits the work and the memory while a scan passes over many services. */
  private static final int MAX_EPISODES = 256;

  private final DirectorView view;
  private final ConnectionOutcomeMeter traffic;
  private final FailedHandshakeTracker.Network network;
  private final Map<VirtualServer.Key, Episode> episodes = new LinkedHashMap<>();

  private record Second(long number, List<Failure> failures) {}

  private static final class Episode {
    final FailedHandshakeTracker tracker;
    final Deque<Second> seconds = new ArrayDeque<>();
    @Nullable Problem problem;

    Episode(FailedHandshakeTracker tracker) {
      this.tracker = tracker;
    }
  }

  FailedShareWatch(
      DirectorView view, ConnectionOutcomeMeter traffic, FailedHandshakeTracker.Network network) {
    this.view = view;
    this.traffic = traffic;
    this.network = network;
  }

  /** Starts, advances and ends episodes according to the meter's newest sample. */
  void update(@Nullable DataPlane plane, long nowMillis) {
    if (plane == null) {
      episodes.clear();
      return;
    }
    for (VirtualServer.Key service : traffic.services()) {
      if (episodes.size() < MAX_EPISODES
          && failed(traffic.recent(service, 1)) > 0
          && isWatched(service, plane)) {
        episodes.computeIfAbsent(service, _ -> new Episode(new FailedHandshakeTracker(network)));
      }
    }
    episodes.keySet().removeIf(service -> !isWatched(service, plane));
    if (!episodes.isEmpty()) {
      Map<VirtualServer.Key, List<Handshake>> samples =
          plane.incompleteHandshakes(episodes.keySet()).stream()
              .collect(Collectors.groupingBy(Handshake::service));
      episodes.forEach((service, episode) ->
          advance(service, episode, samples.getOrDefault(service, List.of()), nowMillis));
    }
  }

  private boolean isWatched(VirtualServer.Key service, DataPlane plane) {
    if (service.protocol() != Protocol.TCP
        || service.port() == 0
        || service.mark() != 0
        || traffic.inTable(service) == null) {
      return false;
    }
    Episode episode = episodes.get(service);
    ClientCounts counts = traffic.recent(service, WINDOW_SECONDS);
    // A reported share may halve before its problem ends, so that the problem does not flap.
    int oneIn = episode != null && episode.problem != null ? 20 : 10;
    return failed(counts) > 0
        && oneIn * failed(counts) >= failed(counts) + counts.served()
        && failed(traffic.recent(service, 1)) <= MAX_FAILURES_PER_SECOND
        && !plane.isProxying(service);
  }

  private static long failed(ClientCounts counts) {
    return counts.refused() + counts.unanswered();
  }

  private void advance(
      VirtualServer.Key service, Episode episode, List<Handshake> sample, long nowMillis) {
    List<ServiceTable.Real> servers = Objects.requireNonNull(traffic.inTable(service)).reals();
    boolean nat = servers.stream().anyMatch(real -> real.method().translates());
    long now = traffic.seconds();
    episode.seconds.add(new Second(now, episode.tracker.onSample(sample, nat, nowMillis)));
    episode.seconds.removeIf(second -> now - second.number >= WINDOW_SECONDS);

    List<Second> failing =
        episode.seconds.stream()
            .filter(s -> s.failures.stream().anyMatch(FailedShareWatch::isReal))
            .toList();
    if (failing.isEmpty()) {
      episode.problem = null;
    } else if (failing.size() >= MIN_FAILING_SECONDS
        && failing.getLast().number - failing.getFirst().number >= MIN_SPAN_SECONDS) {
      Problem found =
          evaluate(
              service,
              episode.seconds.stream().flatMap(s -> s.failures.stream()).toList(),
              servers.size());
      episode.problem = found != null ? found : episode.problem;
    }
  }

  private static boolean isReal(Failure failure) {
    return failure.evidence() != Evidence.NONE;
  }

  private @Nullable Problem evaluate(
      VirtualServer.Key service, List<Failure> sampled, int servers) {
    List<Failure> real = sampled.stream().filter(FailedShareWatch::isReal).toList();
    ClientCounts counts = traffic.recent(service, WINDOW_SECONDS);
    double failed = (double) failed(counts) * real.size() / sampled.size();
    double share = failed / (failed + counts.served());
    Prefix commonNetwork = common(real, Failure::network);
    RealKey commonServer = servers > 1 ? common(real, Failure::server) : null;
    Evidence evidence = common(real, Failure::evidence);
    boolean mayBeFlood =
        commonNetwork == null
            && real.stream().anyMatch(f -> f.evidence() == Evidence.RETRIED_THROUGH_NAT);
    if (counts.served() == 0 || share < 0.1 || mayBeFlood) {
      return null;
    }
    ServiceNameLookup names = view.names();
    List<String> shared = new ArrayList<>();
    if (commonNetwork != null) {
      shared.add(
          "come from " + Addresses.text(commonNetwork.address()) + "/" + commonNetwork.bits());
    }
    if (commonServer != null) {
      shared.add("go to " + names.label(service, commonServer));
    }
    return ProblemCode.SOME_CLIENTS_FAIL.of(
        names.subject(service),
        "%s: %d%% of the clients %s. The failing clients %s"
            .formatted(
                names.label(service),
                Math.round(100 * share),
                evidence == Evidence.REFUSED ? "are refused" : "never complete their handshake",
                shared.isEmpty()
                    ? "have no network or server in common"
                    : String.join(" and ", shared)),
        remedy(evidence, commonNetwork != null, commonServer != null));
  }

  /** Returns the value that at least four in five failures have, or null if there is none. */
  private static <T> @Nullable T common(List<Failure> failures, Function<Failure, T> property) {
    return failures.stream()
        .collect(Collectors.groupingBy(property, Collectors.counting()))
        .entrySet()
        .stream()
        .filter(group -> 5 * group.getValue() >= 4L * failures.size())
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(null);
  }

  private static String remedy(@Nullable Evidence evidence, boolean network, boolean server) {
    if (evidence == Evidence.STUCK_BESIDE_SERVERS) {
      return "these clients send through a router, but the servers answer them directly, so a stateful"
          + " firewall on that router probably drops their packets; allow this asymmetric return path"
          + " there, or use 'lb_kind FNAT' ("
          + FullNat.CAVEAT
          + ")";
    }
    if (evidence == Evidence.REFUSED) {
      return "look for a firewall rule or a ban on the servers, and for a program that keeps restarting";
    }
    if (network) {
      return "look for a firewall on the return path to this network, and for a ban on the servers; check"
          + " the servers' route to it, which with NAT must lead through this director";
    }
    return server
        ? "on that server, check the load, the accept queue, the firewall and the routes of the return path"
        : "look for overloaded servers, and for a firewall or a broken route on the return path; 'sluice trace' shows the packets";
  }

  /** Forgets the failures that worse problems explain, or they would show after the repair. */
  void forgetExplained(List<Problem> others) {
    Set<String> explained = explained(others);
    episodes.keySet().removeIf(service -> explained.contains(view.names().subject(service).id()));
  }

  /** Returns the problems of the services for which {@code others} has no worse one. */
  List<Problem> problems(List<Problem> others) {
    Set<String> explained = explained(others);
    return episodes.values().stream()
        .flatMap(episode -> Stream.ofNullable(episode.problem))
        .filter(problem -> !explained.contains(problem.subject().id()))
        .toList();
  }

  private static Set<String> explained(List<Problem> others) {
    return others.stream()
        .filter(other ->
            other.is(ProblemCode.CLIENTS_UNANSWERED)
                || other.is(ProblemCode.SERVER_LOOPS)
                || other.is(ProblemCode.LOCAL_PORTS_EXHAUSTED))
        .map(other -> other.subject().id())
        .collect(Collectors.toSet());
  }
}
