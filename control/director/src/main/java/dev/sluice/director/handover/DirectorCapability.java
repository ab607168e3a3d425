package dev.sluice.director.handover;

import dev.sluice.api.rollout.KnownRevisions.OfDirector;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.handover.Difference.Kind;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.ServiceHealth.Service;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What one director can currently do for the clients of some VIPs. {@link HealthReports} builds one
 * for each side of a move, and {@link DirectorComparison} compares the two.
 *
 * @param location whether this describes the local director or another one
 * @param name the director's name in messages
 * @param site the director's site, or null if it has none
 * @param services the director's services on these VIPs, or null if they are unknown
 * @param reportPending whether a health report is still expected. An older version never sends one,
 *     and is trusted without it
 * @param syncShortfall why the director lacks connections of the other side, or null if sync keeps
 *     up
 * @param election the director's part in the VRRP instances of these VIPs
 * @param configRevision the revision of the director's configuration, or null if it is unknown
 */
record DirectorCapability(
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
  static final DirectorCapability FOREIGN_ROUTER =
      new DirectorCapability(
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
   * The facts about a director that matter only when VRRP instances move.
   *
   * @param routers the director's instances in the group that moves
   * @param missingAddresses the addresses that only the other director's instances list
   * @param floatingBlocker why the director cannot move a floating address, or null if it can
   * @param failedProgram a tracked program that is down on the director, or null if there is none
   * @param standbyKind {@code DRAINED} or {@code STANDBY} if an operator has taken the director out
   *     of service, and null otherwise
   * @param undrainRemedy the advice on how to end that standby
   */
  record Election(
      List<Router> routers,
      Set<InetAddress> missingAddresses,
      @Nullable String floatingBlocker,
      @Nullable String failedProgram,
      @Nullable Kind standbyKind,
      String undrainRemedy) {
    /**
     * The value for announced addresses, which have no election, and for a director whose instances
     * are unknown.
     */
    static final Election NONE = new Election(List.of(), Set.of(), null, null, null, "");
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
   * Returns whether the director would not announce the addresses anyway, because it cannot forward
   * one of their services or has a quorum in none.
   */
  boolean withholdsAnnouncement() {
    return services != null
        && !(services.values().stream().allMatch(Service::forwarded)
            && services.values().stream().anyMatch(Service::quorum));
  }
}
