package dev.sluice.plane.xdp.attach;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.TemporarySysctls;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.Tcx;
import dev.sluice.linux.netlink.Link;
import dev.sluice.lvs.Plane.Attachment;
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
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Serves NAT connections whose client or server is a program on this machine. Requests are handled
 * at the loopback, replies where they leave the machine. Programs are attached only while a service
 * needs them.
 */
final class LocalTraffic implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /** The prefix of these links' files. */
  static final String LINK = HookLinks.LINK + "local-";

  private static final int LOOPBACK = 1;
  private static final String REASON = "local programs that connect to a NAT service";
  private static final String ACCEPT = "net.ipv4.conf.lo.accept_local";

  private final PlaneMaps maps;
  private final HookLinks hookLinks;
  private final Map<Integer, HookLink> exits = new HashMap<>();
  private final Set<Integer> warned = new HashSet<>();
  private @Nullable HookLink loopback;
  private boolean begun;
  private volatile @Nullable Attachment status;

  LocalTraffic(PlaneMaps maps, @Nullable BpfFs fs, Path directory) {
    this.maps = maps;
    this.hookLinks = new HookLinks(fs, directory, LINK);
  }

  /**
   * Makes the programs fit.
   *
   * @param devices those that packets leave by
   * @param clients there are services that programs of this machine may ask
   * @param servers some of their servers are this machine
   */
  void reconcile(Supplier<List<Link>> devices, boolean clients, boolean servers) {
    if (clients && loopback == null && status == null) {
      listen();
    } else if (!clients) {
      HookLink old = loopback;
      loopback = null;
      status = null;
      if (old != null) {
        hookLinks.detach(old);
      }
    }
    Map<Integer, Link> wanted =
        servers ? devices.get().stream().collect(Collectors.toMap(Link::index, l -> l)) : Map.of();
    for (int gone : Set.copyOf(exits.keySet())) {
      if (!wanted.containsKey(gone)) {
        Optional.ofNullable(exits.remove(gone)).ifPresent(hookLinks::detach);
      }
    }
    wanted.values().stream().filter(l -> !exits.containsKey(l.index())).forEach(this::watchExit);
    if (!begun) {
      begun = true;
      hookLinks.removeStale(inUse(), _ -> false);
    }
  }

  /** Has the next {@link #reconcile} attach again to a device that has lost its filters. */
  void forgetExit(int ifindex) {
    exits.remove(ifindex);
  }

  /** Sets where new links go among other tcx programs. */
  void place(Tcx.Place place) {
    hookLinks.place(place);
  }

  /** Moves the present links there. */
  void arrange() {
    exits.replaceAll((_, exit) -> hookLinks.arrange(exit));
    loopback = loopback == null ? null : hookLinks.arrange(loopback);
  }

  private List<HookLink> inUse() {
    List<HookLink> all = new ArrayList<>(exits.values());
    Optional.ofNullable(loopback).ifPresent(all::add);
    return all;
  }

  private void listen() {
    try {
      loopback =
          hookLinks.attachEither(LOOPBACK, Hook.TCX, Hook.CLSACT, maps.program("sluice_own"));
      // Answers come from a virtual address, which is this machine's own.
      TemporarySysctls.borrow(ACCEPT, "1");
      status = new Attachment("lo", LOOPBACK, loopback.hook().label(), REASON);
    } catch (SyscallException | BpfException e) {
      status = new Attachment("lo", LOOPBACK, null, REASON + " get no answer: " + e.getMessage());
      LOG.log(System.Logger.Level.WARNING, "{0} get no answer: {1}", REASON, e.getMessage());
    }
  }

  private void watchExit(Link link) {
    String program = HeaderlessDevices.is(link) ? "sluice_bare_out" : "sluice_out";
    try {
      BpfProgram _ = maps.program("sluice_tc"); // with the stages that it leads to
      exits.put(
          link.index(),
          hookLinks.attachEither(
              link.index(), Hook.TCX_OUT, Hook.CLSACT_OUT, maps.program(program)));
      LOG.log(
          System.Logger.Level.INFO,
          "answers of servers on this machine leave {0} from the virtual address",
          link.name());
    } catch (SyscallException | BpfException e) {
      LOG.log(
          warned.add(link.index()) ? System.Logger.Level.WARNING : System.Logger.Level.DEBUG,
          "clients on {0} get no answer from servers on this machine: {1}",
          link.name(),
          e.getMessage());
    }
  }

  /**
   * Loads the stages when a program of this machine was the first who needed them: it waits for a
   * second attempt, and machines where nobody asks need not load them at all.
   */
  void tick() {
    long asked = (long) LOOPBACK * Layout.Device.SIZE + Layout.Device.NEEDS_SLOW_PATH;
    if (maps.devices.get(JAVA_INT, asked) != 0) {
      BpfProgram _ = maps.program("sluice_tc");
      maps.devices.set(JAVA_INT, asked, 0);
    }
  }

  /** Any thread; empty: nothing of the kind is needed. */
  Optional<Attachment> status() {
    return Optional.ofNullable(status);
  }

  void detachAll() {
    reconcile(List::of, /* clients= */ false, /* servers= */ false);
  }

  /** Closes descriptors; what is pinned stays attached. */
  @Override
  public void close() {
    HookLinks.close(inUse());
  }
}
