package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsDaemon.Role;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.plane.PlaneSelector;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.plane.ipvs.KernelSyncDaemon;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.ipvs.ConnectionChangePoller;
import dev.sluice.sync.ipvs.IpvsSyncDaemon;
import dev.sluice.sync.ipvs.IpvsSyncDaemon.Kind;
import dev.sluice.sync.ipvs.LocalServiceSupplier;
import dev.sluice.sync.ipvs.SyncSettings;
import dev.sluice.vrrp.VrrpEvent;
import java.net.Inet6Address;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Starts and stops the sync daemons, which copy connections between directors in the sync protocol
 * of IPVS. There is at most one master daemon, which sends, and one backup daemon, which receives.
 *
 * <p>A sync daemon is requested by {@code ipvsadm --start-daemon} or by the keyword {@code
 * lvs_sync_daemon}. As in keepalived, the keyword can name a VRRP instance: the director then sends
 * while that instance is MASTER, and receives otherwise. Without an instance, both daemons run.
 *
 * <p>With the eBPF plane, {@link IpvsSyncDaemon} implements the protocol in this process. When the
 * kernel's IPVS forwards, {@link KernelSyncController} runs the kernel's own sync threads instead.
 * All methods run on the core thread.
 */
public final class SyncDaemonManager {
  private static final System.Logger LOG = System.getLogger(SyncDaemonManager.class.getName());

  private final DirectorLoop director;
  private final ConnectionTableAccess connections;
  private final IpvsSyncDaemon userSpaceDaemons;
  private final Map<Role, IpvsDaemon> manualDaemons = new EnumMap<>(Role.class);

  private final KernelSyncController kernelSync = new KernelSyncController();
  private final PlaneSelector selector;
  private final SyncPeerFilter peerFilter = new SyncPeerFilter();

  /**
   * Whether each VRRP instance is MASTER. An instance that has not reported its state yet is
   * missing.
   */
  private Map<String, Boolean> isMasterByInstance = Map.of();

  private boolean hasConfiguration;
  private boolean hasServices;
  private boolean sending;

  private volatile Timeouts timeouts = Timeouts.IPVS_DEFAULTS;

  /** The sync daemon that the configuration requests, or null if there is none. */
  private @Nullable IpvsSyncDaemonPlan plan;

  /**
   * Creates the manager without starting a sync daemon.
   *
   * @param table supplies the plane's service table, on any thread
   */
  public SyncDaemonManager(
      DirectorLoop director,
      Supplier<ServiceTable> table,
      ConnectionTableAccess connections,
      PlaneSelector selector) {
    this.director = director;
    this.connections = connections;
    this.selector = selector;

    this.userSpaceDaemons =
        new IpvsSyncDaemon(
            connections,
            new ConnectionChangePoller(connections),
            new LocalServiceSupplier() {
              @Override
              public ServiceTable table() {
                return table.get();
              }

              @Override
              public Timeouts timeouts() {
                return timeouts;
              }
            },
            peerFilter,
            trouble -> LOG.log(System.Logger.Level.WARNING, "lvs_sync_daemon: {0}", trouble));
  }

  /** Sets the plane's default timeouts, which apply to services without timeouts of their own. */
  void timeouts(Timeouts next) {
    timeouts = next;
  }

  // --- Sync daemons that the configuration requests ---

  /**
   * Starts, restarts or stops the configured sync daemon. A daemon whose settings are unchanged
   * keeps running.
   */
  public void apply(Configuration configuration) {
    peerFilter.apply(configuration);
    IpvsSyncDaemonPlan before = plan;
    IpvsSyncDaemonPlan next = IpvsSyncDaemonPlan.of(configuration);
    plan = next;
    if (!hasConfiguration && next != null && selector.isKindChanging() && !selector.isIpvs()) {
      kernelSync.stopLeftBehind(next.settings());
    }
    hasConfiguration = true;
    if (next == null) {
      kernelSync.stop();
      if (before != null) {
        stop(Kind.MASTER);
        stop(Kind.BACKUP);
      }
      return;
    }
    // A new or renamed instance reports its state shortly, so leave the running daemons alone until
    // then. At the start, the kernel's threads may belong to a killed MASTER that is about to
    // resume.
    boolean awaitsRole =
        (before == null ? selector.isIpvs() : before.settings().equals(next.settings()))
            && next.instance() != null
            && !isMasterByInstance.containsKey(next.instance());
    if (!awaitsRole) {
      updateRoles(next);
    }
  }

