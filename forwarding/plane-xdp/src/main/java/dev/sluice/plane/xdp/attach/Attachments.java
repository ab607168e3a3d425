package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.Clsact;
import dev.sluice.linux.bpf.Tcx;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkStack;
import dev.sluice.linux.netlink.RouteNetlink;
import dev.sluice.linux.netlink.XdpFeatures;
import dev.sluice.lvs.Plane.Attachment;
import dev.sluice.plane.xdp.attach.HookLinks.HookLink;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.XdpDevices;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.Programs.Part;
import dev.sluice.plane.xdp.route.HeaderlessDevices;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Attaches the programs to devices: tries the hooks of the {@link HookPolicy}. A link that is
 * pinned already gets the new program without a gap.
 */
public final class Attachments implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /**
   * The plane's place comes first; at XDP another one follows, which sends what XDP cannot. After a
   * fallback to tc, an idle XDP link may follow.
   *
   * @param wanted the first choice, which may have been refused
   * @param mtu that the device had then
   */
  private record Attached(
      String name,
      int ifindex,
      HookChoice wanted,
      int mtu,
      List<HookLink> hookLinks,
      String reason) {
    Hook hook() {
      return hookLinks.getFirst().hook();
    }

    boolean has(Hook hook) {
      return hookLinks.stream().anyMatch(link -> link.hook() == hook);
    }

    Attached with(List<HookLink> others) {
      return new Attached(name, ifindex, wanted, mtu, others, reason);
    }

    /** Whether the first choice may have been refused for packets that were longer. */
    boolean isWorthAnotherTry(Link now) {
      return hook() != wanted.hook() && now.mtu() < mtu;
    }
  }

  private static final String DROPPED =
      Attachment.INSTEAD_OF
          + "xdp-native, as the driver has dropped the program; stop and start sluice to attach it again";

  private final HookPolicy policy;
  private final PlaneMaps maps;
  private final XdpDevices devices;
  private final HookLinks hookLinks;
  private final Map<Integer, Attached> attached = new LinkedHashMap<>();
  private final Map<Integer, Attachment> left = new HashMap<>();

  /** Why the kernel took no hook on a device, as it was logged last. */
  private final Map<Integer, String> failed = new HashMap<>();

  /** Null: not known before the first table; members stay as the plane before has left them. */
  private @Nullable Set<Integer> vrfs;

  private List<String> chosenBefore = List.of();
  private Set<Integer> droppedXdp = Set.of();
  private LinkStack stack = new LinkStack(List.of());
  private volatile List<Attachment> status = List.of();

  public Attachments(HookPolicy policy, PlaneMaps maps, @Nullable BpfFs fs, Path directory) {
    this.policy = policy;
    this.maps = maps;
    this.devices = new XdpDevices(maps.devices);
    this.hookLinks = new HookLinks(fs, directory, HookLinks.LINK);
  }

  /** Any thread. */
  public List<Attachment> status() {
    return status;
  }

  /** The devices with the plane at the last {@link #reconcile}. */
  List<Link> links() {
    return stack.links().stream().filter(l -> attached.containsKey(l.index())).toList();
  }

  /** Devices that take frames from XDP. */
  public Set<Integer> xdpDevices() {
    return attached.values().stream()
        .map(Attached::ifindex)
        .filter(devices::takesFrames)
        .collect(Collectors.toSet());
  }

  /**
   * Whether a driver takes frames from XDP that did not at the last {@link #reconcile}, or takes
   * none any more: no event tells of it, and what is sent to it then is lost.
   */
  boolean driversChanged() {
    return attached.values().stream()
        .filter(a -> a.hook() == Hook.XDP_NATIVE)
        .anyMatch(
            a -> XdpFeatures.of(a.name, a.ifindex).takesFrames() != devices.takesFrames(a.ifindex));
  }

  /** Notices a program that a driver has dropped, of which no event tells. */
  void pollDrivers() {
    Set<Integer> now = new HashSet<>();
    for (Attached a : attached.values()) {
      if (a.hook() == Hook.XDP_NATIVE && devices.missesXdp(a.ifindex)) {
        now.add(a.ifindex);
        if (!droppedXdp.contains(a.ifindex)) {
          LOG.log(System.Logger.Level.WARNING, "forwarding on {0} by tc: {1}", a.name, DROPPED);
        }
      }
    }
    if (!now.equals(droppedXdp)) {
      droppedXdp = now;
      publish();
    }
  }

  /** Attaches filters again that went with their qdisc, as by {@code tc qdisc del}. */
  void restoreFilters(IntConsumer restored) {
    for (Attached a : List.copyOf(attached.values())) {
      if (a.has(Hook.CLSACT) && !HookLinks.hasFilter(a.ifindex)) {
        stack.link(a.ifindex).ifPresent(link -> exchange(a, link, policy.choices(link, stack)));
        restored.accept(a.ifindex);
        publish();
      }
    }
  }

  /** Sets the VRFs with a VIP or a server, and returns whether they are others than before. */
  boolean useVrfs(Set<Integer> indexes) {
    boolean changed = !indexes.equals(vrfs);
    vrfs = indexes;
    return changed;
  }

  /** Attaches and detaches programs as the present devices need it. */
  public void reconcile(List<Link> links) {
    stack = new LinkStack(links);
    for (Attached a : List.copyOf(attached.values())) {
      if (stack.link(a.ifindex).isEmpty()) {
        LOG.log(System.Logger.Level.INFO, "device {0} is gone", a.name);
        drop(a);
      }
    }
    left.clear();
    for (Link link : links) {
      String unsuitable = unsuitable(link);
      Attached before = attached.get(link.index());
      Link.Vlan vlan = link.vlan();
      if (unsuitable == null && (vlan == null || vlan.reordersHeader())) {
        suit(before, link, policy.choices(link, stack));
      } else {
        if (before != null) {
          drop(before);
        }
        if (unsuitable != null && (before != null ? before.hook().isXdp() : isNewlyChosen(link))) {
          LOG.log(System.Logger.Level.WARNING, "no XDP on {0}: {1}", link.name(), unsuitable);
        }
        if (unsuitable == null) {
          refuse(
              link,
              "its frames keep their tags; run 'ip link set %s type vlan reorder_hdr on'"
                  .formatted(link.name()));
        } else if (!link.loopback() && !HookPolicy.holdsAnnounced(link)) {
          left.put(link.index(), new Attachment(link.name(), link.index(), null, unsuitable));
        }
      }
      Attached now = attached.get(link.index());
      policy.onAttached(link, now != null && now.has(Hook.XDP_NATIVE));
    }
    chosenBefore = policy.nativeXdp();
    failed
        .keySet()
        .retainAll(
            left.values().stream().filter(Attachment::refused).map(Attachment::index).toList());
    publish();
  }

  private boolean isNewlyChosen(Link link) {
    return policy.nativeXdp().contains(link.name()) && !chosenBefore.contains(link.name());
  }

  /** Whether the kernel took no hook on some device. No event tells when the cause is gone. */
  boolean anyFailed() {
    return !failed.isEmpty();
  }

  /** Sets where new links go among other tcx programs. */
  public void place(Tcx.Place place) {
    hookLinks.place(place);
  }

  /** Moves the present links there. */
  public void arrange() {
    attached.replaceAll((_, a) -> a.with(a.hookLinks.stream().map(hookLinks::arrange).toList()));
  }

  private void suit(@Nullable Attached before, Link link, List<HookChoice> choices) {
    if (before == null) {
      attach(link, choices);
    } else if (!before.wanted.equals(choices.getFirst()) || before.isWorthAnotherTry(link)) {
      exchange(before, link, choices);
    } else {
      writeDevice(link, before.hook());
      if (!before.name.equals(link.name())) {
        attached.put(
            link.index(),
            new Attached(
                link.name(),
                link.index(),
                before.wanted,
                before.mtu,
                before.hookLinks,
                before.reason));
      }
    }
  }

  /** Addresses may mean other hosts in another VRF, so its packets are left alone. */
  private @Nullable String unsuitable(Link link) {
    String reason = policy.unsuitable(link, stack);
    Link vrf = stack.vrf(link).orElse(null);
    if (reason != null || vrf == null || policy.nativeXdp().contains(link.name())) {
      return reason;
    }
    Attached now = attached.get(link.index());
    if (now != null ? now.has(Hook.XDP_NATIVE) : keepsNativeXdp(link)) {
      return null; // detaching would reset the link
    }
    boolean used =
        vrfs != null
            ? vrfs.contains(vrf.index())
            : hookLinks.pinnedDevices(Hook.TCX).contains(link.index())
                || HookLinks.hasFilter(link.index());
    return used ? null : "in VRF " + vrf.name() + ", which has no VIP and no real server";
  }

  /** Changes the hook: detaches the old one once the new one is attached. */
  private void exchange(Attached before, Link link, List<HookChoice> choices) {
    attached.remove(link.index());
    attach(link, choices);
    Attached now = attached.get(link.index());
    for (HookLink hookLink : before.hookLinks) {
      BpfLink old = hookLink.link();
      if (now == null || !now.has(hookLink.hook())) {
        hookLinks.detach(hookLink);
      } else if (old != null) {
        old.close(); // The link's pin, or its successor, has the new program.
      }
    }
  }

  private void attach(Link link, List<HookChoice> choices) {
    List<String> refusals = new ArrayList<>();
    for (HookChoice choice : choices) {
      try {
        BpfProgram program = program(link, choice.hook());
        BpfProgram idle =
            !choice.hook().isXdp() && keepsNativeXdp(link) ? maps.program("sluice_idle") : null;
        if (choice.hook().isXdp()) {
          writeDevice(link, choice.hook());
        }
        List<HookLink> made = new ArrayList<>();
        made.add(hookLinks.attach(link.index(), choice.hook(), program));
        if (choice.hook().isXdp()) {
          refusals.add(attachSender(link, made));
        } else if (idle != null) {
          refusals.add(keepIdle(link, idle, made));
        } else if (refusals.isEmpty()) {
          refusals.addAll(before(link));
        }
        String reason =
            refusals.isEmpty()
                ? choice.reason()
                : choice.reason() + "; " + String.join("; ", refusals);
        attached.put(
            link.index(),
            new Attached(link.name(), link.index(), choices.getFirst(), link.mtu(), made, reason));
        writeDevice(link, choice.hook());
        boolean fellBack =
            idle != null
                || (choice.hook() != Hook.XDP_NATIVE && policy.nativeXdp().contains(link.name()));
        LOG.log(
            fellBack ? System.Logger.Level.WARNING : System.Logger.Level.INFO,
            "forwarding on {0} by {1}: {2}",
            link.name(),
            choice.hook().label(),
            reason);
        return;
      } catch (UnsupportedKernelException | SyscallException | BpfException e) {
        refusals.add(
            choice.hook().label() + " was refused: " + HookRefusal.words(e, choice.hook(), link));
        if (policy.insistsOnXdp() && HookRefusal.isOccupied(e)) {
          break; // The mode that was asked for may still become possible.
        }
      }
    }
    refuse(link, String.join("; ", refusals));
  }

  private boolean keepsNativeXdp(Link link) {
    return policy.wantsNativeXdp(link)
        && hookLinks.pinnedDevices(Hook.XDP_NATIVE).contains(link.index());
  }

  /** Replacing the XDP program resets no link, whereas detaching it does. */
  private String keepIdle(Link link, BpfProgram idle, List<HookLink> made) {
    try {
      made.add(hookLinks.attach(link.index(), Hook.XDP_NATIVE, idle));
      return "XDP stays attached but idle";
    } catch (UnsupportedKernelException | SyscallException | BpfException e) {
      return "XDP is detached: " + HookRefusal.words(e, Hook.XDP_NATIVE, link);
    }
  }

  private void refuse(Link link, String why) {
    devices.forget(link.index());
    left.put(link.index(), new Attachment(link.name(), link.index(), null, why, true));
    if (!why.equals(failed.put(link.index(), why))) {
      LOG.log(System.Logger.Level.WARNING, "not forwarding on {0}: {1}", link.name(), why);
    }
  }

  private BpfProgram program(Link link, Hook hook) {
    if (hook.isXdp()) {
      maps.programs().need(EnumSet.of(Part.XDP, Part.SENDER, Part.TC));
      return maps.program("sluice_xdp");
    }
    BpfProgram withFrames = maps.program("sluice_tc"); // and the stages
    return HeaderlessDevices.is(link) ? maps.program("sluice_bare") : withFrames;
  }

  /**
   * Fragments, and packets for devices and neighbours that XDP does not reach, leave from behind
   * it: by a program at tc on the same device. Without it forwarding goes on; the reason says so.
   */
  private String attachSender(Link link, List<HookLink> made) {
    List<String> refusals = new ArrayList<>();
    for (Hook hook : List.of(Hook.TCX, Hook.CLSACT)) {
      try {
        made.add(hookLinks.attach(link.index(), hook, maps.program("sluice_send")));
        return "with " + hook.label() + " as fallback";
      } catch (UnsupportedKernelException | SyscallException | BpfException e) {
        refusals.add(hook.label() + " was refused: " + HookRefusal.words(e, hook, link));
      }
    }
    return "packets that need fragmentation, or that leave through a device without XDP, are lost: "
        + String.join("; ", refusals);
  }

  /** A foreign XDP program runs before tc: the plane never sees what it drops or redirects. */
  private List<String> before(Link link) {
    BpfProgram.ProgramInfo other = BpfProgram.onXdpOf(link.index());
    return other == null || isOurs(link.index(), other)
        ? List.of()
        : List.of(
            HookRefusal.described(other)
                + " receives the packets before sluice (ip -d link show "
                + link.name()
                + ")");
  }

  /** The plane's own program at the old hook, which is detached once the new one is attached. */
  private boolean isOurs(int ifindex, BpfProgram.ProgramInfo program) {
    return hookLinks.has(ifindex, Hook.XDP_NATIVE, program)
        || hookLinks.has(ifindex, Hook.XDP_GENERIC, program);
  }

  /** Whether a plane in this directory has programs on any device. */
  static boolean isAttached(BpfFs fs, Path directory) {
    if (fs.list(directory).stream().anyMatch(file -> file.startsWith(HookLinks.LINK))) {
      return true;
    }
    try (RouteNetlink netlink = RouteNetlink.open()) {
      return netlink.links().stream().anyMatch(link -> HookLinks.hasFilter(link.index()));
    }
  }

  private void drop(Attached a) {
    attached.remove(a.ifindex);
    devices.forget(a.ifindex);
    a.hookLinks.forEach(hookLinks::detach);
  }

  /** Removes links of a previous process that this one does not use. */
  void removeStale() {
    hookLinks.removeStale(
        attached.values().stream().flatMap(a -> a.hookLinks.stream()).toList(),
        file -> file.startsWith(LocalTraffic.LINK) || file.startsWith(RecordExit.LINK));
    for (Link link : stack.links()) {
      if (link.masterIndex() != 0
          && left.containsKey(link.index())
          && HookLinks.hasFilter(link.index())) {
        Clsact.detachQuietly(link.index());
      }
    }
  }

  private void writeDevice(Link link, Hook hook) {
    MacAddress mac = link.mac();
    int flags = stack.carriesVlanZero(link) ? Layout.DEVICE_VLAN0 : 0;
    if (hook.isXdp()) {
      boolean inDriver = hook == Hook.XDP_NATIVE;
      Attached now = attached.get(link.index());
      flags |= Layout.DEVICE_XDP;
      flags |= now != null && now.hookLinks.size() > 1 ? Layout.DEVICE_SENDER : 0;
      flags |= inDriver && link.kind() == null ? Layout.DEVICE_TX : 0;
      flags |= !inDriver || XdpFeatures.of(link).takesFrames() ? Layout.DEVICE_XMIT : 0;
    }
    if (mac != null && (flags != 0 || "macvlan".equals(link.kind()))) {
      devices.write(link.index(), mac, flags);
    } else {
      devices.forget(link.index());
    }
  }

  private void publish() {
    List<Attachment> all = new ArrayList<>();
    for (Attached a : attached.values()) {
      all.add(
          a.hook().isXdp() && droppedXdp.contains(a.ifindex)
              ? new Attachment(a.name, a.ifindex, a.hookLinks.getLast().hook().label(), DROPPED)
              : new Attachment(a.name, a.ifindex, a.hook().label(), a.reason));
    }
    all.addAll(left.values());
    status = List.copyOf(all);
  }

  /** Detaches the programs from all devices. */
  public void detachAll() {
    List.copyOf(attached.values()).forEach(this::drop);
    removeStale();
    publish();
  }

  /** Closes descriptors; what is pinned stays attached. */
  @Override
  public void close() {
    attached.values().forEach(a -> HookLinks.close(a.hookLinks));
  }
}
