package dev.sluice.diagnose.host;

import dev.sluice.linux.Ipv6DefaultRoutes;
import dev.sluice.linux.Sysctl;
import dev.sluice.lvs.PersistentFixCommands;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Builds the sysctl command that turns on IP forwarding, which problems and {@code sluice doctor}
 * suggest to the operator.
 *
 * <p>IPv6 needs care. A kernel that forwards IPv6 ignores router advertisements, and when
 * forwarding is turned on, it removes the default routes learned from them (in its function
 * rt6_purge_dflt_routers). The command therefore first sets {@code accept_ra} to 2 on the affected
 * devices.
 */
public final class ForwardingRemedy {
  /** The setting that forwards IPv4. */
  public static final String IPV4 = "net.ipv4.ip_forward";

  /** The setting that forwards IPv6. */
  public static final String IPV6 = "net.ipv6.conf.all.forwarding";

  private ForwardingRemedy() {}

  /**
   * Returns the command that turns on a forwarding sysctl, given this host's current default
   * routes.
   *
   * @param setting {@link #IPV4}, {@link #IPV6} or the forwarding sysctl of one interface
   */
  public static String of(String setting) {
    return of(setting, setting.equals(IPV6) ? Ipv6DefaultRoutes.read().learned() : List.of());
  }

  /**
   * Returns the command that turns on a forwarding sysctl and keeps the default routes of the given
   * devices.
   *
   * @param learned the devices that have a default route from router advertisements
   */
  public static String of(String setting, List<String> learned) {
    return PersistentFixCommands.sysctl(
        (setting.equals(IPV6) && !learned.isEmpty() ? acceptRaSettings(learned) + " " : "")
            + setting
            + "=1");
  }

  /**
   * Returns the sysctl assignments that make these devices accept router advertisements although
   * the host forwards.
   */
  public static String acceptRaSettings(List<String> devices) {
    return devices.stream()
        .map(device -> Sysctl.dotted("ipv6", device, "accept_ra") + "=2")
        .collect(Collectors.joining(" "));
  }
}