  /**
   * Retries a request that the kernel has refused, and reports to the director whether connections
   * are being sent. Called once a second.
   */
  void tick() {
    kernelSync.tick();
    boolean now =
        kernelSync.isSending()
            || userSpaceDaemons.running().stream()
                .anyMatch(r -> r.kind() == Kind.MASTER && r.fault().isEmpty());
    if (now != sending) {
      sending = now;
      director.post(new DirectorInput.SyncDaemonSends(now));
    }
  }

  /** Takes over the connections in the kernel's IPVS when a new eBPF plane gets its services. */
  public void onTableApplied(ServiceTable table, @Nullable DataPlane plane) {
    if (!hasServices && plane != null && !table.services().isEmpty()) {
      hasServices = true;
      if (!plane.isBehindFirewall() && !plane.status().adopted()) {
        KernelConnectionImport.start(table, plane.timeouts(), connections);
      }
    }
  }

  /** Handles a VRRP event, which may reveal the address of another director. */
  public void onVrrpEvent(VrrpEvent event) {
    peerFilter.onVrrpEvent(event);
  }

  /** Records which instances are MASTER, and switches between sending and receiving accordingly. */
  public void updateRoles(Map<String, Boolean> next) {
    isMasterByInstance = next;
    IpvsSyncDaemonPlan currentPlan = plan;
    if (currentPlan != null
        && (currentPlan.instance() == null
            || isMasterByInstance.containsKey(currentPlan.instance()))) {
      updateRoles(currentPlan);
    }
  }

  private void updateRoles(IpvsSyncDaemonPlan currentPlan) {
    String instance = currentPlan.instance();
    boolean master = instance != null && isMasterByInstance.getOrDefault(instance, false);
    if (selector.isIpvs()) {
      // The sync daemons of this process may have been started before the eBPF plane failed to
      // load.
      userSpaceDaemons.close();
      var role = master ? KernelSyncDaemon.Role.MASTER : KernelSyncDaemon.Role.BACKUP;
      kernelSync.setRoles(
          instance == null ? Set.of(KernelSyncDaemon.Role.values()) : Set.of(role),
          currentPlan.settings());
      return;
    }
    kernelSync.stop();
    if (instance == null) {
      ensureRunning(Kind.MASTER, currentPlan.settings());
      ensureRunning(Kind.BACKUP, currentPlan.settings());
      return;
    }
    stop(master ? Kind.BACKUP : Kind.MASTER);
    ensureRunning(master ? Kind.MASTER : Kind.BACKUP, currentPlan.settings());
  }

  /** Starts a daemon, or restarts it if its settings have changed. */
  private void ensureRunning(Kind kind, SyncSettings settings) {
    boolean alreadyRunning =
        userSpaceDaemons.running().stream()
            .anyMatch(r -> r.kind() == kind && r.settings().equals(settings));
    if (alreadyRunning) {
      return;
    }
    stop(kind);
    try {
      boolean _ = userSpaceDaemons.start(kind, settings);
      LOG.log(
          System.Logger.Level.INFO,
          "lvs_sync_daemon: {0} by {1}, id {2}",
          kind == Kind.MASTER ? "sends connections" : "takes connections",
          settings.device(),
          settings.syncId());
    } catch (SyscallException e) {
      LOG.log(System.Logger.Level.WARNING, "lvs_sync_daemon: cannot {0}", e.getMessage());
    }
  }

  private void stop(Kind kind) {
    boolean _ = userSpaceDaemons.stop(kind);
    manualDaemons.remove(role(kind));
  }

  private static Role role(Kind kind) {
    return kind == Kind.MASTER ? Role.MASTER : Role.BACKUP;
  }

  private static Kind kind(Role role) {
    return role == Role.MASTER ? Kind.MASTER : Kind.BACKUP;
  }

  // --- Sync daemons that ipvsadm requests ---

