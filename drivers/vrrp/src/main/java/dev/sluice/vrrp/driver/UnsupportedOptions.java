package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import java.util.Optional;

/**
 * Detects VRRP instance configurations that the driver cannot run. Such an instance stays in FAULT,
 * with the reason as its fault.
 */
final class UnsupportedOptions {
  private UnsupportedOptions() {}

  /** Returns a message that explains why the instance cannot run, or empty if it can. */
  static Optional<String> reason(VrrpInstance instance) {
    if (instance.interfaceName() == null && instance.transport().unicastSource() == null) {
      return Optional.of("without an interface a unicast_src_ip is needed");
    }
    return Optional.empty();
  }
}
