package dev.sluice.director.port;

import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.check.CheckResult;
import dev.sluice.check.ProbeReport;
import dev.sluice.config.ParsedServiceBlock;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.discovery.kubernetes.KubernetesServiceIdentity;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.symptom.DeadTunnel;
import dev.sluice.lvs.symptom.PathProbe;
import dev.sluice.lvs.symptom.ServerWithoutVip;
import dev.sluice.sync.DrainedServerUsage;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A fact that the daemon or the simulator passes to {@code Director.on}: a configuration, a
 * driver's state, the result of a {@link DirectorEffect}, or an operator's command. Inputs are the
 * director's only source of information.
 *
 * <p>Drivers send their complete state instead of changes, so a newer input from a driver may
 * replace an older one that is still queued.
 */
public sealed interface DirectorInput {

  // --- sources of services
  // ------------------------------------------------------------------------

  /**
   * The drains and switchovers that the previous daemon stored. This input comes before the first
   * {@link Configured}.
   *
   * @param siteOrders the known commands that drain or undrain sites
   */
  record Restored(DirectorDrainState drain, SiteDrainCommands siteOrders)
      implements DirectorInput {}

  /**
   * The contents of the last {@link DirectorEffect.StorePrimaries}. It comes before the first
   * {@link Configured}.
   */
  record PrimariesRestored(Map<String, String> serverByService) implements DirectorInput {}

  /** The last {@link Configured} has restored an earlier configuration. */
  record RolledBack() implements DirectorInput {}

  /**
   * A new configuration, at a start or a reload.
   *
   * @param plan the services of this configuration
   * @param discovered the services with discovered servers, as in {@link Discovered}
   */
  record Configured(
      Configuration configuration,
      ServicePlan plan,
      Map<VirtualServer.Key, VirtualServer> discovered,
      DirectorEnvironment environment)
      implements DirectorInput {}

  /**
   * The services that get their servers from DNS or files, with the servers that are currently
   * known.
   */
  record Discovered(Map<VirtualServer.Key, VirtualServer> services) implements ChangeInput {}

  /**
   * All services of the Kubernetes cluster. At a reload, this input comes just before {@link
   * Configured}.
   *
   * @param devices the interface of each address that does not go on the interface of the VRRP
   *     instance that carries the Services
   * @param down those of these interfaces that are down or missing
   * @param owners the Kubernetes Service behind each service
   */
  record Kubernetes(
      List<VirtualServer> services,
      Origin origin,
      Map<InetAddress, String> devices,
      Set<String> down,
      Map<VirtualServer.Key, KubernetesServiceIdentity> owners)
      implements DirectorInput {
    /** Creates the input for Services that all use one interface, and are never replaced. */
    public Kubernetes(List<VirtualServer> services, Origin origin) {
      this(services, origin, Map.of(), Set.of(), Map.of());
    }

    /** The input when no cluster is configured. */
    public static final Kubernetes NONE = new Kubernetes(List.of(), Origin.NOWHERE);

    /**
     * The source of the list of services: none yet, the state stored on disk, an earlier response
     * of the API server, or the connected API server.
     */
    public enum Origin {
      NOWHERE,
      DISK,
      /** This daemon received the services from the API server, which is currently unreachable. */
      MEMORY,
      API_SERVER
    }
  }

  /**
   * An input that affects the runtime overrides (changes made by commands, such as drains and
   * weights), or the generation, which counts the accepted configurations and overrides.
   */
  sealed interface ChangeInput extends DirectorInput {}

  /** The overrides that the previous daemon stored. This input comes before {@link Configured}. */
  record ChangesRestored(DirectorEffect.StoreOverrides stored) implements ChangeInput {}

