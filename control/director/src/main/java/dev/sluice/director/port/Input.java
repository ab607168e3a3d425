package dev.sluice.director.port;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.router.RouterView;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.Revision;
import dev.sluice.check.CheckResult;
import dev.sluice.check.ProbeReport;
import dev.sluice.config.ServiceBlock;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.HostAddresses;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.discovery.kubernetes.ServiceIdentity;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.ServerUse;
import dev.sluice.sync.SiteOrders;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpStatus;
import java.net.InetAddress;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** A fact for a director. Drivers send whole states, so a newer one may replace one in a queue. */
public sealed interface Input {

  // --- sources of services
  // ------------------------------------------------------------------------

  /**
   * What the daemon before has stored; comes before the first {@link Configured}.
   *
   * @param drainedSince of {@code drain director}; null: there was none
   * @param switchovers the instances that VRRP is told to start as standing back
   * @param returning after {@code drain director --until-restart}, the instances that it handed
   *     over; null: there was no such order
   */
  record Restored(
      @Nullable Instant drainedSince,
      SiteOrders siteOrders,
      Map<String, Instant> switchovers,
      @Nullable Set<String> returning)
      implements Input {
    /** Of orders that last until an operator ends them. */
    public Restored(
        @Nullable Instant drainedSince, SiteOrders siteOrders, Map<String, Instant> switchovers) {
      this(drainedSince, siteOrders, switchovers, null);
    }
  }

  /**
   * A start or a reload.
   *
   * @param plan the services of this configuration
   * @param discovered as in {@link Discovered}
   */
  record Configured(
      Configuration configuration,
      ServicePlan plan,
      Map<VirtualServer.Key, VirtualServer> discovered,
      Environment environment)
      implements Input {}

  /** The services that get servers from DNS or files, with the servers that are known now. */
  record Discovered(Map<VirtualServer.Key, VirtualServer> services) implements OfChanges {}

  /**
   * All services of the Kubernetes cluster; at a reload they come just before {@link Configured}.
   *
   * @param devices of the addresses that do not go on the interface of the carrying instance
   * @param down those of these devices that are down or missing
   */
  record Kubernetes(
      List<VirtualServer> services,
      Origin origin,
      Map<InetAddress, String> devices,
      Set<String> down,
      Map<VirtualServer.Key, ServiceIdentity> owners)
      implements Input {
    /** On one interface, and of Services that are never replaced. */
    public Kubernetes(List<VirtualServer> services, Origin origin) {
      this(services, origin, Map.of(), Set.of(), Map.of());
    }

    /** Without a cluster. */
    public static final Kubernetes NONE = new Kubernetes(List.of(), Origin.NOWHERE);

    /** Where they are known from. */
    public enum Origin {
      NOWHERE,
      DISK,
      /** The API server has told this daemon, and does not answer now. */
      MEMORY,
      API_SERVER
    }
  }

  /** About the runtime overrides and the generation. */
  sealed interface OfChanges extends Input {}

  /** What the daemon before has stored; comes before {@link Configured}. */
  record ChangesRestored(Effect.StoreOverrides stored) implements OfChanges {}

  /**
   * An order to change services; {@link Effect.ChangeAnswered} has the same number.
   *
   * @param blocks those of the request, by their text
   * @param ipvs whether the kernel's IPVS forwards, or will once it is loaded
   */
  record ChangeOrdered(
      long number, ServiceChanges request, Map<String, ServiceBlock> blocks, boolean ipvs)
      implements OfChanges {
    /**
     * Parses the blocks of a request; on the client's thread, so that the director does not wait.
     *
     * @param ipvs whether the kernel's IPVS forwards: a block with what that cannot do is refused
     */
    public static ChangeOrdered parse(long number, ServiceChanges request, BooleanSupplier ipvs) {
      boolean isIpvs = ipvs.getAsBoolean();
      Map<String, ServiceBlock> blocks = new HashMap<>();
      request.changes().stream()
          .map(ServiceChange::block)
          .filter(Objects::nonNull)
          .forEach(text -> blocks.computeIfAbsent(text, _ -> parse(text, isIpvs)));
      return new ChangeOrdered(number, request, blocks, isIpvs);
    }

    /**
     * The service of one of its blocks.
     *
     * @throws IllegalArgumentException that is refused
     */
    public VirtualServer service(String text) {
      return switch (Objects.requireNonNull(blocks.get(text))) {
        case ServiceBlock.Accepted accepted -> accepted.service();
        case ServiceBlock.Refused(String reason) -> throw new IllegalArgumentException(reason);
      };
    }

    private static ServiceBlock parse(String text, boolean ipvs) {
      ServiceBlock block = ServiceBlock.parse("the added block", text);
      return ipvs && block instanceof ServiceBlock.Accepted(var _, String reason) && reason != null
          ? new ServiceBlock.Refused(reason)
          : block;
    }
  }

