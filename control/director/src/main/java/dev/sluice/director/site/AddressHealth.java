package dev.sluice.director.site;

import dev.sluice.api.status.SiteReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.readiness.Hold;
import dev.sluice.director.readiness.Purpose;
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

  /** A service of the address, with its holds, of which the first is named. */
  public record Service(VirtualServer.Key key, List<Hold> holds, OwnServers own) {
    private @Nullable String fault(String site, NameLookup names) {
      return holds.stream()
          .filter(hold -> hold.counts(Purpose.SITE_HEALTH))
          .findFirst()
          .map(hold ->
              switch (hold) {
                case SITE_QUORUM -> SiteConditions.below(site, names.label(key), own);
                case QUORUM -> "no quorum in " + names.label(key);
                case FIRST_CHECK ->
                    "no server of " + names.label(key) + " has passed its checks yet";
                default -> "the forwarding plane has not loaded the service " + names.label(key);
              })
          .orElse(null);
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
