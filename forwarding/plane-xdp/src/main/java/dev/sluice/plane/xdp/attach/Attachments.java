package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.MacAddress;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.UnsupportedKernelException;
import dev.sluice.linux.bpf.BpfException;
import dev.sluice.linux.bpf.BpfFs;
import dev.sluice.linux.bpf.BpfLink;
import dev.sluice.linux.bpf.BpfProgram;
import dev.sluice.linux.bpf.Tcx;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.XdpFeatures;
import dev.sluice.lvs.Plane.Attachment;
import dev.sluice.plane.xdp.attach.HookLinks.HookLink;
import dev.sluice.plane.xdp.layout.XdpDevices;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.Programs.Part;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.options.XdpMode;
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
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Attaches the programs to devices: chooses a hook for each, and says why. A link that is pinned
 * already gets the new program without a gap.
 */
public final class Attachments implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger("dev.sluice.plane.xdp");

  /**
   * The plane's place comes first; at XDP another one follows, which sends what XDP cannot.
   *
   * @param wanted the first choice, which may have been refused
   * @param mtu that the device had then
   */
  private record Attached(
      String name, int ifindex, Hook wanted, int mtu, List<HookLink> hookLinks, String reason) {
    Hook hook() {
      return hookLinks.getFirst().hook();
    }

    Attached with(List<HookLink> others) {
      return new Attached(name, ifindex, wanted, mtu, others, reason);
    }

    /** Whether the first choice may have been refused for packets that were longer. */
    boolean isWorthAnotherTry(Link now) {
      return hook() != wanted && now.mtu() < mtu;
    }
  }

  private final XdpMode mode;
  private final List<String> only;
  private final PlaneMaps maps;
  private final XdpDevices devices;
  private final HookLinks hookLinks;
  private final Map<Integer, Attached> attached = new LinkedHashMap<>();
  private final Map<Integer, Attachment> left = new HashMap<>();

  /** Why the kernel took no hook on a device, as it was logged last. */
  private final Map<Integer, String> failed = new HashMap<>();

  private List<Link> links = List.of();
  private volatile List<Attachment> status = List.of();

  public Attachments(Options options, PlaneMaps maps, @Nullable BpfFs fs, Path directory) {
    this.mode = options.mode();
    this.only = options.interfaces();
    this.maps = maps;
    this.devices = new XdpDevices(maps.devices);
    this.hookLinks = new HookLinks(fs, directory, HookLinks.LINK);
  }

  /** The programs that these devices need first, so that they can be loaded ahead. */
  public static Set<Part> parts(Options options, List<Link> links) {
    Set<Part> parts = EnumSet.noneOf(Part.class);
    firstChoices(options, links)
        .forEach((link, hook) -> {
          parts.addAll(hook.isXdp() ? Set.of(Part.XDP, Part.SENDER) : Set.of(Part.TC));
          if (HeaderlessDevices.is(link)) {
            parts.add(Part.BARE);
          }
        });
    return parts;
  }

  /** The answer that {@link #xdpDevices} will give, unless a device refuses its first choice. */
  static Set<Integer> expectedXdpDevices(Options options, List<Link> links) {
    Set<Integer> expected = new HashSet<>();
    firstChoices(options, links)
        .forEach((link, hook) -> {
          if (hook.isXdp()) {
            expected.add(link.index());
          }
        });
    return expected;
  }

  private static Map<Link, Hook> firstChoices(Options options, List<Link> links) {
    Map<Link, Hook> choices = new LinkedHashMap<>();
    Set<Integer> trunks = trunks(links);
    for (Link link : links) {
      if (unsuitable(options.interfaces(), link) == null) {
        BooleanSupplier redirects = () -> XdpFeatures.of(link).redirects();
        boolean trunk = trunks.contains(link.index());
        choices.put(link, HookChoice.of(options.mode(), link, trunk, redirects).getFirst().hook());
      }
    }
    return choices;
  }

  /** Devices that carry VLANs. */
  private static Set<Integer> trunks(List<Link> links) {
    return links.stream()
        .filter(l -> "vlan".equals(l.kind()))
        .map(Link::lowerIndex)
        .collect(Collectors.toSet());
  }

  /** Any thread. */
  public List<Attachment> status() {
    return status;
  }

  /** The devices with the plane at the last {@link #reconcile}. */
  List<Link> links() {
    return links.stream().filter(l -> attached.containsKey(l.index())).toList();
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

  /** Attaches and detaches programs as the present devices need it. */
  public void reconcile(List<Link> links) {
    this.links = List.copyOf(links);
    Map<Integer, Link> present = new LinkedHashMap<>();
    links.forEach(l -> present.put(l.index(), l));
    for (Attached a : List.copyOf(attached.values())) {
      if (!present.containsKey(a.ifindex)) {
        LOG.log(System.Logger.Level.INFO, "device {0} is gone", a.name);
        drop(a);
      }
    }
    left.clear();
    Set<Integer> trunks = trunks(links);
    for (Link link : links) {
      String unsuitable = unsuitable(only, link);
      Attached before = attached.get(link.index());
      if (unsuitable != null) {
        if (before != null) {
          drop(before);
        }
        if (!link.loopback() && !holdsAnnounced(link)) {
          left.put(link.index(), new Attachment(link.name(), link.index(), null, unsuitable));
        }
      } else {
        boolean trunk = trunks.contains(link.index());
        BooleanSupplier redirects = () -> XdpFeatures.of(link).redirects();
        suit(before, link, HookChoice.of(mode, link, trunk, redirects));
      }
    }
    failed
        .keySet()
        .retainAll(
            left.values().stream().filter(Attachment::refused).map(Attachment::index).toList());
    publish();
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
    } else if (before.wanted != choices.getFirst().hook() || before.isWorthAnotherTry(link)) {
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

  private static @Nullable String unsuitable(List<String> only, Link link) {
    if (!only.isEmpty() && !only.contains(link.name())) {
      return "not among the requested interfaces";
    }
    if (holdsAnnounced(link)) {
      return "holds announced addresses, and receives no packets";
    }
    if (HeaderlessDevices.is(link)) {
      return link.up() ? null : "down; attached when it comes up";
    }
    if (link.loopback() || link.arpType() != Link.ETHERNET || link.mac() == null) {
      return "neither an Ethernet nor a layer 3 device";
    }
    if (link.masterIndex() != 0) {
      return "belongs to the device with index "
          + link.masterIndex()
          + ", where the plane is attached";
    }
    return null;
  }

  /** The daemon's own devices, one for each class (docs/how-to/active-active.md#route-classes). */
  private static boolean holdsAnnounced(Link link) {
    return link.name().matches("sluice-(up|backup|drain|last)");
  }

  /** Changes the hook: detaches the old one once the new one is attached. */
  private void exchange(Attached before, Link link, List<HookChoice> choices) {
    attached.remove(link.index());
    attach(link, choices);
    Attached now = attached.get(link.index());
    for (HookLink hookLink : before.hookLinks) {
      BpfLink old = hookLink.link();
      if (now == null || now.hookLinks.stream().noneMatch(p -> p.hook() == hookLink.hook())) {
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
        if (choice.hook().isXdp()) {
          writeDevice(link, choice.hook());
        }
        List<HookLink> made = new ArrayList<>();
        made.add(hookLinks.attach(link.index(), choice.hook(), program(link, choice.hook())));
        if (choice.hook().isXdp()) {
          refusals.add(attachSender(link, made));
        } else if (refusals.isEmpty()) {
          refusals.addAll(before(link));
        }
        String reason =
            refusals.isEmpty()
                ? choice.reason()
                : choice.reason() + "; " + String.join("; ", refusals);
        attached.put(
            link.index(),
            new Attached(
                link.name(), link.index(), choices.getFirst().hook(), link.mtu(), made, reason));
        writeDevice(link, choice.hook());
        LOG.log(
            System.Logger.Level.INFO,
            "forwarding on {0} by {1}: {2}",
            link.name(),
            choice.hook().label(),
            reason);
        return;
      } catch (UnsupportedKernelException | SyscallException | BpfException e) {
        refusals.add(
            choice.hook().label() + " was refused: " + HookRefusal.words(e, choice.hook(), link));
        if (mode == XdpMode.NATIVE && HookRefusal.isOccupied(e)) {
          break; // The mode that was asked for may still become possible.
        }
      }
    }
    devices.forget(link.index());
    String why = String.join("; ", refusals);
    left.put(link.index(), new Attachment(link.name(), link.index(), null, why, true));
    if (!why.equals(failed.put(link.index(), why))) {
      LOG.log(System.Logger.Level.WARNING, "not forwarding on {0}: {1}", link.name(), why);
    }
  }

  private BpfProgram program(Link link, Hook hook) {
    if (hook.isXdp()) {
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
        return "what XDP cannot send leaves behind it by " + hook.label();
      } catch (UnsupportedKernelException | SyscallException | BpfException e) {
        refusals.add(hook.label() + " was refused: " + HookRefusal.words(e, hook, link));
      }
    }
    return "packets are lost that need fragments, or leave by devices without XDP: "
        + String.join("; ", refusals);
  }

  /** A foreign XDP program runs before tc: the plane never sees what it drops or redirects. */
  private List<String> before(Link link) {
    BpfProgram.ProgramInfo other = BpfProgram.onXdpOf(link.index());
    return other == null || isOurs(link.index(), other)
        ? List.of()
        : List.of(
            HookRefusal.described(other)
                + " has its packets first (ip -d link show "
                + link.name()
                + ")");
  }

  /** The plane's own program at the old hook, which is detached once the new one is attached. */
  private boolean isOurs(int ifindex, BpfProgram.ProgramInfo program) {
    return hookLinks.has(ifindex, Hook.XDP_NATIVE, program)
        || hookLinks.has(ifindex, Hook.XDP_GENERIC, program);
  }

  /** Whether a plane in this directory has programs on any device. */
  static boolean isPinned(BpfFs fs, Path directory) {
    return fs.list(directory).stream().anyMatch(file -> file.startsWith(HookLinks.LINK));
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
        file -> file.startsWith(LocalTraffic.LINK));
  }

  private void writeDevice(Link link, Hook hook) {
    MacAddress mac = link.mac();
    if (mac != null && !hook.isXdp() && "macvlan".equals(link.kind())) {
      devices.writeVirtualMac(link.index(), mac);
      return;
    }
    if (mac == null || !hook.isXdp()) {
      devices.forget(link.index());
      return;
    }
    boolean inDriver = hook == Hook.XDP_NATIVE;
    devices.write(
        link.index(),
        mac,
        inDriver && link.kind() == null,
        !inDriver || XdpFeatures.of(link).takesFrames());
  }

  private void publish() {
    List<Attachment> all = new ArrayList<>();
    for (Attached a : attached.values()) {
      all.add(new Attachment(a.name, a.ifindex, a.hook().label(), a.reason));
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
