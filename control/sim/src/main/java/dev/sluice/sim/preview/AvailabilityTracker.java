package dev.sluice.sim.preview;

import dev.sluice.announce.RouteClass;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.director.peer.MaglevDigest;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.sim.preview.BgpSimulationResult.Finding;
import dev.sluice.sim.preview.BgpSimulationResult.Period;
import dev.sluice.sim.preview.BgpSimulationResult.Share;
import dev.sluice.sim.preview.BgpSimulationResult.Spread;
import dev.sluice.sim.scenario.SimulationTime;
import dev.sluice.sim.world.SimulatedBgpRouters;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Tracks whether the clients of one announced address are served during a {@link BgpSimulationRun},
 * and checks the availability rule: as long as some director could serve the clients, they must be
 * served, except for the {@link ReactionTimeBounds} that the configuration allows.
 *
 * <p>The run calls {@link #sample} after each change. The result is a list of periods, each with
 * the distribution of the clients over the directors, and a list of findings, which are the times
 * during which the rule was violated.
 */
final class AvailabilityTracker {
  private final InetAddress address;
  private final BgpSimulationRun run;
  private final List<Period> periods = new ArrayList<>();
  private final List<Finding> findings = new ArrayList<>();
  private Spread spread = new Spread(List.of(), /* possible= */ false, /* skewed= */ false);
  private long since;

  /**
   * The time from which the current state violates the rule, or {@code NEVER} if the state is
   * acceptable.
   */
  private long violatedFrom = SimulationTime.NEVER;

  private String cause = "";

  AvailabilityTracker(InetAddress address, BgpSimulationRun run) {
    this.address = address;
    this.run = run;
  }

  InetAddress address() {
    return address;
  }

  List<Period> periods() {
    return periods;
  }

  List<Finding> findings() {
    return findings;
  }

  /** Closes the current period, and evaluates the state that applies from now on. */
  void sample() {
    close(run.now());
    Map<String, List<DirectorGroundTruth>> sites = new LinkedHashMap<>();
    List<Share> shares = new ArrayList<>();
    List<DirectorGroundTruth> notServing = new ArrayList<>();
    for (SimulatedBgpRouters.Share share : run.world.routers().shares(address)) {
      DirectorGroundTruth d = run.node(share.director());
      sites.computeIfAbsent(d.spec.site(), _ -> new ArrayList<>()).add(d);
      boolean served = d.serves(address);
      shares.add(new Share(d.name(), share.of(), share.part(), served));
      if (!served) {
        notServing.add(d);
      }
    }
    List<DirectorGroundTruth> able = run.nodes.stream().filter(d -> d.couldServe(address)).toList();
    spread =
        new Spread(
            shares,
            !able.isEmpty(),
            sites.values().stream().anyMatch(this::hasDifferentMaglevTables));
    violatedFrom = SimulationTime.NEVER;
    if (!able.isEmpty() && (shares.isEmpty() || !notServing.isEmpty())) {
      findViolation(able, notServing, shares.isEmpty() ? RouteClass.UP : shares.getFirst().of());
    }
  }

  private boolean hasDifferentMaglevTables(Collection<DirectorGroundTruth> site) {
    return site.stream()
            .filter(d -> d.serves(address))
            .map(d -> maglevDigests(d.table(address)))
            .distinct()
            .count()
        > 1;
  }

  /**
   * Returns the digests that peers compare for these services. They are equal if {@code maglev}
   * chooses the same servers.
   */
  private static Set<Long> maglevDigests(List<ServiceTable.Service> services) {
    return services.stream()
        .filter(s -> s.scheduler().equals(SchedulerKind.MAGLEV.label()))
        .map(s -> MaglevDigest.selectionDigest(s) + s.key().toString().hashCode())
        .collect(Collectors.toSet());
  }

  /**
   * Computes from when the unserved clients violate the rule, and why. That is when a capable
   * director should have announced the address, and a director that cannot serve should have
   * withdrawn it.
   */
  private void findViolation(
      List<DirectorGroundTruth> able, List<DirectorGroundTruth> notServing, RouteClass routed) {
    DirectorGroundTruth first =
        able.stream()
            .min(Comparator.comparingLong(DirectorGroundTruth::announceDeadline))
            .orElseThrow();
    violatedFrom = first.announceDeadline();
    cause = first.name() + " could serve, and does not announce it";
    notServing.stream()
        .min(Comparator.comparingLong(d -> d.withdrawDeadline(routed)))
        .ifPresent(d -> {
          violatedFrom = Math.max(violatedFrom, d.withdrawDeadline(routed));
          cause =
              "%s could serve, but %s announces it as %s and %s"
                  .formatted(first.name(), d.name(), RouteClass.wireName(routed), whyNotServing(d));
        });
  }

  private String whyNotServing(DirectorGroundTruth d) {
    InetAddress server =
        d.table(address).stream()
            .flatMap(service -> service.reals().stream())
            .filter(real -> real.weight() > 0)
            .map(ServiceTable.Real::key)
            .map(ServiceTable.RealKey::address)
            .findFirst()
            .orElse(null);
    if (server == null) {
      return "has no server";
    }
    List<RealServer> written =
        d.spec
            .file()
            .virtualServers(address)
            .flatMap(pool -> pool.realServers().stream())
            .filter(real -> real.address().equals(server))
            .toList();
    String name = run.fabric.servers().get(server);
    if (written.isEmpty()) {
      return "does not reach the sorry server " + name + ", which has no health check";
    }
    return written.stream().anyMatch(r -> r.healthChecks().isEmpty() && r.bfdChecks().isEmpty())
        ? "does not reach " + name + ", which has no check"
        : "sends clients to " + name + ", which it does not reach";
  }

  /**
   * Records the time since the last sample as a period, and as a finding if the rule was violated
   * in it.
   */
  void close(long until) {
    if (until == since) {
      return;
    }
    boolean same = !periods.isEmpty() && periods.getLast().spread().equals(spread);
    long from = same ? periods.removeLast().from() : since;
    periods.add(new Period(from, until, spread));
    if (violatedFrom < until) {
      long begins = Math.max(violatedFrom, since);
      Finding last = findings.isEmpty() ? null : findings.getLast();
      if (last != null
          && last.until() == begins
          && last.nobody() == spread.nobody()
          && last.cause().equals(cause)) {
        begins = findings.removeLast().from();
      }
      findings.add(new Finding(address, begins, until, spread.nobody(), cause));
    }
    since = until;
  }
}
