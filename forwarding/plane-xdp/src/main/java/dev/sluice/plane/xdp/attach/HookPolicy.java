package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkStack;
import dev.sluice.lvs.Plane.Attachment;
import dev.sluice.plane.xdp.maps.Programs.Part;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.options.XdpMode;
import dev.sluice.plane.xdp.route.HeaderlessDevices;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which devices get the plane, and at which hook. Attaching or detaching native XDP resets
 * most cards, so neither is done unless the operator has asked for it.
 */
public final class HookPolicy {
  private final Options options;
  private final Set<Integer> inherited;
  private final HookChoice.Driver driver;
  private List<String> nativeXdp;

  HookPolicy(
      Options options, List<String> nativeXdp, Set<Integer> inherited, HookChoice.Driver driver) {
    this.options = options;
    this.nativeXdp = nativeXdp;
    this.inherited = new HashSet<>(inherited);
    this.driver = driver;
  }

  /**
   * The policy of a plane that starts.
   *
   * @param nativeXdp the interfaces that the configuration names
   * @param pins with the links of the plane before it, if any
   */
  public static HookPolicy of(Options options, List<String> nativeXdp, PinDirectory pins) {
    var links = new HookLinks(pins.fs(), pins.path(), HookLinks.LINK);
    return new HookPolicy(
        options, nativeXdp, links.pinnedDevices(Hook.XDP_NATIVE), HookChoice.Driver.LIVE);
  }

  List<String> nativeXdp() {
    return nativeXdp;
  }

  void nativeXdp(List<String> names) {
    nativeXdp = names;
  }

  /** Whether a device is to wait for another XDP program to go, instead of falling back to tc. */
  boolean insistsOnXdp() {
    return options.mode() == XdpMode.NATIVE;
  }

  /** Ends an inheritance once the hook is gone, or the configuration has taken charge of it. */
  void onAttached(Link link, boolean hasNativeXdp) {
    if (!hasNativeXdp || nativeXdp.contains(link.name())) {
      inherited.remove(link.index());
    }
  }

  /** Whether native XDP is chosen or inherited, even if it cannot forward on this device. */
  boolean wantsNativeXdp(Link link) {
    return wanted(link).hook() == Hook.XDP_NATIVE;
  }

  /** The hooks to try, in order. */
  List<HookChoice> choices(Link link, LinkStack stack) {
    return wanted(link).on(link, stack, driver);
  }

  private HookChoice wanted(Link link) {
    return switch (options.mode()) {
      case NATIVE -> new HookChoice(Hook.XDP_NATIVE, "chosen by --xdp-mode");
      case GENERIC -> new HookChoice(Hook.XDP_GENERIC, "chosen by --xdp-mode");
      case TC -> new HookChoice(Hook.TCX, "chosen by --xdp-mode");
      case AUTO -> {
        if (nativeXdp.contains(link.name())) {
          yield new HookChoice(Hook.XDP_NATIVE, "chosen by native_xdp");
        }
        yield inherited.contains(link.index())
            ? new HookChoice(Hook.XDP_NATIVE, Attachment.INHERITED + " from the previous daemon")
            : new HookChoice(Hook.TCX, "the default");
      }
    };
  }

  /** Why a device needs no program; null: it needs one. */
  @Nullable String unsuitable(Link link, LinkStack stack) {
    if (!options.interfaces().isEmpty() && !options.interfaces().contains(link.name())) {
      return "not among the requested interfaces";
    }
    if (holdsAnnounced(link)) {
      return "holds announced addresses, and receives no packets";
    }
    if (link.vrfTable() != 0) {
      return "a VRF: its members receive its packets";
    }
    if (HeaderlessDevices.is(link)) {
      return link.up() ? null : "down; attached when it comes up";
    }
    if (link.loopback() || link.arpType() != Link.ETHERNET || link.mac() == null) {
      return "neither an Ethernet nor a layer 3 device";
    }
    Link lower = stack.link(link.lowerIndex()).orElse(null);
    if (("ipvlan".equals(link.kind()) || "macvlan".equals(link.kind()))
        && lower != null
        && Objects.equals(link.mac(), lower.mac())
        && unsuitable(lower, stack) == null) {
      return "has the MAC of " + lower.name() + ", which processes its frames";
    }
    return stack
        .receiver(link)
        .map(master -> "a member of " + master.name() + ", which receives its frames")
        .orElse(null);
  }

  /** The daemon's own devices, one for each class (docs/reference/announce.md#route-classes). */
  static boolean holdsAnnounced(Link link) {
    return link.name().matches("sluice-(up|backup|drain|last)");
  }

  /** The programs that these devices need first, so that they can be loaded ahead. */
  public Set<Part> parts(List<Link> links) {
    Set<Part> parts = EnumSet.noneOf(Part.class);
    for (Link link : suitable(new LinkStack(links)).toList()) {
      parts.add(Part.TC);
      if (HeaderlessDevices.is(link)) {
        parts.add(Part.BARE);
      }
    }
    if (!xdpDevices(links).isEmpty()) {
      parts.addAll(Set.of(Part.XDP, Part.SENDER));
    }
    return parts;
  }

  /** The devices that get XDP, unless they refuse it. */
  Set<Integer> xdpDevices(List<Link> links) {
    var stack = new LinkStack(links);
    return suitable(stack)
        .filter(link -> choices(link, stack).getFirst().hook().isXdp())
        .map(Link::index)
        .collect(Collectors.toSet());
  }

  private Stream<Link> suitable(LinkStack stack) {
    return stack.links().stream().filter(link -> unsuitable(link, stack) == null);
  }
}
