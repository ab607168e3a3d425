package dev.sluice.daemon.plane;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Finds the services of a file whose scheduler this kernel's IPVS does not have. */
final class MissingSchedulers {
  private MissingSchedulers() {}

  /**
   * Returns the file with a further IPVS diagnostic for each such service. A service that already
   * runs like this is left to the data plane to report, so that it blocks no other change.
   *
   * @param remedyIfMissing asks the kernel about a scheduler
   */
  static LoadResult addTo(
      LoadResult file, Configuration running, Function<String, Optional<String>> remedyIfMissing) {
    Map<String, Optional<String>> remedies = new HashMap<>();
    remedies.put("maglev", Optional.empty()); // No kernel has it, which the parser has reported.
    List<Diagnostic> all = new ArrayList<>(file.onIpvs());
    Map<VirtualServer.Key, String> before = new HashMap<>();
    running.virtualServers().forEach(s -> before.put(s.key(), s.scheduling().scheduler()));
    for (VirtualServer service : file.configuration().virtualServers()) {
      String scheduler = service.scheduling().scheduler();
      if (!scheduler.equals(before.get(service.key()))) {
        remedies
            .computeIfAbsent(scheduler, remedyIfMissing)
            .ifPresent(remedy -> all.add(unserved(service, remedy)));
      }
    }
    return all.size() == file.onIpvs().size()
        ? file
        : new LoadResult(
            file.configuration(),
            file.diagnostics(),
            file.verdict(),
            file.positions(),
            all,
            file.text());
  }

  private static Diagnostic unserved(VirtualServer service, String remedy) {
    return new Diagnostic(
        Diagnostic.Severity.ERROR,
        LoadResult.UNSERVED_BY_IPVS,
        /* position= */ null,
        /* sourceLine= */ null,
        "virtual_server %s has lb_algo %s, but this kernel cannot load the module ip_vs_%<s"
            .formatted(service.key(), service.scheduling().scheduler()),
        "nobody is served",
        remedy,
        /* counted= */ false,
        List.of());
  }
}
