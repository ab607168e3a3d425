package dev.sluice.cli.config;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.driver.HmacKeyStore;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds the keys of {@code auth_hmac} that cannot be read on this host. The result is a warning,
 * because a file may be checked on another host, or by a user who may not read the keys.
 */
final class HmacKeyCheck {
  private HmacKeyCheck() {}

  static List<Diagnostic> warnings(LoadResult loaded) {
    List<Diagnostic> all = new ArrayList<>();
    for (VrrpInstance instance : loaded.configuration().vrrpInstances()) {
      String error = HmacKeyStore.read(List.of(instance)).firstError();
      if (error != null) {
        all.add(
            new Diagnostic(
                Diagnostic.Severity.WARNING,
                "hmac-key-file",
                loaded.positions().of("vrrp_instance " + instance.name()).orElse(null),
                null,
                error,
                "a reload refuses this file, and after a start the instance stays in FAULT",
                "correct the key's file or its path, or remove the key from auth_hmac",
                false,
                List.of()));
      }
    }
    return all;
  }
}
