package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemListSorter;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.Overview;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.HostName;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpSnapshot;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@link Overview}: a summary of the whole cluster as this director sees it, with its
 * directors, its problems and one row for each service. The facts about the other directors arrive
 * through connection sync.
 *
 * <p>The daemon creates this record on the core thread, and then calls {@link #overview} or {@link
 * #since} on the thread that serves the request.
 *
 * @param status the status, without services
 * @param drained whether an operator has drained this director
 * @param changes the number of runtime overrides
 * @param sharesChanges whether {@code share_changes} is configured
 * @param peers the state of connection sync, or null if no other director is known
 * @param cluster the configuration's {@code cluster} block, or null
 * @param readings the services, which are read while the overview is built, on any thread but the
 *     core thread
 * @param sample the input for an incremental overview, or null if the client wants all rows
 */
public record OverviewReports(
    StatusReport status,
    VrrpSnapshot vrrp,
    boolean drained,
    int changes,
    boolean sharesChanges,
    @Nullable SyncSnapshot peers,
    @Nullable Cluster cluster,
    ServiceSnapshotPager readings,
    OverviewRowCache.@Nullable Sample sample) {
  private static final int MAX_WARNINGS = 100;

  /** Builds the overview with all services. */
  public Overview overview() {
    NanoTimeFormatter times = NanoTimeFormatter.now();
    return overview(readings.all(s -> service(s, times)), null, null);
  }

  /**
   * Builds the overview with only the services that have changed.
   *
   * @param since the edition (version number) of the overview that the client has, or 0 if it has
   *     none
   */
  public Overview since(long since) {
    if (sample == null) {
      return overview();
    }
    NanoTimeFormatter times = NanoTimeFormatter.now();
    OverviewRowCache.Changes changes =
        sample.since(
            since,
            keys ->
                readings.withKeys(
                    keys, s -> new OverviewRowCache.Read(s.key(), service(s, times))));
    return overview(changes.rows(), changes.edition(), changes.since());
  }

  private Overview overview(
      List<Overview.Service> services, @Nullable Long edition, @Nullable Long since) {
    List<String> warnings =
        status.problems().stream().limit(MAX_WARNINGS + 1L).map(Problem::sentence).toList();
    return new Overview(
        Instant.now().truncatedTo(ChronoUnit.MILLIS).toString(),
        HostName.ofKernel(),
        status.version(),
        status.pid(),
        status.generation(),
        status.startedAt(),
        status.configFile(),
        directors(),
        warnings.subList(0, Math.min(MAX_WARNINGS, warnings.size())),
        warnings.size() > MAX_WARNINGS,
        changes,
        status.plane(),
        services,
        edition,
        since,
        status.site(),
        sharesChanges,
        ProblemListSorter.fold(status.problems()).stream().limit(MAX_WARNINGS).toList(),
        readings.peersMissingFromRates(),
        status.cluster());
  }

  private List<Overview.Director> directors() {
    Map<String, List<String>> excluded = new HashMap<>();
    for (VrrpSnapshot.Instance i : vrrp.instances()) {
      excluded.put(i.name(), i.excluded().stream().map(a -> Addresses.text(a.address())).toList());
    }
    var directors = new ArrayList<Overview.Director>();
    directors.add(
        new Overview.Director(
            HostName.ofKernel(),
            /* address= */ null,
            /* here= */ true,
            /* answers= */ true,
            /* reason= */ null,
            status.vrrp().stream()
                .map(v -> instance(v, excluded.getOrDefault(v.name(), List.of())))
                .toList(),
            /* awaySince= */ null,
            /* state= */ null,
            cluster == null || cluster.self() == null ? null : cluster.self().site(),
            drained));
    if (peers != null) {
      peers.peers().forEach(p -> directors.add(director(p)));
    }
    return directors;
  }

  private static Overview.Instance instance(VrrpReport v, List<String> excluded) {
    return new Overview.Instance(
        v.name(),
        v.vrid(),
        v.state(),
        v.effectivePriority(),
        Stream.concat(v.vips().stream(), excluded.stream()).toList(),
        v.since(),
        v.cause(),
        v.master());
  }

  private Overview.Director director(SyncSnapshot.Peer peer) {
    DirectorSummary summary = peer.summary();
    String address = Addresses.text(peer.address());
    PeerState state =
        status.peers().stream()
            .filter(p -> p.address().equals(address))
            .findFirst()
            .map(StatusReport.Peer::state)
            .orElse(null);
    String election =
        cluster == null
            ? null
            : cluster.entryOf(peer.address(), peer.name()).map(Cluster.Director::site).orElse(null);
    if (summary == null) {
      String reason = peer.inbound().reason();
      SyncSnapshot.Absence absence = peer.absence();
      return new Overview.Director(
          absence == null ? null : absence.name(),
          address,
          /* here= */ false,
          /* answers= */ false,
          reason.isEmpty()
              ? "it runs an older version of sluice, which does not report its state"
              : reason,
          List.of(),
          absence == null ? null : absence.since().truncatedTo(ChronoUnit.MILLIS).toString(),
          state,
          election,
          /* drained= */ false);
    }
    return new Overview.Director(
        summary.name(),
        address,
        /* here= */ false,
        /* answers= */ true,
        /* reason= */ null,
        summary.routers().stream().map(OverviewReports::instance).toList(),
        /* awaySince= */ null,
        state,
        election,
        ClusterReports.isDrained(summary));
  }

  private static Overview.Instance instance(DirectorSummary.Router r) {
    return new Overview.Instance(
        /* name= */ null,
        r.id(),
        InstanceState.valueOf(r.state().name()),
        r.priority(),
        r.addresses().stream().map(Addresses::text).toList(),
        /* since= */ null,
        /* cause= */ null,
        /* master= */ null);
  }

  private static Overview.Service service(ServiceSnapshot s, NanoTimeFormatter times) {
    int up = 0;
    int draining = 0;
    long active = 0;
    boolean unchecked = !s.reals().isEmpty();
    Long since = null;
    for (ServiceSnapshot.Real r : s.reals()) {
      up += r.weight() > 0 ? 1 : 0;
      draining += r.state().isTakenOut() ? 1 : 0;
      active += r.counted().active();
      unchecked &= r.state() == ServerCondition.UNCHECKED;
      Long changed = r.sinceNanos();
      if (changed != null && (since == null || changed - since > 0)) {
        since = changed;
      }
    }
    return new Overview.Service(
        s.key().toString(),
        s.vip(),
        s.key().port(),
        s.protocol(),
        s.scheduler(),
        s.mode(),
        s.state(),
        unchecked,
        s.serving(),
        up,
        s.reals().size(),
        draining,
        active,
        s.counted().connections(),
        s.counted().inPackets(),
        s.counted().inBytes(),
        since == null ? null : times.iso(since),
        s.drops().values().stream().mapToLong(Long::longValue).sum(),
        s.configuredName(),
        s.clients());
  }
}
