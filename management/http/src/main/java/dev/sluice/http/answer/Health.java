package dev.sluice.http.answer;

import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.why.WhyService;
import dev.sluice.http.access.Refusal;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Whether clients that are sent to this director are served: what a DNS health check, or a balancer
 * in front, wants to know.
 */
final class Health {
  private static final Set<ServiceCondition> UP =
      Set.of(ServiceCondition.UP, ServiceCondition.DEGRADED);

  private static final Set<String> PARAMETERS = Set.of("address", "service");

  private static final int UNAVAILABLE = 503;

  private Health() {}

  /** About one service, or about one address of the site; with neither, about the director. */
  record Question(@Nullable String service, @Nullable InetAddress address) {}

  /** Why nobody should be sent here; null: clients are served. */
  static @Nullable Refusal refusal(StatusReport report) {
    String reason = reason(report);
    return reason == null ? null : new Refusal(UNAVAILABLE, reason);
  }

  private static @Nullable String reason(StatusReport report) {
    if (report.plane().failed()) {
      return "packets are not forwarded: " + report.plane().note();
    }
    List<AnnounceReport.Address> announced =
        report.announce() == null ? List.of() : report.announce().addresses();
    boolean wanted = announced.stream().anyMatch(a -> a.state().wantsClients());
    if (!wanted && !announced.isEmpty() && report.vrrp().isEmpty()) {
      return "no address is announced as up or backup: " + announced.getFirst().reason();
    }
    if (!wanted
        && !report.vrrp().isEmpty()
        && report.vrrp().stream().noneMatch(i -> i.state() == InstanceState.MASTER)) {
      VrrpReport first = report.vrrp().getFirst();
      return "this director is not MASTER: "
          + first.name()
          + " is "
          + first.state().word()
          + (first.faults().isEmpty() ? "" : ", " + String.join("; ", first.faults()))
          + (first.master() == null ? "" : ", and " + first.master() + " is MASTER");
    }
    boolean any = false;
    String unforwarded = null;
    for (StatusReport.Service service : report.services()) {
      if (serves(service)) {
        return null;
      }
      any = true;
      if (unforwarded == null && isUpHere(service)) {
        unforwarded = fault(service);
      }
    }
    return unforwarded == null && any ? "no service that clients reach here is up" : unforwarded;
  }

  /** As {@link #refusal(StatusReport)}, of some services: all must be served. */
  static @Nullable Refusal refusal(WhyService why) {
    for (WhyService.Place place : why.services()) {
      StatusReport.Service service = place.service();
      if (!serves(service)) {
        return new Refusal(UNAVAILABLE, fault(service));
      }
    }
    return null;
  }

  /**
   * What a query asks. A slip in it must not get the director's 200 for a site that is drained.
   *
   * @throws IllegalArgumentException a parameter is unknown, empty or no address
   */
  static Question question(Query query, InetAddress here) {
    if (!PARAMETERS.containsAll(query.parameters().keySet())) {
      throw new IllegalArgumentException(
          "/healthz takes 'address' or 'service', and no other parameter");
    }
    if ("".equals(query.parameters().get("service"))) {
      throw new IllegalArgumentException("'service' must name a service, as 192.0.2.10:80");
    }
    return new Question(query.text("service"), address(query, here));
  }

  /**
   * The address that a query asks for; null: none.
   *
   * @param here what {@code this} stands for: name servers ask all addresses by the same URL
   * @throws IllegalArgumentException it is no address
   */
  private static @Nullable InetAddress address(Query query, InetAddress here) {
    String word = query.parameters().get("address");
    if (word == null) {
      return null;
    }
    if (query.text("service") != null) {
      throw new IllegalArgumentException("give either 'address' or 'service', not both");
    }
    try {
      return word.equals("this") ? here : InetAddress.ofLiteral(word);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("'address' must be a virtual address, or 'this'", e);
    }
  }

  /** Why the site wants no clients at an address; null: it does. */
  static @Nullable Refusal refusal(@Nullable SiteReport site, InetAddress address) {
    if (site == null) {
      return new Refusal(404, "this director has no site: add 'site NAME { }' to its file");
    }
    String text = Addresses.text(address);
    for (SiteReport.Address one : site.addresses()) {
      if (one.address().equals(text)) {
        return one.healthy() ? null : new Refusal(UNAVAILABLE, String.valueOf(one.reason()));
      }
    }
    return new Refusal(
        UNAVAILABLE, "no virtual_server of site " + site.name() + " runs at " + text);
  }

  private static boolean serves(StatusReport.Service service) {
    return service.healthHold() == null
        && !service.clientsStayAway()
        && service.state() != ServiceCondition.NEVER_REACHED;
  }

  private static boolean isUpHere(StatusReport.Service service) {
    return UP.contains(service.state()) && !service.clientsStayAway();
  }

  /** Why a service is not served. */
  private static String fault(StatusReport.Service service) {
    String state = service.label() + " is " + service.state().word();
    if (service.clientsStayAway()) {
      return state + ", and clients do not come to this director";
    }
    return isUpHere(service) ? state + ", but " + service.notForwarded() : state;
  }
}
