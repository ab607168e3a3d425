package dev.sluice.plane.xdp.attach;

import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.LinkStack;
import dev.sluice.linux.netlink.XdpFeatures;
import dev.sluice.lvs.Plane.Attachment;
import dev.sluice.plane.xdp.route.HeaderlessDevices;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The hook for a device, and the reason. */
record HookChoice(Hook hook, String reason) {
  /**
   * The questions to a device's driver; they are asked only where XDP is wanted.
   *
   * @param redirects whether a program on it can send frames out of other devices
   * @param hidesTags whether it removes VLAN tags before XDP
   */
  record Driver(Predicate<Link> redirects, Predicate<Link> hidesTags) {
    static final Driver LIVE =
        new Driver(link -> XdpFeatures.of(link).redirects(), XdpFeatures::hidesTags);
  }

  /** The hooks to try on a device for which this one is wanted, in order. */
  List<HookChoice> on(Link link, LinkStack stack, Driver driver) {
    if (HeaderlessDevices.is(link)) {
      return byTc("it has no Ethernet header: tc adds one");
    }
    if (!hook.isXdp()) {
      return byTc(reason);
    }
    String instead = Attachment.INSTEAD_OF + hook.label();
    String obstacle = obstacle(link, stack, driver);
    if (obstacle != null) {
      return byTc(instead + ", as " + obstacle);
    }
    return hook == Hook.XDP_GENERIC
        ? List.of(this)
        : List.of(this, new HookChoice(Hook.TCX, instead), new HookChoice(Hook.CLSACT, instead));
  }

  private @Nullable String obstacle(Link link, LinkStack stack, Driver driver) {
    boolean inDriver = hook == Hook.XDP_NATIVE;
    // Bonds and hv_netvsc pass the program to their members, the inactive ones too.
    if (inDriver
        && ("bond".equals(link.kind()) || "bridge".equals(link.kind()) || stack.hasMembers(link))) {
      return "its frames arrive on member interfaces";
    }
    if (stack.carriesVlans(link) && driver.hidesTags.test(link)) {
      return "it carries VLANs and hides their tags from XDP; 'ethtool -K %s rxvlan off' allows XDP for untagged frames"
          .formatted(link.name());
    }
    return inDriver && !driver.redirects.test(link)
        ? "the driver cannot send to other devices from XDP"
        : null;
  }

  private static List<HookChoice> byTc(String reason) {
    return List.of(new HookChoice(Hook.TCX, reason), new HookChoice(Hook.CLSACT, reason));
  }
}
