package dev.sluice.cli.doctor;

import dev.sluice.config.PortRange;
import dev.sluice.lvs.Permanent;
import java.util.List;
import java.util.Map;

/** Whether the ports of programs leave enough for full NAT. */
final class PortRangeCheck {
  private PortRangeCheck() {}

  static List<Finding> examine(Map<String, String> sysctls, List<ForwardedService> services) {
    PortRange ports = PortRange.of(sysctls.getOrDefault(PortRange.SYSCTL, ""));
    if (!ports.isNarrow() || services.stream().noneMatch(ForwardedService::localPorts)) {
      return List.of();
    }
    return List.of(
        Finding.warn(
            "full NAT",
            ports.describe() + ": further connections are dropped",
            Permanent.DEFAULT_PORT_RANGE));
  }
}
