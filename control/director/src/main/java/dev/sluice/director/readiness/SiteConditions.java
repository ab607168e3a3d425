package dev.sluice.director.readiness;

import dev.sluice.announce.Condition;
import dev.sluice.announce.Condition.Effect;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plan.Remedies;
import dev.sluice.lvs.pool.OwnServers;
import java.util.List;
import java.util.Map;

/** Judges a site's quorum for an address. Pure. */
public final class SiteConditions {
  private SiteConditions() {}

  /**
   * Too few own servers only weaken an address: the other sites may be worse off.
   *
   * @param services of the address
   * @param ofAll {@code quorum_of all}
   */
  public static Condition quorum(
      String site, Map<VirtualServer.Key, OwnServers> services, boolean ofAll, NameLookup names) {
    List<Map.Entry<VirtualServer.Key, OwnServers>> below =
        services.entrySet().stream().filter(e -> !e.getValue().quorate()).toList();
    if (below.isEmpty()) {
      return new Condition("site", Effect.HOLDS, site + " has its quorum of own servers");
    }
    String fact = below(site, names.label(below.getFirst().getKey()), below.getFirst().getValue());
    return !ofAll && below.size() < services.size()
        ? new Condition("site", Effect.HOLDS, fact + ", but has its quorum in another service")
        : new Condition(
            "site", Effect.WEAKENS, fact, Remedies.whyService(below.getFirst().getKey()));
  }

  public static String below(String site, String service, OwnServers own) {
    return "site " + site + " is below its quorum in " + service + ", with " + own.text();
  }
}
