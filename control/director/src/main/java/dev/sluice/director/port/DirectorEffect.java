package dev.sluice.director.port;

import dev.sluice.announce.RouteClass;
import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.api.override.AddressOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.SiteReport;
import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.check.CheckId;
import dev.sluice.check.CheckTarget;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.Announce;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.override.RuntimeOverrides;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.vrrp.PlaneDependency;
import dev.sluice.vrrp.VrrpTakeoverHolds;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An action that the director asks its caller to carry out, such as applying a table, configuring a
 * driver or storing a file. The director does no I/O itself: {@code Director.reconcile} returns
 * effects, and the daemon's {@code EffectExecutor} class or the simulator executes them in order.
 *
 * <p>An effect that describes a desired state contains the complete state, and replaces the
 * previous effect of its type. Only one part of the director emits each such type.
 */
public sealed interface DirectorEffect {

  /**
   * An effect that the caller executes synchronously. Its result must be passed to the director as
   * a {@link DirectorInput} before the next call of {@code reconcile}.
   */
  sealed interface Immediate extends DirectorEffect {}

  // --- the plane and the kernel
  // -------------------------------------------------------------------

  /**
   * Starts loading the data plane. {@link DirectorInput.PlaneOpened} or {@link
   * DirectorInput.PlaneFailed} follows.
   */
  record OpenPlane() implements DirectorEffect {}

  /** Sets the settings of the data plane. They also apply to a data plane that is loaded later. */
  record ConfigurePlane(PlaneSpec spec) implements DirectorEffect {}

  /** Makes the data plane forward by this table, without the services that it does not support. */
  record ApplyTable(ServiceTable table) implements Immediate {}

  /** Reads the interfaces to which the data plane is attached. */
  record ReadPlacement() implements Immediate {}

  /** Reads the handshake counters of these services' servers; see {@link DataPlane#handshakes}. */
  record ReadHandshakes(Set<VirtualServer.Key> services) implements Immediate {}

  /** Reads the counters of these services. */
  record ReadCounters(Set<VirtualServer.Key> services) implements Immediate {}

  /**
   * Reads the counters of the services whose servers are drained, or are awaited by an operator.
   */
  record ReadServerCounters(Set<VirtualServer.Key> services) implements Immediate {}

  /**
   * Finds out which of these servers the data plane cannot use; see {@link
   * DataPlane#unusableServers}.
   */
  record FindUnusable(Map<VirtualServer.Key, List<ServiceTable.Real>> servers)
      implements Immediate {}

  /**
   * Reads this host's addresses from the kernel.
   *
   * @param virtual the addresses of the services
   * @param expected the service addresses that may appear at any moment
   */
  record ReadAddresses(Set<InetAddress> virtual, Set<InetAddress> expected) implements Immediate {}

  /**
   * Reads which of these addresses have had clients' packets since the previous effect of this
   * type. The watch of an address begins with the first effect that names it.
   *
   * @param absent the addresses that another director should serve, each with its interface, or
   *     with an empty string for any interface
   * @param own addresses that this director serves, on any interface
   * @param servedHere those of these addresses whose real server is this host, so that the other
   *     directors' frames do not count. Some clouds give all neighbors the same MAC address, so no
   *     sender is ignored for other addresses
   * @param directors the addresses of the other directors
   * @param natServers the servers that should no longer route their replies through this host
   */
  record ReadArrivals(
      Map<InetAddress, String> absent,
      Set<InetAddress> own,
      Set<InetAddress> servedHere,
      Set<InetAddress> directors,
      Set<InetAddress> natServers)
      implements Immediate {
    /** Ends all watches. */
    public static final ReadArrivals NONE =
        new ReadArrivals(Map.of(), Set.of(), Set.of(), Set.of(), Set.of());
  }

  /**
   * Keeps these VIPs on the loopback interface, hidden from ARP, because this host is also their
   * real server. They stay there when the daemon stops, because the other directors keep sending
   * packets here.
   */
  record KeepOnLoopback(Set<InetAddress> vips) implements DirectorEffect {}

  // --- checks
  // -------------------------------------------------------------------------------------

  /** Sets the complete list of health checks that should run. */
  record RunChecks(List<CheckTarget> targets) implements DirectorEffect {}

