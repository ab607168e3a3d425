package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.netlink.Link;
import dev.sluice.plane.xdp.options.XdpMode;
import dev.sluice.plane.xdp.route.HeaderlessDevices;
import java.util.List;
import java.util.function.BooleanSupplier;

/** The hook for a device, and the reason. */
record HookChoice(Hook hook, String reason) {
  private static final String CANNOT_REDIRECT = "the driver cannot send to other devices from XDP";

  /**
   * The hooks to try, in order.
   *
   * @param trunk there are VLAN devices above this one
   * @param redirects whether a program on it can send frames out of other devices; asked where it
   *     matters
   */
  static List<HookChoice> of(XdpMode mode, Link link, boolean trunk, BooleanSupplier redirects) {
    if (HeaderlessDevices.is(link)) {
      return byTc("it has no Ethernet header: tc adds one");
    }
    String asked =
        trunk
            ? "requested; it carries VLANs, so XDP needs 'ethtool -K "
                + link.name()
                + " rxvlan off'"
            : "asked for";
    return switch (mode) {
      case NATIVE -> {
        if (!redirects.getAsBoolean()) {
          yield byTc(CANNOT_REDIRECT + ", as requested");
        }
        String instead = "native XDP was requested";
        yield List.of(
            new HookChoice(Hook.XDP_NATIVE, asked),
            new HookChoice(Hook.TCX, instead),
            new HookChoice(Hook.CLSACT, instead));
      }
      case GENERIC -> List.of(new HookChoice(Hook.XDP_GENERIC, asked));
      case TC ->
          List.of(
              new HookChoice(Hook.TCX, "asked for"),
              new HookChoice(Hook.CLSACT, "requested, without tcx"));
      case AUTO -> automatic(link, trunk, redirects);
    };
  }

  private static List<HookChoice> automatic(Link link, boolean trunk, BooleanSupplier redirects) {
    if (link.kind() != null) {
      return byTc(
          link.kind() + " is a virtual device: tc preserves segmentation and checksum offloads");
    }
    if (trunk) {
      return byTc("carries VLANs: drivers strip the tags before XDP, but tc still sees them");
    }
    if (!redirects.getAsBoolean()) {
      return byTc(CANNOT_REDIRECT);
    }
    String refused = "the driver does not support XDP";
    return List.of(
        new HookChoice(Hook.XDP_NATIVE, "physical or virtio device: XDP in the driver"),
        new HookChoice(Hook.TCX, refused),
        new HookChoice(Hook.CLSACT, refused));
  }

  private static List<HookChoice> byTc(String reason) {
    return List.of(new HookChoice(Hook.TCX, reason), new HookChoice(Hook.CLSACT, reason));
  }
}
