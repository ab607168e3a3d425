package dev.sluice.director.handover;

import dev.sluice.api.rollout.KnownRevisions.OfDirector;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.handover.SuccessorShortcoming.Kind;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorHealthReport.Server;
import dev.sluice.sync.DirectorHealthReport.Service;
import dev.sluice.sync.DirectorSummary.Router;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of how well one director can currently serve the clients of some VIPs. Before VIPs
 * move from one director to another, for example in a switchover, {@link HealthReportComparer}
 * builds one snapshot for each of the two, and {@link DirectorComparison} finds what the clients
 * would lose.
 *
 * @param location whether this describes the local director or another one
 * @param name the director's name in messages
 * @param site the director's site (data center), or null if it has none
 * @param services the director's services on these VIPs, or null if they are unknown
 * @param reportPending whether the director's health report, its list of services and servers, is
 *     still expected. A peer that is too old never sends one, and is trusted without it
 * @param syncShortfall a message that says why connection sync has not delivered all of the other
 *     director's connections to this one, or null if sync keeps up
 * @param election the facts about the director that matter only if VRRP elects the VIPs' owner
 * @param configRevision the revision of the director's configuration files, by which an outdated
 *     director is detected, or null if it is unknown
 */
record DirectorServingState(
    Location location,
    String name,
    @Nullable String site,
    @Nullable Map<VirtualServer.Key, Service> services,
    boolean reportPending,
    @Nullable String syncShortfall,
    Election election,
    @Nullable OfDirector configRevision) {
  /** The name of the local director in messages. */
  static final String LOCAL_NAME = "this director";

  /** A VRRP router that is not a peer, such as keepalived. Nothing is known about it. */
  static final DirectorServingState FOREIGN_ROUTER =
      new DirectorServingState(
          Location.REMOTE,
          "",
          /* site= */ null,
          /* services= */ null,
          /* reportPending= */ false,
          /* syncShortfall= */ null,
          Election.NONE,
          /* configRevision= */ null);

  /** Where the described director runs. */
  enum Location {
    LOCAL,
    REMOTE
  }

  /**
   * The facts about a director that matter only if the VIPs move by a VRRP election.
   *
   * @param routers the director's VRRP instances in the group that moves
   * @param missingAddresses the addresses that only the other director's instances list
   * @param unforwarded the addresses that the director cannot forward, also those without services
   * @param floatingBlocker a message that says why the director cannot take a floating IP through
   *     the cloud provider's API, or null if it can
   * @param failedProgram a tracked program that is down on the director, or null if there is none
   * @param standbyKind {@code DRAINED} or {@code STANDBY} if an operator has taken the director out
   *     of service, and null otherwise
   * @param undrainRemedy the advice to the operator on how to put the director back into service
   */
  record Election(
      List<Router> routers,
      Set<InetAddress> missingAddresses,
      List<InetAddress> unforwarded,
      @Nullable String floatingBlocker,
      @Nullable String failedProgram,
      @Nullable Kind standbyKind,
      String undrainRemedy) {
    /**
     * The value for VIPs that are advertised as routes through BIRD or FRR instead of being owned
     * by a VRRP master, and for a director whose instances are unknown.
     */
    static final Election NONE = new Election(List.of(), Set.of(), List.of(), null, null, null, "");
  }

  boolean isLocal() {
    return location == Location.LOCAL;
  }

  static boolean isWorking(Service service) {
    return service.forwarded() && service.quorum();
  }

  /**
   * Returns whether a server of the service has actually passed its checks. Servers that are merely
   * presumed up do not make a director the better one.
   */
  static boolean hasVerifiedServer(Service service) {
    return service.servers().stream().anyMatch(server -> server.up() && !server.presumed());
  }

  /**
   * Returns whether the director would not advertise routes to these VIPs even if nothing else held
   * it back. That is so if it cannot forward one of their services, or if none of them has its
   * quorum of healthy servers.
   */
  boolean withholdsAnnouncement() {
    return services != null
        && !(services.values().stream().allMatch(Service::forwarded)
            && services.values().stream().anyMatch(Service::quorum));
  }

  /** Returns this state without its revision, and without the services that the other one lacks. */
  DirectorServingState inCommonWith(DirectorServingState other) {
    Map<VirtualServer.Key, Service> common = services;
    if (services != null && other.services != null) {
      common = new LinkedHashMap<>();
      for (Service service : services.values()) {
        Service counterpart = other.services.get(service.key());
        if (counterpart != null) {
          common.put(service.key(), withCommonServers(service, counterpart));
        }
      }
    }
    return new DirectorServingState(
        location, name, site, common, reportPending, syncShortfall, election, null);
  }

  /** An unchecked server stays, because it must pass its checks before it attracts clients. */
  private static Service withCommonServers(Service service, Service other) {
    Set<RealKey> keys = other.servers().stream().map(Server::key).collect(Collectors.toSet());
    return new Service(
        service.key(),
        service.forwarded(),
        service.quorum(),
        service.servers().stream().filter(s -> s.presumed() || keys.contains(s.key())).toList(),
        service.unrouted());
  }
}
