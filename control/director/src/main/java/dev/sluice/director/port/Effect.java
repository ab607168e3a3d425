package dev.sluice.director.port;

import dev.sluice.announce.RouteClass;
import dev.sluice.announce.provider.ProviderCall;
import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.status.SiteReport;
import dev.sluice.bfd.BfdDesired;
import dev.sluice.check.CheckId;
import dev.sluice.check.CheckTarget;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.override.Overrides;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SiteOrders;
import dev.sluice.vrrp.PlaneNeed;
import dev.sluice.vrrp.VrrpHolds;
import java.net.InetAddress;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Something to be done for a director. Each has one writer in it, and replaces the last of its
 * kind.
 */
public sealed interface Effect {

  /** An effect whose result is an input before the next call of {@code reconcile}. */
  sealed interface Immediate extends Effect {}

  // --- the plane and the kernel
  // -------------------------------------------------------------------

  /** Begins to load the plane; {@link Input.PlaneOpened} or {@link Input.PlaneFailed} follows. */
  record OpenPlane() implements Effect {}

  /** The settings of the present plane, and of one that is still to come. */
  record ConfigurePlane(PlaneSpec spec) implements Effect {}

  /** Makes the plane forward by this table, without the services that it does not support. */
  record ApplyTable(ServiceTable table) implements Immediate {}

  /** Asks where the plane is attached. */
  record ReadPlacement() implements Immediate {}

  /** Asks for {@link Plane#handshakes}. */
  record ReadHandshakes(Set<VirtualServer.Key> services) implements Immediate {}

  /** Asks for the counters of these services. */
  record ReadCounters(Set<VirtualServer.Key> services) implements Immediate {}

  /** The same for the services of servers that are drained or waited for. */
  record ReadServerCounters(Set<VirtualServer.Key> services) implements Immediate {}

  /** Asks for {@link Plane#unusable} of these servers. */
  record FindUnusable(Map<VirtualServer.Key, List<ServiceTable.Real>> servers)
      implements Immediate {}

  /**
   * Asks for this machine's addresses.
   *
   * @param virtual those of the services
   * @param awaited those of them that may appear at any moment
   */
  record ReadAddresses(Set<InetAddress> virtual, Set<InetAddress> awaited) implements Immediate {}

  /**
   * Keeps these VIPs on the loopback, hidden from ARP, because this machine is also their real
   * server. They stay when the daemon stops, as the other directors go on sending packets.
   */
  record KeepOnLoopback(Set<InetAddress> vips) implements Effect {}

  // --- checks
  // -------------------------------------------------------------------------------------

  /** All checks that are to run. */
  record RunChecks(List<CheckTarget> targets) implements Effect {}

  /** Tries these checks at once, without a verdict; {@link Input.Probed} follows. */
  record ProbeChecks(Set<CheckId> checks) implements Effect {}

  /** Starts these checks at once, whatever {@code delay_loop} is. */
  record ExpediteChecks(Set<CheckId> checks) implements Effect {}

  /** Tries the checks that are down again at once. */
  record RetryChecks() implements Effect {}

  /**
   * The same, because their verdicts are in doubt; {@link Input.Rechecked} follows.
   *
   * @param number 0: only {@code resumed} are tried, and no input follows
   * @param resumed checks that are tried whatever their state: they were suspended, have no verdict
   *     yet, or their server waits for them
   */
  record Recheck(long number, Set<CheckId> resumed) implements Effect {}

  // --- VRRP and BFD
  // -------------------------------------------------------------------------------

  /** What keeps instances from becoming MASTER. */
  record HoldVrrp(VrrpHolds holds) implements Effect {}

  /**
   * The instances that are to run.
   *
   * @param mayResume whether those that were MASTER under a killed daemon may go on
   * @param revision for the {@link VrrpStatus} from then on
   */
  record ConfigureVrrp(
      Configuration configuration,
      Map<String, PlaneNeed> planeNeeds,
      boolean mayResume,
      long revision)
      implements Effect {}

  /**
   * Moves instances, each with its sync group.
   *
   * @param revision for the {@link VrrpStatus} from then on
   */
  record MoveInstances(Move move, List<String> instances, long revision) implements Effect {
    /** As the methods of VRRP's driver. */
    public enum Move {
      LEAVE,
      GIVE_WAY,
      COME_BACK
    }
  }

  /** Has these instances announce their addresses on the link, once. */
  record SendGratuitousArp(List<String> instances) implements Effect {}

  /** All BFD sessions that are to run. */
  record RunBfd(BfdDesired sessions) implements Effect {}

  /** The instances that are MASTER, of all that are known; {@code lvs_sync_daemon} follows one. */
  record FollowRoles(Map<String, Boolean> masters) implements Effect {}

  /** Whether this director gives addresses to the Services of Kubernetes. */
  record AllocateAddresses(boolean allocates) implements Effect {}

  // --- other directors
  // ----------------------------------------------------------------------------

  /**
   * Starts, changes or ends {@code connection_sync}; the result is {@link Input.Peers}.
   *
   * @param settings null: it ends
   */
  record ConfigureSync(@Nullable ConnectionSync settings) implements Immediate {}

  /** Which connections the peers get. */
  record Share(Sharing sharing) implements Effect {}

  /** What the peers hear of this director. */
  record Tell(DirectorSummary summary) implements Effect {}

  /** Whether the plane drops the TCP segments that it would reset. */
  record HoldResets(ResetHold hold) implements Effect {}

  /**
   * Gives the kernel these addresses to be announced, and renews their leases.
   *
   * @param settings null: nothing is announced any more
   */
  record AnnounceRoutes(@Nullable Announce settings, Map<InetAddress, RouteClass> classes)
      implements Immediate {}

  /** Calls the provider of a floating address; {@link Input.ProviderAnswered} follows. */
  record CallProvider(long number, FloatingAddress settings, ProviderCall call) implements Effect {}

  // --- files and people
  // ---------------------------------------------------------------------------

  /** Stores {@code drain director} for the next daemon; null: it has ended. */
  record StoreDrain(@Nullable Instant since) implements Effect {}

  /** Stores the revision of the files, and those that were missed. */
  record StoreRevisions(KnownRevisions known) implements Effect {}

  /** Stores the orders about sites. */
  record StoreSiteOrders(SiteOrders orders) implements Effect {}

  /** Stores the instances that stand back on an operator's order. */
  record StoreSwitchovers(Map<String, Instant> since) implements Effect {}

  /** Writes the site's {@code health_file}. */
  record PublishHealth(List<SiteReport.Address> addresses) implements Effect {}

  /**
   * Stores the runtime overrides, what is known of shared changes, and the orders for addresses.
   */
  record StoreOverrides(Overrides overrides, List<SharedChange> shared, List<AddressOrder> orders)
      implements Effect {
    /** Nothing was changed. */
    public static final StoreOverrides NONE =
        new StoreOverrides(Overrides.NONE, List.of(), List.of());
  }

  /**
   * For observers: an order is active here, and sets these items. Its answer may wait for peers.
   */
  record ChangeAccepted(
      long number, ServiceChanges request, Map<SharedChange.Item, @Nullable String> values)
      implements Effect {}

  /** Answers {@link Input.ChangeOrdered}. */
  record ChangeAnswered(long number, ServiceChangesAnswer answer) implements Effect {}

  /** Answers an order. */
  record Answer(long number, Order.Outcome outcome) implements Effect {}

  /** Appends to the journal. */
  record Event(JournalEvent event) implements Effect {}

  /** A line for the log that is no event. */
  record Note(String text) implements Effect {}
}
