package dev.sluice.vrrp.driver.kernel;

import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.vrrp.driver.device.InterfaceTable;
import dev.sluice.vrrp.objects.KernelObject;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A one-time check that finds out which routes and rules with {@code no_track} are missing from the
 * kernel.
 *
 * <p>Other routes and rules are verified by adding them again, but that would restore an object,
 * which {@code no_track} forbids. This check dumps the kernel's tables instead. The tables may be
 * large, so {@link KernelObjectRepairer} creates the check on the VRRP thread, and {@code
 * NetworkMonitor} runs {@link #findMissing} on its reader thread. The object is immutable.
 */
public final class UntrackedRouteCheck {
  /**
   * A route or rule to check.
   *
   * @param addedNanos the time at which it was last added. If it is added again during the check,
   *     the result is stale.
   */
  record Candidate(KernelObject object, long addedNanos) {}

  private final List<Candidate> candidates;
  private final Map<Integer, String> deviceNames;

  UntrackedRouteCheck(List<Candidate> candidates, InterfaceTable interfaces) {
    this.candidates = List.copyOf(candidates);
    this.deviceNames =
        interfaces.links().stream().collect(Collectors.toMap(Link::index, Link::name));
  }

  List<Candidate> candidates() {
    return candidates;
  }

  /** Dumps the kernel's tables, and returns the candidates that are missing from them. */
  public Set<KernelObject> findMissing(RtnetlinkClient netlink) {
    Set<String> notFound = new HashSet<>();
    Set<Integer> protocols = new HashSet<>();
    boolean hasRules = false;
    for (Candidate candidate : candidates) {
      notFound.addAll(RouteSignatures.of(candidate.object()));
      if (candidate.object() instanceof KernelObject.Route(var spec)) {
        protocols.add(spec.protocol());
      } else {
        hasRules = true;
      }
    }
    if (hasRules) {
      netlink.rules().forEach(rule -> notFound.remove(RouteSignatures.of(rule)));
    }
    protocols.forEach(protocol -> removeFoundRoutes(netlink, protocol, notFound));
    if (!protocols.isEmpty() && !notFound.isEmpty()) {
      // Search the routes of all protocols (0), because an operator may have added the route by
      // hand.
      removeFoundRoutes(netlink, 0, notFound);
    }
    return candidates.stream()
        .map(Candidate::object)
        .filter(object -> RouteSignatures.of(object).stream().anyMatch(notFound::contains))
        .collect(Collectors.toSet());
  }

  private void removeFoundRoutes(RtnetlinkClient netlink, int protocol, Set<String> notFound) {
    netlink
        .routes(
            protocol, r -> RouteSignatures.of(r, deviceNames).stream().anyMatch(notFound::contains))
        .forEach(route -> RouteSignatures.of(route, deviceNames).forEach(notFound::remove));
  }
}
