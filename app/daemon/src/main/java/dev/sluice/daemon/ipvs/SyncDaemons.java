package dev.sluice.daemon.ipvs;

import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsDaemon.Role;
import dev.sluice.api.ipvs.IpvsOutcome;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.daemon.plane.PlaneChoice;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.plane.ipvs.KernelSyncDaemon;
import dev.sluice.sync.ConnectionAccess;
import dev.sluice.sync.ipvs.ChangePoller;
import dev.sluice.sync.ipvs.IpvsSyncDaemon;
import dev.sluice.sync.ipvs.IpvsSyncDaemon.Kind;
import dev.sluice.sync.ipvs.ServiceSource;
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
 * The synchronisation daemons that speak IPVS's protocol. There is one that sends and one that
 * receives, started by ipvsadm or by {@code lvs_sync_daemon}. The latter follows a VRRP instance as
 * with keepalived: it sends while that is MASTER, and receives otherwise. Where the kernel's IPVS
 * forwards, the kernel's own threads do that.
 *
 * <p>Everything happens on the core thread.
 */
public final class SyncDaemons {
  private static final System.Logger LOG = System.getLogger(SyncDaemons.class.getName());

  private final DirectorView view;
  private final IpvsSyncDaemon daemons;
  private final Map<Role, IpvsDaemon> byHand = new EnumMap<>(Role.class);

  private final KernelSync kernel = new KernelSync();
  private final PlaneChoice choice;
  private final SyncPeers peers = new SyncPeers();

  /** Whether the instances are MASTER, as far as known. */
  private Map<String, Boolean> masters = Map.of();

  private boolean configured;

  private volatile Timeouts timeouts = Timeouts.IPVS;

  /** The daemon that the configuration asks for; null: none. */
  private @Nullable SyncPlan plan;

  /**
   * Nothing runs until something asks for it.
   *
   * @param table gives the plane's, on any thread
   */
  public SyncDaemons(
      DirectorView view,
      Supplier<ServiceTable> table,
      ConnectionAccess connections,
      PlaneChoice choice) {
    this.view = view;
    this.choice = choice;

    this.daemons =
        new IpvsSyncDaemon(
            connections,
            new ChangePoller(connections),
            new ServiceSource() {
              @Override
              public ServiceTable table() {
                return table.get();
              }

              @Override
              public Timeouts timeouts() {
                return timeouts;
              }
            },
            peers,
            trouble -> LOG.log(System.Logger.Level.WARNING, "lvs_sync_daemon: {0}", trouble));
  }

  /** Sets the plane's timeouts of services without their own. */
  void timeouts(Timeouts now) {
    timeouts = now;
  }

  // --- the configuration's -----------------------------------------------------------------------

  /** Makes the configuration's daemon run; what is unchanged goes on. */
  public void apply(Configuration configuration) {
    peers.apply(configuration);
    SyncPlan before = plan;
    SyncPlan next = SyncPlan.of(configuration);
    plan = next;
    if (!configured && next != null && choice.changes() && !choice.isIpvs()) {
      kernel.stopLeftBehind(next.settings());
    }
    configured = true;
    if (next == null) {
      kernel.stop();
      if (before != null) {
        stop(Kind.MASTER);
        stop(Kind.BACKUP);
      }
      return;
    }
    // An instance that is new, or has a new name, soon reports its state.
    // The kernel's threads may be those of a killed MASTER that goes on.
    boolean waits =
        (before == null ? choice.isIpvs() : before.settings().equals(next.settings()))
            && next.instance() != null
            && !masters.containsKey(next.instance());
    if (!waits) {
      follow(next);
    }
  }

  /** Housekeeping, once a second. */
  void tick() {
    kernel.tick();
  }

  /** Handles an event of VRRP, which may name the other directors. */
  public void heard(VrrpEvent event) {
    peers.heard(event);
  }

  /** Takes which instances are MASTER. */
  public void follow(Map<String, Boolean> now) {
    masters = now;
    SyncPlan of = plan;
    if (of != null && (of.instance() == null || masters.containsKey(of.instance()))) {
      follow(of);
    }
  }

  private void follow(SyncPlan of) {
    String instance = of.instance();
    boolean master = instance != null && masters.getOrDefault(instance, false);
    if (choice.isIpvs()) {
      daemons.close(); // they may have run while the other plane failed to load
      var role = master ? KernelSyncDaemon.Role.MASTER : KernelSyncDaemon.Role.BACKUP;
      kernel.run(
          instance == null ? Set.of(KernelSyncDaemon.Role.values()) : Set.of(role), of.settings());
      return;
    }
    kernel.stop();
    if (instance == null) {
      run(Kind.MASTER, of.settings());
      run(Kind.BACKUP, of.settings());
      return;
    }
    stop(master ? Kind.BACKUP : Kind.MASTER);
    run(master ? Kind.MASTER : Kind.BACKUP, of.settings());
  }

