package dev.sluice.http.handler;

import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.why.WhyService;
import dev.sluice.http.access.HttpError;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The logic of {@code /healthz}: it decides whether clients that are sent to this director are
 * served. DNS health checks and upstream load balancers poll this endpoint.
 *
 * <p>A query is about the director as a whole, about one service, or about one address of the
 * director's site. The {@code checkHealth} methods evaluate the daemon's report for each of these
 * cases. They return null if the target is healthy, and otherwise an error response with the
 * reason, usually with status 503.
 */
final class HealthEndpoint {
  private static final Set<ServiceCondition> UP =
      Set.of(ServiceCondition.UP, ServiceCondition.DEGRADED);

  private static final Set<String> PARAMETERS = Set.of("address", "service");

  private static final int UNAVAILABLE = 503;

  private HealthEndpoint() {}

  /**
   * The object of a health query: one service, or one address of the site. If both are null, it is
   * the director as a whole.
   */
  record Target(@Nullable String service, @Nullable InetAddress address) {}

  /** Returns why clients should not be sent to this director, or null if it serves them. */
  static @Nullable HttpError checkHealth(StatusReport report) {
    String reason = reason(report);
    return reason == null ? null : new HttpError(UNAVAILABLE, reason);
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
          + first.state().wireName()
          + (first.faults().isEmpty() ? "" : ", " + String.join("; ", first.faults()))
          + (first.master() == null ? "" : ", and " + first.master() + " is MASTER");
    }
    boolean any = false;
    String unforwarded = null;
    for (StatusReport.Service service : report.services()) {
      if (isServed(service)) {
        return null;
      }
      any = true;
      if (unforwarded == null && isUpHere(service)) {
        unforwarded = describeFailure(service);
      }
    }
    return unforwarded == null && any ? "no service that clients reach here is up" : unforwarded;
  }

  /** Returns an error unless all of the queried services are served, and otherwise null. */
  static @Nullable HttpError checkHealth(WhyService why) {
    for (WhyService.Place place : why.services()) {
      StatusReport.Service service = place.service();
      if (!isServed(service)) {
        return new HttpError(UNAVAILABLE, describeFailure(service));
      }
    }
    return null;
  }

  /**
   * Parses a health query strictly. Otherwise a misspelled parameter would get the director's
   * status 200 for a site that is drained.
   *
   * @throws IllegalArgumentException if a parameter is unknown, empty or not an address
   */
  static Target parseTarget(QueryString query, InetAddress here) {
    if (!PARAMETERS.containsAll(query.parameters().keySet())) {
      throw new IllegalArgumentException(
          "/healthz takes 'address' or 'service', and no other parameter");
    }
    if ("".equals(query.parameters().get("service"))) {
      throw new IllegalArgumentException("'service' must name a service, as 192.0.2.10:80");
    }
    return new Target(query.text("service"), address(query, here));
  }

  /**
   * Returns the address that a query names, or null if it names none.
   *
   * @param here the address to which the client connected. The value {@code this} stands for it,
   *     because name servers check all addresses with the same URL
   * @throws IllegalArgumentException if the value is not an address
   */
  private static @Nullable InetAddress address(QueryString query, InetAddress here) {
    String value = query.parameters().get("address");
    if (value == null) {
      return null;
    }
    if (query.text("service") != null) {
      throw new IllegalArgumentException("give either 'address' or 'service', not both");
    }
    try {
      return value.equals("this") ? here : InetAddress.ofLiteral(value);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("'address' must be a virtual address, or 'this'", e);
    }
  }

  /** Returns why the site wants no clients at an address, or null if the address is healthy. */
  static @Nullable HttpError checkHealth(@Nullable SiteReport site, InetAddress address) {
    if (site == null) {
      return new HttpError(404, "this director has no site: add 'site NAME { }' to its file");
    }
    String text = Addresses.text(address);
    for (SiteReport.Address one : site.addresses()) {
      if (one.address().equals(text)) {
        return one.healthy() ? null : new HttpError(UNAVAILABLE, String.valueOf(one.reason()));
      }
    }
    return new HttpError(
        UNAVAILABLE, "no virtual_server of site " + site.name() + " runs at " + text);
  }

  private static boolean isServed(StatusReport.Service service) {
    return service.healthHold() == null
        && !service.clientsStayAway()
        && service.state() != ServiceCondition.NEVER_REACHED;
  }

  private static boolean isUpHere(StatusReport.Service service) {
    return UP.contains(service.state()) && !service.clientsStayAway();
  }

  /** Describes why a service is not served. */
  private static String describeFailure(StatusReport.Service service) {
    String state = service.label() + " is " + service.state().wireName();
    if (service.clientsStayAway()) {
      return state + ", and clients do not come to this director";
    }
    return isUpHere(service) ? state + ", but " + service.notForwarded() : state;
  }
}
