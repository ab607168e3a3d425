package dev.sluice.director.catalog;

import dev.sluice.config.model.service.PoolPolicy;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plan.ServiceGroups;
import dev.sluice.lvs.Plane;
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

/** {@code passive_check}: judges servers by the plane's counters of unanswered connections. */
public final class PassiveChecks {
  private final Consumer<JournalEvent> journal;
  private final Map<VirtualServer.Key, PassiveCheck> checks = new HashMap<>();

  /** The limit of unanswered connections, by service. */
  private final Map<VirtualServer.Key, Integer> limits = new LinkedHashMap<>();

  public PassiveChecks(Consumer<JournalEvent> journal) {
    this.journal = journal;
  }

  /** Takes the services of the running configuration. */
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
   * Takes the plane's counters.
   *
   * @return whether the table changes
   */
  boolean look(Map<VirtualServer.Key, List<Plane.Handshakes>> counted, NameLookup names, long now) {
    boolean news = false;
    for (Map.Entry<VirtualServer.Key, List<Plane.Handshakes>> e : counted.entrySet()) {
      VirtualServer.Key service = e.getKey();
      PassiveCheck.Step step =
          checks
              .getOrDefault(service, PassiveCheck.fresh())
              .look(e.getValue(), limits.getOrDefault(service, Integer.MAX_VALUE), now);
      checks.put(service, step.next());
      for (PassiveCheck.Finding finding : step.findings()) {
        RealKey server =
            switch (finding) {
              case PassiveCheck.Finding.Silent silent -> silent.real();
              case PassiveCheck.Finding.Trial trial -> trial.real();
            };
        journal.accept(new JournalEvent.Passive(service, finding, names.of(service, server)));
        news = true;
      }
    }
    return news;
  }

  /** Whether this server gets no new clients of a service at present. */
  boolean out(VirtualServer.Key service, RealKey real) {
    PassiveCheck check = checks.get(service);
    return check != null && check.out(real);
  }

  /** The same of any server. */
  boolean anyOut(VirtualServer.Key service) {
    PassiveCheck check = checks.get(service);
    return check != null && check.anyOut();
  }

  /** The service with weight 0 for silent servers, unless none would be left. */
  ServiceTable.Service applied(ServiceTable.Service s) {
    PassiveCheck check = checks.get(s.key());
    if (check == null
        || !check.anyOut()
        || s.reals().stream().noneMatch(r -> r.weight() > 0 && !check.out(r.key()))) {
      return s;
    }
    return without(
        s,
        s.reals().stream()
            .map(ServiceTable.Real::key)
            .filter(check::out)
            .collect(Collectors.toSet()));
  }

  /** The service with weight 0 for some of its servers. */
  public static ServiceTable.Service without(ServiceTable.Service s, Set<RealKey> servers) {
    List<ServiceTable.Real> reals =
        s.reals().stream().map(r -> servers.contains(r.key()) ? r.asLost() : r).toList();
    return s.withReals(reals);
  }

  /** The services with {@code passive_check}. */
  public Set<VirtualServer.Key> services() {
    return Collections.unmodifiableSet(limits.keySet());
  }
}
