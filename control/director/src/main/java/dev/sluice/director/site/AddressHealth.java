package dev.sluice.director.site;

import dev.sluice.api.status.SiteReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.readiness.SiteConditions;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.pool.OwnServers;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Whether a site wants clients at an address, for name servers. Pure. It is the site's health, and
 * not the director's: a VRRP backup, and a director that is drained alone, say what the others say.
 */
public final class AddressHealth {
  private AddressHealth() {}

  /**
   * A service of the address.
   *
   * @param up it has its own quorum, of whatever servers
   * @param presumed its servers count as alive only because their first checks are still to come
   */
  public record Service(
      VirtualServer.Key key, boolean inPlane, boolean up, boolean presumed, OwnServers own) {
    private @Nullable String fault(String site, NameLookup names) {
      if (!inPlane) {
        return "the plane does not have " + names.label(key);
      }
      if (!own.quorate()) {
        return SiteConditions.below(site, names.label(key), own);
      }
      if (!up) {
        return "no quorum in " + names.label(key);
      }
      return presumed ? "no server of " + names.label(key) + " has passed its checks yet" : null;
    }
  }

  /** What is known of {@code drain site} for this site. */
  public enum Order {
    NONE,
    DRAINED,
    /** None is known here, but one may have been given while this director was away. */
    AWAITED
  }

  /**
   * Judges an address.
   *
   * @param ofAll each service has to be well, and not just one
   */
  static SiteReport.Address of(
      InetAddress address,
      String site,
      Order order,
      List<Service> services,
      boolean ofAll,
      NameLookup names) {
    List<String> faults =
        services.stream().map(s -> s.fault(site, names)).filter(Objects::nonNull).toList();
    boolean well = faults.isEmpty() || (!ofAll && faults.size() < services.size());
    String reason =
        switch (order) {
          case DRAINED -> "site " + site + " is drained";
          case AWAITED ->
              "the peers have not reported yet whether site "
                  + site
                  + " is drained; waiting at most for sync_wait";
          case NONE -> well ? null : faults.getFirst();
        };
    return new SiteReport.Address(Addresses.text(address), reason == null, reason);
  }

  /** As gdnsd's plugin extfile reads it. */
  public static String file(List<SiteReport.Address> addresses) {
    var text = new StringBuilder();
    addresses.forEach(
        a -> text.append(a.address()).append(a.healthy() ? " => UP\n" : " => DOWN\n"));
    return text.toString();
  }
}