  /** Starts a daemon, or restarts it if its settings have changed. */
  private void run(Kind kind, SyncSettings settings) {
    boolean runs =
        daemons.running().stream().anyMatch(r -> r.kind() == kind && r.settings().equals(settings));
    if (runs) {
      return;
    }
    stop(kind);
    try {
      boolean _ = daemons.start(kind, settings);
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
    boolean _ = daemons.stop(kind);
    byHand.remove(role(kind));
  }

  private static Role role(Kind kind) {
    return kind == Kind.MASTER ? Role.MASTER : Role.BACKUP;
  }

  private static Kind kind(Role role) {
    return role == Role.MASTER ? Kind.MASTER : Kind.BACKUP;
  }

  // --- ipvsadm's ---------------------------------------------------------------------------------

  /** {@code --start-daemon}. */
  IpvsOutcome start(IpvsDaemon wanted) {
    Kind kind = kind(wanted.role());
    if (daemons.running().stream().anyMatch(r -> r.kind() == kind)) {
      return IpvsOutcome.of(IpvsOutcome.Result.EXISTS);
    }
    String fault = mixedFamilies();
    try (var netlink = RouteNetlink.open()) {
      if (netlink.link(wanted.interfaceName()).isEmpty()) {
        fault = "there is no interface " + wanted.interfaceName() + " (--mcast-interface)";
      }
      if (fault != null) {
        return IpvsOutcome.invalid(fault);
      }
      boolean _ = daemons.start(kind, SyncPlan.settings(wanted));
    } catch (SyscallException | IllegalArgumentException e) {
      return IpvsOutcome.invalid(String.valueOf(e.getMessage()));
    }
    byHand.put(wanted.role(), wanted);
    return IpvsOutcome.DONE;
  }

  /** IPVS refuses it, too: an entry has one family for all its addresses. */
  private @Nullable String mixedFamilies() {
    for (ServiceTable.Service service : view.given().services()) {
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

  /** {@code --stop-daemon}. */
  IpvsOutcome stop(Role role) {
    byHand.remove(role);
    return daemons.stop(kind(role))
        ? IpvsOutcome.DONE
        : IpvsOutcome.of(IpvsOutcome.Result.NO_SERVICE);
  }

  /** The daemons that ipvsadm started. */
  List<IpvsDaemon> byHand() {
    return List.copyOf(byHand.values());
  }

  /** Starts those of a killed predecessor. */
  void restore(List<IpvsDaemon> kept) {
    for (IpvsDaemon daemon : kept) {
      IpvsOutcome outcome =
          choice.isIpvs() ? IpvsOutcome.invalid("the plane has changed") : start(daemon);
      if (!outcome.done()) {
        LOG.log(
            System.Logger.Level.WARNING,
            "the {0} sync daemon that ipvsadm had started could not be restarted: {1}",
            daemon.role().name().toLowerCase(Locale.ROOT),
            Objects.requireNonNullElse(outcome.detail(), "it is already running"));
      }
    }
  }

  /** All running daemons, the master first. */
  List<IpvsTable.Daemon> running() {
    var all = new ArrayList<IpvsTable.Daemon>();
    for (IpvsSyncDaemon.Running r : daemons.running()) {
      SyncSettings s = r.settings();
      var refused = new TreeMap<String, Long>();
      r.counts().refused().forEach((reason, number) -> refused.put(reason.text(), number));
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

  /** Present and possible faults, with the remedies. */
  List<Problem> problems() {
    var problems = new ArrayList<>(kernel.problems());
    for (IpvsSyncDaemon.Running r : daemons.running()) {
      if (!r.fault().isEmpty()) {
        problems.add(
            ProblemCode.IPVS_SYNC_FAILED.of(
                Subject.of(Subject.Kind.INTERFACE, r.settings().device()),
                "lvs_sync_daemon: the " + r.kind().word() + " waits: " + r.fault()));
      }
      if (r.kind() == Kind.BACKUP) {
        problems.addAll(peers.problems(r.settings()));
      }
    }
    return problems;
  }

  /**
   * Ends them.
   *
   * @param keepPlane the kernel's own go on with its forwarding
   */
  void close(boolean keepPlane) {
    plan = null; // VRRP's last events may still come
    daemons.close();
    if (!keepPlane) {
      kernel.stop();
    }
  }
}