  /** A file begins the next generation, with these changes in words; {@link Configured} follows. */
  record FileAccepted(String name, int diagnostics, String changes) implements OfChanges {}

  /** A reload has read the whole file and is no trial: what the file lacks is gone for good. */
  record FileComplete() implements OfChanges {}

  /** About the revision of the configuration files. */
  sealed interface OfRevision extends Input {}

  /** What the daemon before has stored; comes before {@link FilesInstalled}. */
  record RevisionsRestored(KnownRevisions stored) implements OfRevision {}

  /**
   * The daemon's own files are loaded, by a start or a reload. A trial does not count.
   *
   * @param self null: they have no {@code cluster} block
   */
  record FilesInstalled(Revision.Text text, @Nullable Member self, List<Member> members)
      implements OfRevision {}

  /** The installed files are those of this rollout. */
  record RolledOut(Revision rollout) implements OfRevision {}

  /** All services that ipvsadm has made. */
  record ManualServices(List<ServiceTable.Service> services) implements Input {}

  // --- the plane and the kernel
  // -------------------------------------------------------------------

  /**
   * There is a plane from now on.
   *
   * @param behindFirewall see {@link Plane#behindFirewall}
   */
  record PlaneOpened(boolean behindFirewall) implements Input {}

  /**
   * The plane could not be loaded.
   *
   * @param predecessorForwards that of a killed daemon is still in the kernel
   */
  record PlaneFailed(Diagnosis reason, boolean predecessorForwards) implements Input {
    /** Without a known remedy. */
    public PlaneFailed(String reason, boolean predecessorForwards) {
      this(Diagnosis.of(reason), predecessorForwards);
    }
  }

  /** A question to the kernel, or the plane's housekeeping, has failed. */
  record KernelFault(String text) implements Input {}

  /**
   * The result of {@link Effect.ApplyTable}.
   *
   * @param unsupported services that were taken out of the table first
   * @param result null: the kernel refused, and the plane runs by the table before
   * @param refusal why; its fact is empty if it did not
   */
  record TableApplied(
      List<Plane.Unsupported> unsupported, Plane.@Nullable ApplyResult result, Diagnosis refusal)
      implements Input {
    /** Without a known remedy. */
    public TableApplied(
        List<Plane.Unsupported> unsupported, Plane.@Nullable ApplyResult result, String refusal) {
      this(unsupported, result, Diagnosis.of(refusal));
    }
  }

  /** The result of {@link Effect.ReadPlacement}. */
  record Placement(Plane.Status status) implements Input {}

  /** The result of {@link Effect.ReadHandshakes}. */
  record Handshakes(Map<VirtualServer.Key, List<Plane.Handshakes>> services) implements Input {}

  /** The result of {@link Effect.ReadCounters}. */
  record Counters(List<Plane.ServiceCounters> services, List<Plane.LocalPorts> localPorts)
      implements Input {
    /** Without full NAT. */
    public Counters(List<Plane.ServiceCounters> services) {
      this(services, List.of());
    }
  }

  /** The result of {@link Effect.ReadServerCounters}. */
  record ServerCounters(List<Plane.ServiceCounters> services) implements Input {}

  /**
   * The result of {@link Effect.FindUnusable}: servers with the reason; services with none lack.
   */
  record Unusable(Map<VirtualServer.Key, Map<RealKey, Diagnosis>> servers) implements Input {}

