package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.ClientCounts;
import dev.sluice.api.status.ClientRates;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.symptom.ServerGateway;
import dev.sluice.director.DirectorView;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.Wording;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reports the services whose servers refuse or ignore clients, in the cases where no failed
 * handshake shows it: UDP through NAT, NAT with IPVS, and TCP behind the SYN proxy. {@link
 * SymptomDetector} covers the other services, and has to distinguish their failures from a SYN
 * flood.
 *
 * <p>The class reads the samples of {@link ConnectionOutcomeMeter}, and groups a service's failures
 * into an episode. An episode begins with a failure. It ends when clients are served again, or
 * after a long time without a failure. It becomes a problem once a fifth of its attempts have
 * failed, spread over several seconds. {@link ServiceDiagnostics} calls it once a second on the
 * core thread.
 */
final class MissingReplyWatch {
  private static final System.Logger LOG = System.getLogger(MissingReplyWatch.class.getName());

  /** The minimum number of failures for a problem. Fewer failures may be a port scan. */
  private static final int MIN_FAILURES = 5;

  private static final int MIN_FAILING_SECONDS = 3;
  private static final int MAX_NAMED_SERVERS = 3;

  /**
   * The time without a failure that ends an episode. The longer time below applies once the episode
   * has become a problem.
   */
  private static final int QUIET_SECONDS = 60;

  private static final int REPORTED_QUIET_SECONDS = 600;

  private final DirectorView view;
  private final ConnectionOutcomeMeter traffic;
  private final Map<VirtualServer.Key, Episode> episodes = new LinkedHashMap<>();

  /** The data plane's count of fragments without a first one, or -1 while there is no episode. */
  private long fragmentCount = -1;

  private static final class Episode {
    final long firstSecond;

    /** Whether clients were served in the minute before the episode. */
    final boolean servedBefore;

    /** The counters of the servers when the episode began. */
    final Map<RealKey, DataPlane.Counters> before;

    ClientCounts counts = ClientCounts.NONE;
    long lastFailureSecond;
    int failingSeconds;
    boolean reported;

    /** The servers that have had clients during the episode and sent nothing. */
    List<RealKey> silent = List.of();

    /** The fragments that the data plane could not assign during the episode, for any address. */
    long earlyFragments;

    Episode(long firstSecond, Map<RealKey, DataPlane.Counters> before, boolean servedBefore) {
      this.servedBefore = servedBefore;
      this.firstSecond = firstSecond;
      this.before = before;
    }
  }

  MissingReplyWatch(DirectorView view, ConnectionOutcomeMeter traffic) {
    this.view = view;
    this.traffic = traffic;
  }

  /**
   * Starts, advances and ends episodes according to the meter's newest sample. Called once a
   * second.
   */
  void update(@Nullable DataPlane plane) {
    if (plane == null) {
      episodes.clear();
      return;
    }
    for (VirtualServer.Key service : traffic.services()) {
      if (traffic.isMeasuredByReplies(service)
          && !episodes.containsKey(service)
          && isSevere(traffic.recent(service, 1))) {
        episodes.put(
            service,
            new Episode(
                traffic.seconds(),
                servers(plane, service),
                traffic.recent(service, QUIET_SECONDS).served() > 0));
      }
    }
    long before = fragmentCount;
    fragmentCount =
        episodes.keySet().stream().anyMatch(service -> service.protocol() == Protocol.UDP)
            ? plane.status().verdicts().getOrDefault("fragment", 0L)
            : -1;
    long early = before < 0 ? 0 : Math.max(0, fragmentCount - before);
    episodes.values().forEach(episode -> episode.earlyFragments += early);
    episodes.entrySet().removeIf(entry -> !advance(entry.getKey(), entry.getValue(), plane));
  }

  /** Returns whether the episode continues. */
  private boolean advance(VirtualServer.Key service, Episode episode, DataPlane plane) {
    ClientCounts second = traffic.recent(service, 1);
    episode.counts = episode.counts.plus(second);
    if (failures(second) > 0) {
      episode.failingSeconds++;
      episode.lastFailureSecond = traffic.seconds();
      episode.silent = silent(episode.before, servers(plane, service));
    }
    if (hasEnded(service, episode)) {
      if (episode.reported) {
        LOG.log(
            System.Logger.Level.INFO,
            "{0}: clients no longer fail for lack of replies",
            view.names().label(service));
      }
      return false;
    }
    if (!episode.reported
        && episode.failingSeconds >= MIN_FAILING_SECONDS
        && failures(episode.counts) >= MIN_FAILURES
        && isSevere(episode.counts)) {
      episode.reported = true;
      LOG.log(
          System.Logger.Level.WARNING, "{0}", problem(service, episode, view.names()).sentence());
    }
    return true;
  }

  private boolean hasEnded(VirtualServer.Key service, Episode episode) {
    ClientCounts recent = traffic.recent(service, ClientRates.SECONDS);
    long quiet = traffic.seconds() - episode.lastFailureSecond;
    boolean servedAgain =
        traffic.seconds() - episode.firstSecond >= ClientRates.SECONDS
            && recent.served() + recent.unverified() > 10 * failures(recent);
    return servedAgain
        || traffic.inTable(service) == null
        || quiet >= (episode.reported ? REPORTED_QUIET_SECONDS : QUIET_SECONDS);
  }

  private static long failures(ClientCounts counts) {
    return counts.refused() + counts.unanswered();
  }

