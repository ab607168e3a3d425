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
 * What one director can do for some addresses.
 *
 * @param site null: it has none
 * @param services of these addresses; null: they are not known
 * @param awaited it is going to report them; an older version never does, and is trusted
 * @param shortfall why it lacks connections of the other director; null: it keeps up
 * @param election its part in the VRRP instances of these addresses
 * @param files null: their revision is not known
 */
record Standing(
    String name,
    @Nullable String site,
    @Nullable Map<VirtualServer.Key, Service> services,
    boolean awaited,
    @Nullable String shortfall,
    Election election,
    @Nullable OfDirector files) {
  static final String THIS_DIRECTOR = "this director";

  /** A router that is no peer, such as keepalived. */
  static final Standing STRANGER = new Standing("", null, null, false, null, Election.NONE, null);

  /**
   * A director's part in some instances.
   *
   * @param lacking the addresses that only the other director's instances list
   * @param immovable why it cannot move a floating address; null: it can
   * @param programDown a tracked program that is down there; null: none
   * @param standby {@code DRAINED} or {@code STANDBY}; null: no operator has taken it out
   * @param undrain the remedy that ends that standby
   */
  record Election(
      List<Router> routers,
      Set<InetAddress> lacking,
      @Nullable String immovable,
      @Nullable String programDown,
      @Nullable Kind standby,
      String undrain) {
    /** For announced addresses. */
    static final Election NONE = new Election(List.of(), Set.of(), null, null, null, "");
  }

  boolean isLocal() {
    return name.equals(THIS_DIRECTOR);
  }

  static boolean works(Service service) {
    return service.forwarded() && service.quorum();
  }

  /**
   * Whether a server has passed its checks. Presumed ones do not make a director the better one.
   */
  static boolean isProven(Service service) {
    return service.servers().stream().anyMatch(server -> server.up() && !server.presumed());
  }

  /** Whether its own holds keep it from announcing the addresses. */
  boolean staysAway() {
    return services != null
        && !(services.values().stream().allMatch(Service::forwarded)
            && services.values().stream().anyMatch(Service::quorum));
  }
}
