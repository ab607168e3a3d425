package dev.sluice.diagnose.machine;

import dev.sluice.linux.Ipv6DefaultRoutes;
import dev.sluice.linux.Sysctl;
import dev.sluice.lvs.Permanent;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The command that lets the kernel forward packets. A kernel that forwards IPv6 ignores router
 * advertisements, and when that is switched on it removes the default routes learned from them (its
 * function rt6_purge_dflt_routers): on those devices {@code accept_ra} has to be set to 2 first.
 */
public final class ForwardingRemedy {
  /** The setting that forwards IPv4. */
  public static final String IPV4 = "net.ipv4.ip_forward";

  /** The setting that forwards IPv6. */
  public static final String IPV6 = "net.ipv6.conf.all.forwarding";

  private ForwardingRemedy() {}

  /**
   * The command for this machine in its present state.
   *
   * @param setting {@link #IPV4}, {@link #IPV6} or an interface's
   */
  public static String of(String setting) {
    return of(setting, setting.equals(IPV6) ? Ipv6DefaultRoutes.read().learned() : List.of());
  }

  /**
   * The command for known devices.
   *
   * @param learned devices with a default route from router advertisements
   */
  public static String of(String setting, List<String> learned) {
    return Permanent.sysctl(
        (setting.equals(IPV6) && !learned.isEmpty() ? heeding(learned) + " " : "")
            + setting
            + "=1");
  }

  /**
   * The settings with which these devices accept router advertisements although the machine
   * forwards.
   */
  public static String heeding(List<String> devices) {
    return devices.stream()
        .map(device -> Sysctl.dotted("ipv6", device, "accept_ra") + "=2")
        .collect(Collectors.joining(" "));
  }
}