  /**
   * Runs an extra attempt of these checks at once, which does not change their state. {@link
   * DirectorInput.Probed} follows.
   */
  record ProbeChecks(Set<CheckId> checks) implements DirectorEffect {}

  /** Starts the next regular run of these checks at once, regardless of {@code delay_loop}. */
  record ExpediteChecks(Set<CheckId> checks) implements DirectorEffect {}

  /**
   * Tests whether servers with direct routing accept their VIP. {@link DirectorInput.VipsProbed}
   * follows.
   */
  record ProbeVips(List<VipProbe> probes) implements DirectorEffect {}

  /**
   * Sends the packets of path probes. {@link DirectorInput.PathsProbed} follows after {@link
   * #DURATION}.
   *
   * @param id the ID of the run, which is the same on both directors
   * @param asks whether this director has asked for the run
   */
  record ProbePaths(long id, boolean asks, List<Task> tasks) implements DirectorEffect {
    public static final Duration DURATION = Duration.ofMillis(400);

    /**
     * One probe.
     *
     * @param device the VIP's interface; empty for that of the default route, and null if unknown
     * @param addresses the neighbors to ask, if they are known, or the source of the SYNs
     * @param servers the servers that get the SYNs
     */
    public record Task(
        PathProbe probe,
        @Nullable String device,
        List<InetAddress> addresses,
        List<ServiceTable.Real> servers) {}
  }

  /** Runs all checks that are down again at once. */
  record RetryChecks() implements DirectorEffect {}

  /**
   * Runs all checks that are down again at once, because their results may be outdated. {@link
   * DirectorInput.Rechecked} follows.
   *
   * @param recheckId the ID that the input repeats; if it is 0, only {@code resumed} are run and no
   *     input follows
   * @param resumed the checks to run whatever their state, because they were suspended, have no
   *     result yet, or their server waits for them
   */
  record Recheck(long recheckId, Set<CheckId> resumed) implements DirectorEffect {}

  // --- VRRP and BFD
  // -------------------------------------------------------------------------------

  /**
   * Sets the holds: the reasons that keep VRRP instances from becoming MASTER, such as a service
   * that this director cannot forward.
   */
  record SetVrrpHolds(VrrpTakeoverHolds holds) implements DirectorEffect {}

  /**
   * Sets the VRRP instances that should run.
   *
   * @param planeNeeds how much each instance depends on the data plane, by instance name
   * @param mayResume whether instances that were MASTER under a killed daemon may continue as
   *     MASTER
   * @param standby the instances that start on standby if this effect creates them
   * @param revision the number that each {@link VrrpStatus} carries once this effect is applied
   */
  record ConfigureVrrp(
      Configuration configuration,
      Map<String, PlaneDependency> planeNeeds,
      boolean mayResume,
      Map<String, Instant> standby,
      long revision)
      implements DirectorEffect {}

  /**
   * Makes VRRP instances hand their VIPs over or take them back, each together with its sync group.
   *
   * @param revision the number that each {@link VrrpStatus} carries once this effect is applied
   */
  record MoveInstances(Move move, List<String> instances, long revision) implements DirectorEffect {
    /**
     * The kind of move, which selects a method of the VRRP driver. {@code LEAVE} hands the VIPs
     * over and puts the instance on standby, in which it does not preempt. {@code STEP_DOWN} hands
     * them over without a standby, and {@code COME_BACK} ends a standby.
     */
    public enum Move {
      LEAVE,
      STEP_DOWN,
      COME_BACK
    }
  }

  /**
   * Makes VRRP send gratuitous ARP or neighbor advertisements.
   *
   * @param instances the instances that send one packet for each of their addresses
   * @param gateways single addresses, which are sent without the others of their instance
   */
  record SendGratuitousArp(List<String> instances, List<InetAddress> gateways)
      implements DirectorEffect {}

  /** Sets the complete list of BFD sessions that should run. */
  record RunBfd(BfdDesiredState sessions) implements DirectorEffect {}

  /**
   * Reports for each instance whose state is known whether it is MASTER. {@code lvs_sync_daemon}
   * takes its role from one of the instances.
   */
  record PublishVrrpRoles(Map<String, Boolean> masters) implements DirectorEffect {}

