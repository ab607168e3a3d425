package dev.sluice.director.readiness;

import dev.sluice.announce.AnnounceCondition;
import dev.sluice.announce.AnnounceCondition.Effect;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ProblemFixTexts;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.lvs.pool.LocalSiteServers;
import java.util.List;
import java.util.Map;

/**
 * Evaluates whether this director's site (its data center) has enough healthy servers of its own
 * for the services of a VIP. {@link ReadinessEvaluator} turns the result into {@link
 * ReadinessHold#SITE_QUORUM}. The methods are pure functions.
 */
public final class SiteReadinessConditions {
  private SiteReadinessConditions() {}

  /**
   * Evaluates the site's quorum. A lost quorum only makes the address's route less preferred and
   * does not withdraw it, because the other sites may be in a worse state.
   *
   * @param services the site's own servers for each service of the address
   * @param requireAll whether every service needs its quorum ({@code quorum_of all}); otherwise one
   *     is enough
   */
  public static AnnounceCondition quorum(
      String site,
      Map<VirtualServer.Key, LocalSiteServers> services,
      boolean requireAll,
      ServiceNameLookup names) {
    List<Map.Entry<VirtualServer.Key, LocalSiteServers>> below =
        services.entrySet().stream().filter(e -> !e.getValue().hasQuorum()).toList();
    if (below.isEmpty()) {
      return new AnnounceCondition("site", Effect.MET, site + " has its quorum of own servers");
    }
    String fact =
        belowQuorumMessage(
            site, names.label(below.getFirst().getKey()), below.getFirst().getValue());
    return !requireAll && below.size() < services.size()
        ? new AnnounceCondition(
            "site", Effect.MET, fact + ", but has its quorum in another service")
        : new AnnounceCondition(
            "site", Effect.DEGRADED, fact, ProblemFixTexts.whyService(below.getFirst().getKey()));
  }

  /** Waives a shortage of servers, for a site whose clients could only go to a drained one. */
  static ReadinessHoldStatus waiveShortage(ReadinessHoldStatus status) {
    AnnounceCondition condition = status.condition();
    return status.hold().isShortage() && condition.effect() == Effect.DEGRADED
        ? new ReadinessHoldStatus(
            status.hold(),
            new AnnounceCondition(
                condition.name(),
                Effect.LIMITED,
                condition.text()
                    + "; it keeps its clients, which would otherwise go to a drained site or director",
                condition.remedy()))
        : status;
  }

  public static String belowQuorumMessage(String site, String service, LocalSiteServers servers) {
    return "site " + site + " is below its quorum in " + service + ", with " + servers.text();
  }
}
