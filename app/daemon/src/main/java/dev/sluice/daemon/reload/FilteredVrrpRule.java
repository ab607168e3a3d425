package dev.sluice.daemon.reload;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.copy.AdvertCopySettings;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a configuration that would cut a backup off from its master on a network that filters
 * VRRP. Directors also send copies of their adverts over UDP. If a firewall drops IP protocol 112,
 * an instance receives only these copies, and a file that stops them would make the instance a
 * second master. {@link ReloadPreview} applies this rule.
 */
final class FilteredVrrpRule {
  private FilteredVrrpRule() {}

  /**
   * Returns why the file must not run without {@code --force}, or null if it may run.
   *
   * @param copyPorts the UDP port of the copies for each instance that receives only copies, by
   *     instance name
   * @param subcommand {@code reload} or {@code apply}, for the message
   */
  static @Nullable Diagnosis refusal(
      Map<String, Integer> copyPorts, Configuration next, String subcommand) {
    for (VrrpInstance instance : next.vrrpInstances()) {
      Integer port = copyPorts.get(instance.name());
      String change = port == null ? null : changeThatStopsCopies(instance, port, next);
      if (change != null) {
        return new Diagnosis(
            "vrrp_instance %s gets the master's adverts only as copies on UDP port %d, and would become a second master, because the file %s"
                .formatted(instance.name(), port, change),
            "first allow IP protocol 112 (VRRP) between the directors; if the change is intended, "
                + ReloadAnswer.forceCommand(subcommand));
      }
    }
    return null;
  }

  private static @Nullable String changeThatStopsCopies(
      VrrpInstance instance, int port, Configuration next) {
    ConnectionSync sync = next.connectionSync();
    if (sync == null) {
      return "turns off connection sync";
    }
    if (sync.port() != port) {
      return "changes the sync port";
    }
    return AdvertCopySettings.usesVirtualDevice(instance) ? "adds use_vmac or use_ipvlan" : null;
  }
}
