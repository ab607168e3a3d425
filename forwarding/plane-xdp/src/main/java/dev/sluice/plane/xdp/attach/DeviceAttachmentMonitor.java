package dev.sluice.plane.xdp.attach;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.StopRetry;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.TcxChain;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.lvs.DataPlane.Attachment;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.route.NextHopResolver;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the plane's BPF programs attached to the host's network devices while devices appear,
 * disappear and change. This class is the package's entry point for {@code XdpPlane}.
 *
 * <p>It reads the devices by netlink, and delegates to {@link AttachmentManager} for the forwarding
 * programs, to {@link LocalTrafficHooks} for clients and servers on this host, and to {@link
 * SyncRecordHook} for connection sync. It also passes to {@link NextHopResolver} the devices to
 * which XDP can redirect frames.
 *
 * <p>It runs on the thread that owns the plane. Only {@link #status} may be called from other
 * threads.
 */
public final class DeviceAttachmentMonitor implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /**
   * The interval at which a device is tried again after the kernel has refused every hook. A tick
   * is one second.
   */
  private static final int RETRY_INTERVAL_TICKS = 3;

  /** The interval at which devices are polled for other tc programs that run before the plane. */
  private static final int ORDER_POLL_INTERVAL_TICKS = 5;

  /** The interval at which each of many {@link #guestPorts} is polled for a detached program. */
  private static final int PORT_POLL_INTERVAL_TICKS = 8;

  private static final Set<String> GUEST_PORT_KINDS = Set.of("veth", "tun", "netkit");

  private final HookPolicy policy;
  private final PlaneMaps maps;
  private final NextHopResolver nextHops;
  private final RtnetlinkClient netlink;
  private final AttachmentManager attachments;
  private final LocalTrafficHooks localTraffic;
  private final SyncRecordHook syncRecordHook;
  private final ForeignProgramMonitor foreignPrograms = new ForeignProgramMonitor();

  /** The position of the plane among other tcx programs, or null until it is configured. */
  private TcxChain.@Nullable Position tcxPosition;

  private boolean repositionPending;
  private boolean linksChanged;
  private boolean hasTable;
  private boolean attached;

  /** Whether attaching has failed for a plane that replaces another, and must be retried. */
  private boolean attachPending;

  private long ticks;

  /** The indexes of the attached devices that lead to containers or virtual machines. */
  private Set<Integer> guestPorts = Set.of();

  /**
   * Creates the object. The programs of a new plane are not attached until {@link #attach}. An
   * adopted plane is already forwarding, so its links are taken over at once.
   */
  public DeviceAttachmentMonitor(
      HookPolicy policy, PlaneMaps maps, PinDirectory pins, NextHopResolver nextHops) {
    this.policy = policy;
    this.maps = maps;
    this.nextHops = nextHops;
    netlink = RtnetlinkClient.open();
    attachments = new AttachmentManager(policy, maps, pins.fs(), pins.path());
    localTraffic = new LocalTrafficHooks(maps, pins.fs(), pins.path());
    syncRecordHook = new SyncRecordHook(maps, pins.fs(), pins.path());
    nextHops.onLinksChanged(() -> linksChanged = true);
    try {
      if (maps.adopted()) {
        attachNow();
      } else {
        // Predict the XDP devices. Otherwise the first service table would be written twice: before
        // the programs are attached, and again afterwards.
        nextHops.xdpDevices(policy.xdpDevices(netlink.links()));
      }
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  /**
   * Attaches the programs to the devices. Call it after the first service table is written; until
   * then, the programs of a previous plane that could not be adopted keep forwarding with their own
   * tables.
   *
   * <p>A plane that has replaced another cannot go back, so a failure is only logged and retried
   * later. For any other plane, the failure is thrown.
   *
   * @param hasLocalServers whether this host is a real server of one of its NAT services
   */
  public void attach(boolean hasLocalServers) {
    hasTable = true;
    linksChanged |= attachments.setUsedVrfs(nextHops.vrfs());
    try {
      attachNow();
      if (linksChanged) {
        reconcile();
      }
    } catch (SyscallException | BpfException e) {
      if (!maps.replaces()) {
        throw e;
      }
      attachPending = true;
      LOG.log(
          System.Logger.Level.WARNING,
          "the new plane is not on all devices yet, and is put there within a second: {0}",
          e.getMessage());
    }
    reconcileLocalTraffic(hasLocalServers);
  }

  /**
   * Sets whether the plane runs before or after other tcx programs. Existing links are moved once,
   * when the position is first set or has changed. They are never moved because another program has
   * taken the position.
   */
  public void tcxPosition(TcxChain.Position position) {
    repositionPending |= position != tcxPosition;
    tcxPosition = position;
    attachments.setTcxPosition(position);
    localTraffic.setTcxPosition(position);
  }

  /** Sets the interfaces for which the configuration chooses native XDP. */
  public void setNativeXdp(List<String> names) {
    linksChanged |= !names.equals(policy.nativeXdp());
    policy.nativeXdp(names);
  }

  /**
   * Copies the settings of the plane that this plane replaces, without moving the links that it
   * inherits.
   */
  public void copySettingsFrom(DeviceAttachmentMonitor previous) {
    setNativeXdp(previous.policy.nativeXdp());
    if (previous.tcxPosition != null) {
      tcxPosition(previous.tcxPosition);
      repositionPending = previous.repositionPending;
    }
  }

  private void attachNow() {
    if (!attached) {
      reconcile();
      attachments.removeStale();
      attached = true;
    }
    attachPending = false;
  }

  private void reconcile() {
    linksChanged = true; // An exception leaves the work for the next tick.
    attachments.reconcile(netlink.links());
    linksChanged = false;
    guestPorts =
        attachments.links().stream()
            .filter(link -> GUEST_PORT_KINDS.contains(String.valueOf(link.kind())))
            .map(Link::index)
            .collect(Collectors.toSet());
    nextHops.xdpDevices(attachments.xdpDevices());
  }

  /**
   * Polls for the changes of which the kernel sends no notification, and schedules retries. Called
   * once per second.
   */
  public void tick() {
    if (!repositionPending && ticks % ORDER_POLL_INTERVAL_TICKS == 0) {
      foreignPrograms.poll(status());
    }
    ticks++;
    linksChanged |=
        attachments.hasTransientFailures()
            || (ticks % RETRY_INTERVAL_TICKS == 0 && attachments.hasFailures());
    linksChanged |= attachments.detectDetachedPrograms(this::isPollDue);
    localTraffic.tick(this::isPollDue);
    linksChanged |= attachments.hasDriverSupportChanged();
    attachments.detectDroppedXdp();
  }

  /**
   * Returns whether this tick polls a device's programs. Each poll takes the kernel's lock of the
   * network configuration, so the many ports of a host with containers or guests take turns.
   */
  private boolean isPollDue(int ifindex) {
    return guestPorts.size() <= PORT_POLL_INTERVAL_TICKS
        || !guestPorts.contains(ifindex)
        || (ifindex + ticks) % PORT_POLL_INTERVAL_TICKS == 0;
  }

  /**
   * Updates the attachments if devices have changed, and retries a failed {@link #attach}.
   *
   * @param hasLocalServers whether this host is a real server of one of its NAT services
   */
  public void refresh(boolean hasLocalServers) {
    if (attachPending) {
      attachNow();
    }
    linksChanged |= hasTable && attachments.setUsedVrfs(nextHops.vrfs());
    if (attached && linksChanged) {
      reconcile();
    }
    reconcileLocalTraffic(hasLocalServers);
  }

  /**
   * Attaches or detaches the programs that let processes on this host be clients and servers of NAT
   * services. Also moves the tcx links if their position has changed.
   */
  private void reconcileLocalTraffic(boolean hasLocalServers) {
    if (attached) {
      boolean hasNatServices = maps.config.get(JAVA_INT, Layout.Config.NAT_SERVERS) != 0;
      localTraffic.reconcile(attachments::links, hasNatServices, hasLocalServers);
      if (repositionPending) {
        try {
          attachments.repositionLinks();
          localTraffic.repositionLinks();
          repositionPending = false;
        } catch (SyscallException e) {
          LOG.log(System.Logger.Level.DEBUG, "the next tick moves the plane: {0}", e.getMessage());
        }
      }
    }
  }

  /**
   * Attaches the program that sends sync records to the peers, and returns whether it is attached.
   * Returns false while the devices still run the programs of another plane.
   */
  public boolean attachSyncRecordHook() {
    return attached && syncRecordHook.attach();
  }

  /** Detaches the program that sends sync records, so that no more are sent. */
  public void detachSyncRecordHook() {
    if (attached) {
      syncRecordHook.detach();
    }
  }

  /** Returns the hook and the reason for each device. May be called from any thread. */
  public List<Attachment> status() {
    List<Attachment> all = new ArrayList<>(attachments.status());
    localTraffic.status().ifPresent(all::add);
    all.replaceAll(foreignPrograms::annotate);
    return all;
  }

  /** Detaches the programs from all devices. */
  public void detachAll() {
    var retry = new StopRetry();
    retry.run(attachments::detachAll);
    retry.run(localTraffic::detachAll);
    retry.run(syncRecordHook::detach);
  }

  /** Closes the file descriptors. Pinned links stay attached. */
  @Override
  public void close() {
    attachments.close();
    localTraffic.close();
    syncRecordHook.close();
    netlink.close();
  }
}