  /**
   * A command to change services at runtime. {@link DirectorEffect.RespondToChange} responds with
   * the same ID.
   *
   * @param blocks the parsed {@code virtual_server} blocks of the request, by their text
   * @param ipvs whether the data plane is the kernel's IPVS, or will be once it is loaded
   */
  record ChangeRequested(
      long commandId,
      ServiceChanges request,
      Map<String, ParsedServiceBlock> blocks,
      boolean ipvs,
      boolean byIpvsadm)
      implements ChangeInput {
    /** Returns the command for a weight that ipvsadm sets, which the peers do not get. */
    public static ChangeRequested ofIpvsadm(long commandId, ServiceChange weight) {
      var request = new ServiceChanges(List.of(weight), false, null, "ipvsadm", true);
      return new ChangeRequested(commandId, request, Map.of(), false, true);
    }

    /**
     * Parses the configuration blocks in a request. This runs on the API client's thread, so that
     * parsing does not delay the director.
     *
     * @param ipvs whether the data plane is IPVS; if so, a block that needs a feature which IPVS
     *     lacks is refused
     */
    public static ChangeRequested parse(
        long commandId, ServiceChanges request, BooleanSupplier ipvs) {
      boolean isIpvs = ipvs.getAsBoolean();
      Map<String, ParsedServiceBlock> blocks = new HashMap<>();
      ParsedServiceBlock last = null;
      for (ServiceChange change : request.changes()) {
        String text = change.block();
        if (text != null && !blocks.containsKey(text)) {
          // One mistake refuses the whole command, and mistakes are slow to explain.
          last = last instanceof ParsedServiceBlock.Refused ? last : parse(text, isIpvs);
          blocks.put(text, last);
        }
      }
      return new ChangeRequested(commandId, request, blocks, isIpvs, false);
    }

    /**
     * Returns the service that one of the request's blocks defines.
     *
     * @throws IllegalArgumentException if the block was refused
     */
    public VirtualServer service(String text) {
      return switch (Objects.requireNonNull(blocks.get(text))) {
        case ParsedServiceBlock.Accepted accepted -> accepted.service();
        case ParsedServiceBlock.Refused(String reason) ->
            throw new IllegalArgumentException(reason);
      };
    }

    private static ParsedServiceBlock parse(String text, boolean ipvs) {
      ParsedServiceBlock block = ParsedServiceBlock.parse("the added block", text);
      return ipvs
              && block instanceof ParsedServiceBlock.Accepted(var _, String reason)
              && reason != null
          ? new ParsedServiceBlock.Refused(reason)
          : block;
    }
  }

  /**
   * A configuration file was accepted, and starts the next generation. {@link Configured} follows.
   *
   * @param changes a short summary of the differences from the previous configuration
   */
  record FileAccepted(String name, int diagnostics, String changes) implements ChangeInput {}

  /**
   * A reload has read the complete file, and is not a trial, which could still be rolled back.
   * Services and servers that the file lacks are therefore gone permanently.
   */
  record FileComplete() implements ChangeInput {}

  /**
   * An input that affects the revision of the configuration files. A revision says which
   * <em>rollouts</em>, or runs of {@code apply --all}, the files include.
   */
  sealed interface RevisionInput extends DirectorInput {}

  /**
   * The revisions that the previous daemon stored. This input comes before {@link FilesInstalled}.
   */
  record RevisionsRestored(KnownRevisions stored) implements RevisionInput {}

  /**
   * A start or a reload has loaded the daemon's own configuration files. A trial, which only tests
   * another file, does not cause this input.
   *
   * @param self this director's entry in the {@code cluster} block, or null if there is no such
   *     block
   */
  record FilesInstalled(Revision.Text text, @Nullable Member self, List<Member> members)
      implements RevisionInput {}

  /** The installed files belong to this rollout. */
  record RolledOut(Revision rollout) implements RevisionInput {}

  /** All services that were created with ipvsadm. */
  record ManualServices(List<ServiceTable.Service> services) implements DirectorInput {}

  // --- the plane and the kernel
  // -------------------------------------------------------------------

  /**
   * The data plane has been loaded.
   *
   * @param behindFirewall see {@link DataPlane#isBehindFirewall}
   * @param adoptedServers see {@link DataPlane#adoptedServers}
   */
  record PlaneOpened(
      boolean behindFirewall, Map<VirtualServer.Key, Map<RealKey, Boolean>> adoptedServers)
      implements DirectorInput {
    /** Creates the input for a data plane that was not adopted from another daemon. */
    public PlaneOpened(boolean behindFirewall) {
      this(behindFirewall, Map.of());
    }
  }

  /**
   * The data plane could not be loaded.
   *
   * @param predecessorForwards whether the data plane of a killed daemon is still in the kernel
   */
  record PlaneFailed(Diagnosis reason, boolean predecessorForwards) implements DirectorInput {
    /** Creates the input for a failure without a known remedy. */
    public PlaneFailed(String reason, boolean predecessorForwards) {
      this(Diagnosis.of(reason), predecessorForwards);
    }
  }

  /** A query to the kernel, or the data plane's housekeeping, has failed. */
  record KernelFault(String text) implements DirectorInput {}