  /** Sets whether this director allocates addresses to Kubernetes Services. */
  record AllocateAddresses(boolean allocates) implements DirectorEffect {}

  // --- other directors
  // ----------------------------------------------------------------------------

  /**
   * Starts, reconfigures or stops {@code connection_sync}. The result is {@link
   * DirectorInput.Peers}.
   *
   * @param settings the settings, or null to stop connection sync
   */
  record ConfigureSync(@Nullable ConnectionSync settings) implements Immediate {}

  /** Sets which connections are sent to the peers. */
  record SetSyncScope(SyncScope scope) implements DirectorEffect {}

  /** Publishes this director's summary of its state to the peers. */
  record PublishSummary(DirectorSummary summary) implements DirectorEffect {}

  /**
   * Sets whether the data plane drops TCP segments of unknown connections instead of resetting
   * them.
   */
  record HoldResets(TcpResetSuppression hold) implements DirectorEffect {}

  /**
   * Gives the kernel the addresses that the routing daemon (BIRD or FRR) should announce, each with
   * the route class that says how strongly routers should prefer it. The addresses have a limited
   * lifetime in the kernel, which the daemon keeps renewing.
   *
   * @param settings the {@code announce} block, or null to withdraw all routes
   */
  record AnnounceRoutes(@Nullable Announce settings, Map<InetAddress, RouteClass> classes)
      implements Immediate {}

  /**
   * Calls the API of the cloud provider that moves a floating address between hosts. {@link
   * DirectorInput.ProviderResponded} follows.
   */
  record CallProvider(long callId, FloatingAddress settings, FloatingIpOperation call)
      implements DirectorEffect {}

  // --- files and people
  // ---------------------------------------------------------------------------

  /** Stores this director's drain for the next daemon. */
  record StoreDrain(DirectorDrainState drain) implements DirectorEffect {}

  /**
   * Deletes the request that {@code drain director --until-restart} may have left for the next
   * daemon. The command writes that file, so the running daemon does not know whether it exists.
   */
  record DeleteRestartDrain() implements DirectorEffect {}

  /**
   * Stores the revision of the configuration files, which says which runs of {@code apply --all}
   * they include, and the peers' revisions that this director has missed.
   */
  record StoreRevisions(KnownRevisions known) implements DirectorEffect {}

  /** Stores the ID of the server that has the clients, for each service with a primary. */
  record StorePrimaries(Map<String, String> serverByService) implements DirectorEffect {}

  /** Stores the known commands that drain or undrain sites. */
  record StoreSiteCommands(SiteDrainCommands commands) implements DirectorEffect {}

  /** Writes the site's {@code health_file}. */
  record WriteHealthFile(List<SiteReport.Address> addresses) implements DirectorEffect {}

  /**
   * Stores the runtime overrides, the known shared changes, and the commands that apply to all
   * ports of a server's address.
   */
  record StoreOverrides(
      RuntimeOverrides overrides, List<SharedChange> shared, List<AddressOrder> orders)
      implements DirectorEffect {
    /** The stored state when there are no overrides. */
    public static final StoreOverrides NONE =
        new StoreOverrides(RuntimeOverrides.NONE, List.of(), List.of());
  }

  /**
   * Reports that a change command has been applied here, and which items it sets. This effect is
   * only for observers, and the daemon ignores it. The response to the command may still wait for
   * the peers.
   */
  record ChangeAccepted(
      long commandId, ServiceChanges request, Map<SharedChange.Item, @Nullable String> values)
      implements DirectorEffect {}

  /** Sends the response to a {@link DirectorInput.ChangeRequested}. */
  record RespondToChange(long commandId, ServiceChangesAnswer response) implements DirectorEffect {}

  /** Sends the response to a {@link DirectorInput.CommandReceived}. */
  record RespondToCommand(long commandId, HandoverCommand.Outcome outcome)
      implements DirectorEffect {}

  /** Appends an event to the journal. */
  record Event(JournalEvent event) implements DirectorEffect {}

  /** Writes a line to the log, without a journal event. */
  record Log(String text) implements DirectorEffect {}
}