  /** The result of {@link Effect.ReadAddresses}. */
  record LocalAddresses(HostAddresses addresses) implements Input {}

  /** All services for which this machine lacks something. */
  record Obstacles(Map<VirtualServer.Key, MachineFault> services) implements Input {}

  /** A few handshakes in a row have failed at a server of a service with {@code redispatch}. */
  record HandshakesFailed(VirtualServer.Key service, RealKey server) implements Input {}

  /** An ICMP error, which the server's checks may miss, has refused a client's datagram. */
  record DatagramRefused(VirtualServer.Key service, RealKey server) implements Input {}

  /** The plane has moved so many more connections away from a server. */
  record Redispatched(VirtualServer.Key service, RealKey server, long connections)
      implements Input {}

  /** Links, addresses or routes have changed. */
  record NetworkChanged() implements Input {}

  /** All servers that send the packets of their service back here. */
  record Looping(Map<VirtualServer.Key, Set<RealKey>> servers) implements Input {}

  // --- protocols
  // ----------------------------------------------------------------------------------

  /** A check's state has changed, or a check has begun. */
  record Checked(CheckResult result) implements Input {}

  /** News of a check after {@link Effect.ProbeChecks}. */
  record Probed(ProbeReport report) implements Input {}

  /** The {@link Effect.Recheck} with this number is over; comes after its results. */
  record Rechecked(long number) implements Input {}

  /**
   * The state of a BFD session. VRRP hears of it directly.
   *
   * @param up null: it cannot run, and says nothing about any server
   */
  record BfdSession(String name, @Nullable Boolean up, String evidence) implements Input {}

  /** All VRRP instances. */
  record Vrrp(VrrpStatus status) implements Input {}

  /**
   * All peers of {@code connection_sync}, as they are at the moment of this input.
   *
   * @param unnamed directors that take our connections and have no peer line
   */
  record Peers(List<SyncSnapshot.Peer> peers, List<InetAddress> unnamed) implements Input {}

  /** The result of {@link Effect.AnnounceRoutes}, or of a renewal: what the kernel refuses. */
  record RoutesAnnounced(Map<InetAddress, String> refusals) implements Input {}

  /** What the routing daemon has said. */
  record RoutingDaemon(RouterView view) implements Input {}

  /** The end of the {@link Effect.CallProvider} with this number. */
  record ProviderAnswered(long number, ProviderAnswer answer) implements Input {}

  // --- the operator
  // -------------------------------------------------------------------------------

  /** This daemon's version, and the worst of its {@code count} problems, for the peers. */
  record OwnProblems(String version, List<ProblemGroup> worst, int count) implements Input {}

  /** The scripts, certificates and lists that the configuration names, as the disk has them. */
  record OwnFiles(List<File> files) implements Input {
    /**
     * One of them.
     *
     * @param id a keyed digest of its name
     * @param digest the same of its contents, or {@code PeerReport.MISSING_FILE}
     * @param individual whether it is a credential, of which each director may well have its own
     */
    public record File(String name, long id, long digest, boolean individual) {}
  }

  /** Asks the peers for their settings, by a number that no other director uses; 0 ends that. */
  record CompareServices(long question) implements Input {}

  /** An order; {@link Effect.Answer} has the same number. */
  record Ordered(long number, Order order) implements Input {}

  /**
   * The daemon is to stop; {@link Stopping} follows when the view permits it. It comes only once.
   *
   * @param mayHandOver false: only floating addresses are waited for
   */
  record StopRequested(boolean mayHandOver) implements Input {}

  /** An operator waits for these servers; repeated every few seconds as long as that lasts. */
  record Watched(List<ServerUse.ServerId> servers) implements Input {}

  /** The daemon begins to stop: VRRP and the announcements end without the director's word. */
  record Stopping() implements Input {}

  /** After {@link Stopping}: the virtual addresses have left this machine. */
  record AddressesReleased() implements Input {}

  /** The checks have ended, and the services end now. */
  record Stopped() implements Input {}
}
