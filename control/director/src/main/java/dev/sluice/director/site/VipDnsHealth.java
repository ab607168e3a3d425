package dev.sluice.director.site;

import dev.sluice.api.status.SiteReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.readiness.GatedAction;
import dev.sluice.director.readiness.ReadinessHold;
import dev.sluice.director.readiness.SiteReadinessConditions;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.pool.LocalSiteServers;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether DNS servers should send clients of a VIP to this director's site (its data
 * center), and formats the site's {@code health_file} for them. {@link SiteHealth} calls the
 * evaluation; all methods are pure functions.
 *
 * <p>The result describes the site, not the individual director. A VRRP backup, or a director that
 * is drained alone, reports the same health as the other directors of its site.
 */
public final class VipDnsHealth {
  private VipDnsHealth() {}

  /**
   * One service of the address.
   *
   * @param holds the reasons why the service is not ready; the first that affects the site's health
   *     is reported
   * @param servers the state of the service's servers in this site
   */
  public record Service(
      VirtualServer.Key key, List<ReadinessHold> holds, LocalSiteServers servers) {
    private @Nullable String failureReason(String site, ServiceNameLookup names) {
      return holds.stream()
          .filter(hold -> hold.blocks(GatedAction.SITE_HEALTH))
          .findFirst()
          .map(hold ->
              switch (hold) {
                case SITE_QUORUM ->
                    SiteReadinessConditions.belowQuorumMessage(site, names.label(key), servers);
                case QUORUM -> "no quorum in " + names.label(key);
                case FIRST_CHECK ->
                    "no server of " + names.label(key) + " has passed its checks yet";
                default -> "the forwarding plane has not loaded the service " + names.label(key);
              })
          .orElse(null);
    }
  }

  /** Whether an operator has drained this site with {@code drain site}. */
  public enum SiteDrainState {
    NONE,
    DRAINED,
    /**
     * No drain is known here, but an operator may have drained the site while this director was
     * away.
     */
    AWAITED
  }

  /**
   * Returns the health of an address, with the reason if it is unhealthy.
   *
   * @param requireAll whether every service must be healthy; otherwise one is enough
   */
  static SiteReport.Address evaluate(
      InetAddress address,
      String site,
      SiteDrainState drainState,
      List<Service> services,
      boolean requireAll,
      ServiceNameLookup names) {
    List<String> faults =
        services.stream().map(s -> s.failureReason(site, names)).filter(Objects::nonNull).toList();
    boolean healthy = faults.isEmpty() || (!requireAll && faults.size() < services.size());
    String reason =
        switch (drainState) {
          case DRAINED -> "site " + site + " is drained";
          case AWAITED ->
              "the peers have not reported yet whether site "
                  + site
                  + " is drained; waiting at most for sync_wait";
          case NONE -> healthy ? null : faults.getFirst();
        };
    return new SiteReport.Address(Addresses.text(address), reason == null, reason);
  }

  /** Returns the text of the health file, in the format of gdnsd's {@code extfile} plugin. */
  public static String formatHealthFile(List<SiteReport.Address> addresses) {
    var text = new StringBuilder();
    addresses.forEach(
        a -> text.append(a.address()).append(a.healthy() ? " => UP\n" : " => DOWN\n"));
    return text.toString();
  }
}