  /**
   * The result of {@link DirectorEffect.ApplyTable}.
   *
   * @param unsupported the services that were removed from the table beforehand, because the data
   *     plane does not support them
   * @param result what has changed, or null if the kernel rejected the table and the previous table
   *     stays active
   * @param refusal why the kernel rejected the table; its fact is empty if the table was accepted
   */
  record TableApplied(
      List<DataPlane.Unsupported> unsupported,
      DataPlane.@Nullable ApplyResult result,
      Diagnosis refusal)
      implements DirectorInput {
    /** Creates the input for a rejection without a known remedy. */
    public TableApplied(
        List<DataPlane.Unsupported> unsupported,
        DataPlane.@Nullable ApplyResult result,
        String refusal) {
      this(unsupported, result, Diagnosis.of(refusal));
    }
  }

  /** The result of {@link DirectorEffect.ReadPlacement}. */
  record Placement(DataPlane.Status status) implements DirectorInput {}

  /** The result of {@link DirectorEffect.ReadHandshakes}. */
  record Handshakes(Map<VirtualServer.Key, List<DataPlane.Handshakes>> services)
      implements DirectorInput {}

  /** The result of {@link DirectorEffect.ReadCounters}. */
  record Counters(List<DataPlane.ServiceCounters> services, List<DataPlane.LocalPorts> localPorts)
      implements DirectorInput {
    /** Creates the input for a data plane without full NAT. */
    public Counters(List<DataPlane.ServiceCounters> services) {
      this(services, List.of());
    }
  }

  /** The result of {@link DirectorEffect.ReadServerCounters}. */
  record ServerCounters(List<DataPlane.ServiceCounters> services) implements DirectorInput {}

  /**
   * The result of {@link DirectorEffect.FindUnusable}: the unusable servers, each with the reason.
   * Services without such servers are omitted.
   */
  record Unusable(Map<VirtualServer.Key, Map<RealKey, Diagnosis>> servers)
      implements DirectorInput {}

  /**
   * The result of {@link DirectorEffect.ReadArrivals}.
   *
   * @param senders the addresses that have had packets, each with the source MAC address of one,
   *     which is empty if XDP has forwarded the packets of a master. The NAT servers that have
   *     routed packets through this host are listed too, with an empty string
   * @param unknown the addresses that may have had packets, each with the reason for the doubt
   */
  record Arrivals(Map<InetAddress, String> senders, Map<InetAddress, String> unknown)
      implements DirectorInput {}

  /** The result of {@link DirectorEffect.ReadAddresses}. */
  record LocalAddresses(HostAddresses addresses) implements DirectorInput {}

  /**
   * All services that a fault of this host affects, such as disabled IP forwarding or a dead
   * gateway.
   */
  record HostFaults(Map<VirtualServer.Key, HostFault> services) implements DirectorInput {}

  /**
   * Several consecutive handshakes have failed at a server of a service with {@code redispatch}.
   */
  record HandshakesFailed(VirtualServer.Key service, RealKey server) implements DirectorInput {}

  /**
   * A client's datagram to this server was refused with an ICMP error, which the server's checks
   * may not notice.
   */
  record DatagramRefused(VirtualServer.Key service, RealKey server) implements DirectorInput {}

  /** The data plane has moved this many further connections away from a server. */
  record Redispatched(VirtualServer.Key service, RealKey server, long connections)
      implements DirectorInput {}

  /** Links, addresses or routes have changed. */
  record NetworkChanged() implements DirectorInput {}

  /** Both the clients and a probe of the VIP fail at these servers. */
  record VipNotAccepted(List<ServerWithoutVip> servers) implements DirectorInput {}

  /** All servers that send their service's packets back to this director. */
  record LoopingServers(Map<VirtualServer.Key, Set<RealKey>> servers) implements DirectorInput {}

  // --- protocols
  // ----------------------------------------------------------------------------------

  /** A health check has changed its state, or has started. */
  record Checked(CheckResult result) implements DirectorInput {}

  /**
   * All checks that cannot run in this daemon, and whose results are therefore overdue.
   *
   * @param pools the pools that have such a check of a server
   * @param programs the names of the tracked programs that have such a check
   */
  record ChecksNotRunning(Set<VirtualServer.Key> pools, Set<String> programs)
      implements DirectorInput {
    /** The input while all checks run. */
    public static final ChecksNotRunning NONE = new ChecksNotRunning(Set.of(), Set.of());
  }

  /** The results of {@link DirectorEffect.ProbeVips}, in the order of its probes. */
  record VipsProbed(List<VipProbe.Result> results) implements DirectorInput {}

