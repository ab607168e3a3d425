package dev.sluice.daemon.reload;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.ConnectionSync;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.copy.CopySettings;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Refuses a file that would stop the UDP copies of adverts for an instance that receives nothing
 * else, because a filter drops VRRP. That instance would become a second master.
 */
final class FilteredVrrpRule {
  private FilteredVrrpRule() {}

  /**
   * Returns why the file must not run without {@code --force}, or null if it may run.
   *
   * @param copyPorts the instances that receive only copies, by name, each with the copies' port
   * @param verb {@code reload} or {@code apply}
   */
  static @Nullable Diagnosis refusal(
      Map<String, Integer> copyPorts, Configuration next, String verb) {
    for (VrrpInstance instance : next.vrrpInstances()) {
      Integer port = copyPorts.get(instance.name());
      String change = port == null ? null : changeThatStopsCopies(instance, port, next);
      if (change != null) {
        return new Diagnosis(
            "vrrp_instance %s gets the master's adverts only as copies on UDP port %d, and would become a second master, because the file %s"
                .formatted(instance.name(), port, change),
            "first allow IP protocol 112 (VRRP) between the directors; if the change is intended, "
                + ReloadAnswer.forceCommand(verb));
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
    return CopySettings.usesVirtualDevice(instance) ? "adds use_vmac or use_ipvlan" : null;
  }
}