  /** Implements {@code ipvsadm --start-daemon}. */
  IpvsOutcome start(IpvsDaemon wanted) {
    Kind kind = kind(wanted.role());
    if (userSpaceDaemons.running().stream().anyMatch(r -> r.kind() == kind)) {
      return IpvsOutcome.of(IpvsOutcome.Result.EXISTS);
    }
    String fault = findMixedFamilies();
    try (var netlink = RtnetlinkClient.open()) {
      if (netlink.link(wanted.interfaceName()).isEmpty()) {
        fault = "there is no interface " + wanted.interfaceName() + " (--mcast-interface)";
      }
      if (fault != null) {
        return IpvsOutcome.invalid(fault);
      }
      boolean _ = userSpaceDaemons.start(kind, IpvsSyncDaemonPlan.settings(wanted));
    } catch (SyscallException | IllegalArgumentException e) {
      return IpvsOutcome.invalid(String.valueOf(e.getMessage()));
    }
    manualDaemons.put(wanted.role(), wanted);
    return IpvsOutcome.DONE;
  }

  /**
   * Describes a service that has a server of the other IP version, or returns null if there is
   * none. IPVS also refuses to sync such a service, because an entry of the protocol has one
   * address family for all its addresses.
   */
  private @Nullable String findMixedFamilies() {
    for (ServiceTable.Service service : director.view().effectiveTable().services()) {
      for (ServiceTable.Real real : service.reals()) {
        if (real.key().address() instanceof Inet6Address != service.key().ipv6()) {
          return "connections of "
              + service.key()
              + " to "
              + real.key()
              + " have both IPv4 and IPv6, which the protocol of IPVS cannot express";
        }
      }
    }
    return null;
  }

  /** Implements {@code ipvsadm --stop-daemon}. */
  IpvsOutcome stop(Role role) {
    manualDaemons.remove(role);
    return userSpaceDaemons.stop(kind(role))
        ? IpvsOutcome.DONE
        : IpvsOutcome.of(IpvsOutcome.Result.NO_SERVICE);
  }

  /** Returns the sync daemons that were started with ipvsadm. */
  List<IpvsDaemon> manualDaemons() {
    return List.copyOf(manualDaemons.values());
  }

  /**
   * Restarts the sync daemons that ipvsadm had started before the previous sluice process ended.
   */
  void restore(List<IpvsDaemon> stored) {
    for (IpvsDaemon daemon : stored) {
      IpvsOutcome outcome =
          selector.isIpvs() ? IpvsOutcome.invalid("the plane has changed") : start(daemon);
      if (!outcome.done()) {
        LOG.log(
            System.Logger.Level.WARNING,
            "the {0} sync daemon that ipvsadm had started could not be restarted: {1}",
            daemon.role().name().toLowerCase(Locale.ROOT),
            Objects.requireNonNullElse(outcome.detail(), "it is already running"));
      }
    }
  }

  /** Returns the sync daemons that run in this process, with the master first. */
  List<IpvsTable.Daemon> running() {
    var all = new ArrayList<IpvsTable.Daemon>();
    for (IpvsSyncDaemon.Running r : userSpaceDaemons.running()) {
      SyncSettings s = r.settings();
      var refused = new TreeMap<String, Long>();
      r.counts().dropped().forEach((reason, number) -> refused.put(reason.text(), number));
      all.add(
          new IpvsTable.Daemon(
              new IpvsDaemon(
                  role(r.kind()),
                  s.device(),
                  s.syncId(),
                  s.maxLength(),
                  Addresses.text(s.group()),
                  s.port(),
                  s.ttl()),
              r.fault(),
              r.counts().messages(),
              r.counts().connections(),
              refused));
    }
    return all;
  }

  /** Returns the current faults and the risks of the sync daemons, with their fixes. */
  List<Problem> problems() {
    var problems = new ArrayList<>(kernelSync.problems());
    for (IpvsSyncDaemon.Running r : userSpaceDaemons.running()) {
      if (!r.fault().isEmpty()) {
        problems.add(
            ProblemCode.IPVS_SYNC_FAILED.of(
                Subject.of(Subject.Kind.INTERFACE, r.settings().device()),
                "lvs_sync_daemon: the " + r.kind().wireName() + " waits: " + r.fault()));
      }
      if (r.kind() == Kind.BACKUP) {
        problems.addAll(peerFilter.problems(r.settings()));
      }
    }
    return problems;
  }

  /**
   * Stops all sync daemons.
   *
   * @param keepPlane whether forwarding continues in the kernel, in which case the kernel's sync
   *     threads keep running too
   */
  void close(boolean keepPlane) {
    plan = null; // Keeps a late VRRP event from restarting a daemon.
    userSpaceDaemons.close();
    if (!keepPlane) {
      kernelSync.stop();
    }
  }
}