  /** All tunnels to healthy servers of other sites that keep failing their probes. */
  record TunnelsProbed(List<DeadTunnel> dead) implements DirectorInput {}

  /** The results of the {@link DirectorEffect.ProbePaths} with this ID, one for each probe. */
  record PathsProbed(long id, List<PathProbe.Result> results) implements DirectorInput {}

  /**
   * The services that have had new clients in the last second. This input comes once a second.
   *
   * @param served those with a client that was served, or whose outcome cannot be seen
   * @param unserved the others
   */
  record Clients(Set<VirtualServer.Key> served, Set<VirtualServer.Key> unserved)
      implements DirectorInput {}

  /** An update from a check that {@link DirectorEffect.ProbeChecks} triggered. */
  record Probed(ProbeReport report) implements DirectorInput {}

  /**
   * The {@link DirectorEffect.Recheck} with this ID has finished. This input comes after the
   * results of its checks.
   */
  record Rechecked(long recheckId) implements DirectorInput {}

  /**
   * The state of a BFD session. VRRP receives that state directly from BFD.
   *
   * @param up whether the session is up, or null if it cannot run and therefore says nothing about
   *     any server
   */
  record BfdSession(String name, @Nullable Boolean up, String evidence) implements DirectorInput {}

  /** Whether {@code lvs_sync_daemon} is sending this director's connections, without a fault. */
  record SyncDaemonSends(boolean sending) implements DirectorInput {}

  /** The states of all VRRP instances. */
  record Vrrp(VrrpStatus status) implements DirectorInput {}

  /**
   * The current state of all peers of {@code connection_sync}.
   *
   * @param unlisted the directors that receive our connections but have no peer line here
   */
  record Peers(List<SyncSnapshot.Peer> peers, List<InetAddress> unlisted)
      implements DirectorInput {}

  /**
   * The result of {@link DirectorEffect.AnnounceRoutes}, or of renewing the lifetimes of the
   * announced addresses: the addresses that the kernel refused, each with the reason.
   */
  record RoutesAnnounced(Map<InetAddress, String> refusals) implements DirectorInput {}

  /** The state that the routing daemon (BIRD or FRR) has reported. */
  record RoutingDaemon(RoutingDaemonSnapshot view) implements DirectorInput {}

  /** The result of the {@link DirectorEffect.CallProvider} with this ID. */
  record ProviderResponded(long callId, FloatingIpResponse response) implements DirectorInput {}

  // --- the operator
  // -------------------------------------------------------------------------------

  /**
   * This daemon's version and the most severe of its {@code count} problems, to be published to the
   * peers.
   */
  record LocalProblems(String version, List<ProblemGroup> worst, int count)
      implements DirectorInput {}

  /**
   * The scripts, certificates and lists that the configuration refers to, as they currently are on
   * disk.
   */
  record LocalFiles(List<File> files) implements DirectorInput {
    /**
     * One referenced file.
     *
     * @param id a keyed digest of its name
     * @param digest a keyed digest of its contents, or {@code PeerReport.MISSING_FILE}
     * @param individual whether it is a credential, which may legitimately differ between directors
     */
    public record File(String name, long id, long digest, boolean individual) {}
  }

  /**
   * Starts a request for the peers' service settings, in order to compare them with ours. The ID
   * must be one that no other director uses; 0 ends the request.
   */
  record CompareServices(long requestId) implements DirectorInput {}

  /**
   * An operator's command to move VIPs. {@link DirectorEffect.RespondToCommand} responds with the
   * same ID.
   */
  record CommandReceived(long commandId, HandoverCommand command) implements DirectorInput {}

  /**
   * The daemon has been asked to stop. This input comes only once, and {@link Stopping} follows
   * when {@code DirectorView.mayStop} permits it.
   *
   * @param mayHandOver whether to hand the VIPs over to a peer first; if false, the stop waits only
   *     for floating addresses
   */
  record StopRequested(boolean mayHandOver) implements DirectorInput {}

  /**
   * An operator waits until these servers are drained or back in service. The input is repeated
   * every few seconds for as long as the wait lasts.
   */
  record ServersAwaited(List<DrainedServerUsage.ServerId> servers) implements DirectorInput {}

  /**
   * The daemon begins to stop. It ends VRRP and the route announcements itself, without effects
   * from the director.
   */
  record Stopping() implements DirectorInput {}

  /** The VIPs have been removed from this host, after {@link Stopping}. */
  record AddressesReleased() implements DirectorInput {}

  /** The last input of a stop: the checks have ended, and the services end now. */
  record Stopped() implements DirectorInput {}
}
