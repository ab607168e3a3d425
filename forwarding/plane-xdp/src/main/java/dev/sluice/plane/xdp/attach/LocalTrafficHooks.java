package dev.sluice.plane.xdp.attach;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.TcxChain;
import dev.sluice.linux.netlink.Link;
import dev.sluice.lvs.DataPlane.Attachment;
import dev.sluice.plane.xdp.attach.HookLinks.HookLink;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.route.HeaderlessDevices;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Attaches the extra BPF programs for NAT connections whose client or real server is a process on
 * this host. The packets of such a process do not pass the ingress of a network card, where the
 * plane normally sees them.
 *
 * <p>One program, at the loopback's ingress, handles the requests of local clients and the replies
 * that local servers send to them. Another program, at the egress of each device, rewrites the
 * replies of local servers to remote clients. The programs are attached only while a service needs
 * them.
 *
 * <p>{@link DeviceAttachmentMonitor} calls this class on the thread that owns the plane.
 */
final class LocalTrafficHooks implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** The file name prefix of the links that this class pins. */
  static final String PIN_PREFIX = HookLinks.PIN_PREFIX + "local-";

  private static final int LOOPBACK_IFINDEX = 1;
  private static final String REASON = "local programs that connect to a NAT service";
  private static final String ACCEPT_LOCAL_SYSCTL = "net.ipv4.conf.lo.accept_local";

  private final PlaneMaps maps;
  private final HookLinks hookLinks;
  private final Map<Integer, HookLink> egressLinks = new HashMap<>();
  private final Set<Integer> warnedDevices = new HashSet<>();
  private @Nullable HookLink loopbackLink;

  /** Whether a shortage has kept the loopback from being set up. */
  private boolean retryLoopback;

  private boolean staleLinksRemoved;
  private volatile @Nullable Attachment status;

  LocalTrafficHooks(PlaneMaps maps, @Nullable BpfFs fs, Path directory) {
    this.maps = maps;
    this.hookLinks = new HookLinks(fs, directory, PIN_PREFIX);
  }

  /**
   * Attaches and detaches the programs so that they match the current services.
   *
   * @param devices the devices through which packets leave this host
   * @param hasNatServices whether there are NAT services, to which local processes may connect
   * @param hasLocalServers whether this host is a real server of such a service
   */
  void reconcile(Supplier<List<Link>> devices, boolean hasNatServices, boolean hasLocalServers) {
    if (hasNatServices && (retryLoopback || (loopbackLink == null && status == null))) {
      attachLoopback();
    } else if (!hasNatServices) {
      HookLink old = loopbackLink;
      if (old != null) {
        hookLinks.detach(old);
      }
      loopbackLink = null;
      status = null;
      retryLoopback = false;
    }
    Map<Integer, Link> wanted =
        hasLocalServers
            ? devices.get().stream().collect(Collectors.toMap(Link::index, l -> l))
            : Map.of();
    for (int ifindex : Set.copyOf(egressLinks.keySet())) {
      if (!wanted.containsKey(ifindex)) {
        Optional.ofNullable(egressLinks.get(ifindex)).ifPresent(hookLinks::detach);
        egressLinks.remove(ifindex);
      }
    }
    wanted.values().stream()
        .filter(l -> !egressLinks.containsKey(l.index()))
        .forEach(this::attachEgress);
    if (!staleLinksRemoved && !retryLoopback) {
      hookLinks.removeStale(activeLinks(), _ -> false);
      staleLinksRemoved = true;
    }
  }

  /** Sets whether new tcx links run before or after the other tcx programs of a device. */
  void setTcxPosition(TcxChain.Position position) {
    hookLinks.tcxPosition(position);
  }

  /** Moves the existing tcx links to the position that was set by {@link #setTcxPosition}. */
  void repositionLinks() {
    egressLinks.replaceAll((_, link) -> hookLinks.reposition(link));
    loopbackLink = loopbackLink == null ? null : hookLinks.reposition(loopbackLink);
  }

  private List<HookLink> activeLinks() {
    List<HookLink> all = new ArrayList<>(egressLinks.values());
    Optional.ofNullable(loopbackLink).ifPresent(all::add);
    return all;
  }

  private void attachLoopback() {
    boolean reported = retryLoopback;
    retryLoopback = false;
    try {
      if (loopbackLink == null) {
        loopbackLink =
            hookLinks.attachWithFallback(
                LOOPBACK_IFINDEX, BpfHook.TCX, BpfHook.CLSACT, maps.program("sluice_own"));
      }
      // Replies come from a VIP, which is a local address. The kernel drops packets with a local
      // source address unless accept_local is set.
      TemporarySysctls.set(ACCEPT_LOCAL_SYSCTL, "1");
      status = new Attachment("lo", LOOPBACK_IFINDEX, loopbackLink.hook().label(), REASON);
    } catch (SyscallException | BpfException e) {
      status =
          new Attachment(
              "lo", LOOPBACK_IFINDEX, null, REASON + " get no answer: " + e.getMessage());
      retryLoopback = e instanceof SyscallException call && call.isTransient();
      if (!reported) {
        LOG.log(System.Logger.Level.WARNING, "{0} get no answer: {1}", REASON, e.getMessage());
      }
    }
  }

  private void attachEgress(Link link) {
    String program = HeaderlessDevices.isHeaderless(link) ? "sluice_bare_out" : "sluice_out";
    try {
      // The egress program tail-calls the slow path, which is loaded together with sluice_tc.
      BpfProgram _ = maps.program("sluice_tc");
      egressLinks.put(
          link.index(),
          hookLinks.attachWithFallback(
              link.index(), BpfHook.TCX_OUT, BpfHook.CLSACT_OUT, maps.program(program)));
      LOG.log(
          System.Logger.Level.INFO,
          "answers of servers on this machine leave {0} from the virtual address",
          link.name());
    } catch (SyscallException | BpfException e) {
      LOG.log(
          warnedDevices.add(link.index()) ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
          "clients on {0} get no answer from servers on this machine: {1}",
          link.name(),
          e.getMessage());
    }
  }

  /**
   * Loads the slow path at tc if a local client was the first to need it, which the loopback's
   * program reports by a flag. That client is served at its second attempt. In return, a host
   * without local clients does not have to load these programs at all.
   *
   * <p>Also drops the links that another program has detached, so that the next {@link #reconcile}
   * attaches their programs again.
   *
   * @param isDue selects the devices to poll, by interface index
   */
  void tick(IntPredicate isDue) {

    for (HookLink link : activeLinks()) {
      if (isDue.test(link.ifindex()) && link.isDetached()) {
        hookLinks.detach(link);
        if (!egressLinks.remove(link.ifindex(), link)) {
          loopbackLink = null;
          status = null;
        }
      }
    }
    long flagOffset = (long) LOOPBACK_IFINDEX * Layout.Device.SIZE + Layout.Device.NEEDS_SLOW_PATH;
    if (maps.devices.get(JAVA_INT, flagOffset) != 0) {
      BpfProgram _ = maps.program("sluice_tc");
      maps.devices.set(JAVA_INT, flagOffset, 0);
    }
  }

  /**
   * Returns the status of the loopback's program, or empty if no service needs it. May be called
   * from any thread.
   */
  Optional<Attachment> status() {
    return Optional.ofNullable(status);
  }

  void detachAll() {
    reconcile(List::of, /* hasNatServices= */ false, /* hasLocalServers= */ false);
  }

  /** Closes the file descriptors. Pinned links stay attached. */
  @Override
  public void close() {
    HookLinks.close(activeLinks());
  }
}