  /** Returns whether at least a fifth of the attempts that reached a server have failed. */
  private static boolean isSevere(ClientCounts counts) {
    return failures(counts) > 0 && 4 * failures(counts) >= counts.served() + counts.unverified();
  }

  private static Map<RealKey, DataPlane.Counters> servers(
      DataPlane plane, VirtualServer.Key service) {
    Map<RealKey, DataPlane.Counters> servers = new LinkedHashMap<>();
    plane
        .sampledCounters(Set.of(service))
        .forEach(
            counted -> counted.reals().forEach(real -> servers.put(real.key(), real.counters())));
    return servers;
  }

  private static List<RealKey> silent(
      Map<RealKey, DataPlane.Counters> before, Map<RealKey, DataPlane.Counters> now) {
    List<RealKey> silent = new ArrayList<>();
    now.forEach((server, counters) -> {
      DataPlane.Counters then = before.getOrDefault(server, DataPlane.Counters.NONE);
      if (counters.connections() > then.connections()
          && counters.outPackets() == then.outPackets()) {
        silent.add(server);
      }
    });
    return silent;
  }

  /**
   * Returns a problem for each reported episode, unless {@code others} already contains that
   * problem.
   */
  List<Problem> problems(List<Problem> others) {
    Set<Problem.Key> known = others.stream().map(Problem::key).collect(Collectors.toSet());
    ServiceNameLookup names = view.names();
    return episodes.entrySet().stream()
        .filter(entry -> entry.getValue().reported)
        .map(entry -> problem(entry.getKey(), entry.getValue(), names))
        .filter(problem -> !known.contains(problem.key()))
        .toList();
  }

  private Problem problem(VirtualServer.Key service, Episode episode, ServiceNameLookup names) {
    ClientCounts counts = episode.counts;
    boolean udp = service.protocol() == Protocol.UDP;
    boolean refused = counts.refused() > counts.unanswered();
    // Silence alone may be a protocol without replies, or a scan of an idle service.
    boolean mayBeOneWay =
        udp && counts.refused() == 0 && counts.served() == 0 && !episode.servedBefore;
    boolean fragments = udp && !refused && 2 * episode.earlyFragments >= counts.unanswered();
    long seconds = traffic.seconds() - episode.firstSecond + 1;
    String summary =
        "%s: %d of %d %s in the last %s %s%s"
            .formatted(
                names.label(service),
                failures(counts),
                failures(counts) + counts.served() + counts.unverified(),
                udp ? "UDP flows" : "connections",
                seconds < 120 ? seconds + " s" : seconds / 60 + " min",
                refused ? "were refused by the servers" : "got no answer through this director",
                fragments
                    ? "; meanwhile %d IP fragments arrived early, before the first one of their datagram"
                        .formatted(episode.earlyFragments)
                    : refused ? "" : silentServers(service, episode.silent, names));
    Subject subject = names.subject(service);
    Diagnosis separation = refused || fragments ? null : gatewaySeparation(service);
    String remedy =
        (fragments
                ? "the eBPF data plane loses such datagrams: make them smaller, or write 'lvs_plane ipvs' in global_defs and restart; if the fragments are not this service's, then "
                : "")
            + remedy(service, refused, mayBeOneWay);
    Diagnosis diagnosis =
        separation == null
            ? new Diagnosis(summary, Advice.plain(remedy))
            : separation.prefixed(summary + ". Probably ");
    return mayBeOneWay
        ? ProblemCode.UDP_REPLIES_MISSING.of(subject, diagnosis)
        : ProblemCode.CLIENTS_UNANSWERED
            .of(subject, diagnosis)
            .criticalIf(
                traffic.isFailing(service) && ClientProblemTracker.getsClients(view, service));
  }

  /** Explains that the gateway of the NAT servers is on another director, or returns null. */
  private @Nullable Diagnosis gatewaySeparation(VirtualServer.Key service) {
    return Stream.ofNullable(traffic.inTable(service))
        .flatMap(inTable -> inTable.reals().stream())
        .filter(real -> real.method() == ForwardingMethod.NAT)
        .findFirst()
        .map(real -> ServerGateway.of(view, service, real.key().address()))
        .map(ServerGateway::separation)
        .orElse(null);
  }

  private static String silentServers(
      VirtualServer.Key service, List<RealKey> silent, ServiceNameLookup names) {
    return silent.isEmpty()
        ? ""
        : "; nothing came from "
            + Wording.abbreviate(silent, MAX_NAMED_SERVERS, server -> names.label(service, server));
  }

  private String remedy(VirtualServer.Key service, boolean refused, boolean mayBeOneWay) {
    ServiceTable.Service inTable = traffic.inTable(service);
    boolean nat =
        inTable != null
            && inTable.reals().stream().anyMatch(real -> real.method() == ForwardingMethod.NAT);
    String listens =
        "on the servers, check with 'ss -ln%s' that the service listens on the port of its real_server line"
            .formatted(service.protocol() == Protocol.UDP ? "u" : "t");
    if (refused) {
      return listens + "; add a health check, so that a dead server gets no clients";
    }
    return listens
        + (nat
            ? "; with NAT, the servers' gateway to the clients must be this director, at an address that moves with the VIP, or use 'lb_kind FNAT' ("
                + FullNat.CAVEAT
                + ")"
            : "")
        + (mayBeOneWay ? "; if the protocol has no replies, add 'ops' to the virtual_server" : "");
  }
}
