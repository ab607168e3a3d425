package dev.sluice.vrrp.driver;

import dev.sluice.config.model.vrrp.VrrpInstance;
import java.util.Optional;

/** Options that are not built; an instance that needs one stays in FAULT. */
final class UnsupportedOptions {
  private UnsupportedOptions() {}

  /** Why this instance cannot be served, in a sentence; empty: it can. */
  static Optional<String> reason(VrrpInstance instance) {
    if (instance.interfaceName() == null && instance.transport().unicastSource() == null) {
      return Optional.of("without an interface a unicast_src_ip is needed");
    }
    return Optional.empty();
  }
}
