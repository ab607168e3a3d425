package dev.sluice.director.catalog;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ServiceGroups;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PassiveCheck;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Implements {@code passive_check}: temporarily ejects real servers that leave client connections
 * unanswered, according to the data plane's handshake counters.
 *
 * <p>This class keeps one {@link PassiveCheck} state machine per service, logs its findings, and
 * gives ejected servers weight 0 in the data plane's table. {@link ServiceCatalog} owns the
 * instance and uses it on the core thread.
 */
public final class PassiveChecks {
  private final Consumer<JournalEvent> journal;
  private final Map<VirtualServer.Key, PassiveCheck> checks = new HashMap<>();

  /**
   * For each service with {@code passive_check}, the number of unanswered connections at which a
   * server is ejected.
   */
  private final Map<VirtualServer.Key, Integer> limits = new LinkedHashMap<>();

  public PassiveChecks(Consumer<JournalEvent> journal) {
    this.journal = journal;
  }

  /**
   * Applies the services of the running configuration, and forgets those without {@code
   * passive_check}.
   */
  void configure(Iterable<VirtualServer> pools, ServiceGroups groups) {
    limits.clear();
    for (VirtualServer vs : pools) {
      PoolPolicy policy = vs.pool().policy();
      if (policy != null && policy.passive() > 0) {
        groups.members(vs.key()).forEach(member -> limits.put(member, policy.passive()));
      }
    }
    checks.keySet().retainAll(limits.keySet());
  }

  /**
   * Evaluates a new sample of the data plane's handshake counters.
   *
   * @return whether a server was ejected or readmitted, so that the table changes
   */
  boolean onCounters(
      Map<VirtualServer.Key, List<DataPlane.Handshakes>> counters,
      ServiceNameLookup names,
      long now) {
    boolean changed = false;
    for (Map.Entry<VirtualServer.Key, List<DataPlane.Handshakes>> e : counters.entrySet()) {
      VirtualServer.Key service = e.getKey();
      PassiveCheck.Step step =
          checks
              .getOrDefault(service, PassiveCheck.initial())
              .onCounters(e.getValue(), limits.getOrDefault(service, Integer.MAX_VALUE), now);
      checks.put(service, step.next());
      for (PassiveCheck.Finding finding : step.findings()) {
        RealKey server =
            switch (finding) {
              // Silent ejects a server. Trial readmits it, to find out whether it answers again.
              case PassiveCheck.Finding.Silent silent -> silent.real();
              case PassiveCheck.Finding.Trial trial -> trial.real();
            };
        journal.accept(new JournalEvent.Passive(service, finding, names.of(service, server)));
        changed = true;
      }
    }
    return changed;
  }

  /** Returns whether the server currently gets no new clients of the service. */
  boolean isEjected(VirtualServer.Key service, RealKey real) {
    PassiveCheck check = checks.get(service);
    return check != null && check.isEjected(real);
  }

  /** Returns whether any server of the service is currently ejected. */
  boolean hasEjectedServers(VirtualServer.Key service) {
    PassiveCheck check = checks.get(service);
    return check != null && check.hasEjectedServers();
  }

  /**
   * Returns the service with weight 0 for its ejected servers, or unchanged if no server would be
   * left.
   */
  ServiceTable.Service applyEjections(ServiceTable.Service s) {
    PassiveCheck check = checks.get(s.key());
    if (check == null
        || !check.hasEjectedServers()
        || s.reals().stream().noneMatch(r -> r.weight() > 0 && !check.isEjected(r.key()))) {
      return s;
    }
    return withZeroWeight(
        s,
        s.reals().stream()
            .map(ServiceTable.Real::key)
            .filter(check::isEjected)
            .collect(Collectors.toSet()));
  }

  /** Returns the service with weight 0 for the given servers. */
  public static ServiceTable.Service withZeroWeight(ServiceTable.Service s, Set<RealKey> servers) {
    List<ServiceTable.Real> reals =
        s.reals().stream().map(r -> servers.contains(r.key()) ? r.asFailed() : r).toList();
    return s.withReals(reals);
  }

  /** Returns the services with {@code passive_check}. */
  public Set<VirtualServer.Key> services() {
    return Collections.unmodifiableSet(limits.keySet());
  }
}
