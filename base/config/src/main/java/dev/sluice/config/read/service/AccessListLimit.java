package dev.sluice.config.read.service;

import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.config.text.DiagnosticCollector;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Reports {@code allow} and {@code deny} lists that cannot fit into the data plane. The data plane
 * never admits a client that a list denies, so a service whose list does not fit refuses clients.
 */
final class AccessListLimit {
  /** The size of the map {@code access} in the BPF programs, which all services share. */
  static final int MAX_PREFIXES = 65_536;

  private AccessListLimit() {}

  static void check(Configuration configuration, DiagnosticCollector diagnostics) {
    long prefixes = 0;
    for (VirtualServer service : configuration.virtualServers()) {
      var limits = service.limits();
      if (!limits.allow().isEmpty() || !limits.deny().isEmpty()) {
        prefixes +=
            Stream.concat(limits.allow().stream(), limits.deny().stream()).distinct().count();
      }
    }
    if (prefixes > MAX_PREFIXES) {
      diagnostics.error(
          null,
          LoadResult.ACCESS_LISTS_TOO_LONG,
          String.format(
              Locale.ROOT,
              "the allow and deny lists of all services have %,d prefixes, but at most %,d fit",
              prefixes,
              MAX_PREFIXES),
          "a service whose lists do not fit refuses its clients",
          "merge neighboring networks, or remove some; a list counts once for each service that has it");
    }
  }
}
