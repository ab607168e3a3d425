package dev.sluice.discovery;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Validates the {@code real_server file} sources of a configuration for {@code sluice check}. It
 * reads each file as the daemon would, on the caller's thread, and turns every fault into a
 * warning.
 */
public final class ServerListFileValidator {
  private final LoadResult loaded;
  private final List<Diagnostic> diagnostics;

  /** The messages already reported, since several services may use the same file. */
  private final Set<String> reported = new HashSet<>();

  private ServerListFileValidator(LoadResult loaded) {
    this.loaded = loaded;
    this.diagnostics = new ArrayList<>(loaded.diagnostics());
  }

  /**
   * Returns the load result with a warning added for each fault in the server files. Whether the
   * configuration is accepted does not change.
   */
  public static LoadResult addTo(LoadResult loaded) {
    var check = new ServerListFileValidator(loaded);
    for (VirtualServer service : loaded.configuration().virtualServers()) {
      for (ServerSource source : service.sources()) {
        if (source.origin().kind() == ServerSource.Kind.FILE) {
          check.read(service, source);
        }
      }
    }
    return new LoadResult(
        loaded.configuration(),
        check.diagnostics,
        loaded.verdict(),
        loaded.positions(),
        loaded.onIpvs(),
        loaded.text());
  }

  private void read(VirtualServer service, ServerSource source) {
    try {
      Path file = Path.of(source.origin().name());
      if (!Files.isRegularFile(file)) {
        return; // The loader has already reported this.
      }
      ServerListing listing = ServerListFileReader.read(file);
      ServerListing.Accepted accepted =
          listing.accept(
              source.origin().ipv6(),
              ServerAddressFilter.forLocalHost(Set.of(service.address())),
              List.of());
      ServerListing.TruncationHint hint = listing.truncationHint();
      if (hint != null) {
        String effect = "the daemon uses it only if it removes no server";
        warn(service, source, hint.fact(), effect, hint.remedy());
      }
      accepted.ignored().forEach(d -> warn(service, source, d.fact(), "", d.remedy()));
      String twice = ServiceWithDiscoveredServers.duplicateWarning(source, accepted.servers());
      if (twice != null) {
        warn(service, source, twice, "", "list it once");
      }
      String port = ServiceWithDiscoveredServers.ignoredPortWarning(source, accepted.servers());
      if (port != null) {
        warn(service, source, port, "", ServiceWithDiscoveredServers.portRemedy(source));
      }
    } catch (ServerSourceException e) {
      String effect = "the daemon keeps the last good list, if it has one";
      warn(service, source, String.valueOf(e.getMessage()), effect, e.remedy());
    } catch (InvalidPathException e) {
      warn(service, source, e.getReason(), "it is not read", "correct the path");
    }
  }

  private void warn(
      VirtualServer service, ServerSource source, String fact, String effect, String remedy) {
    String message = "real_server " + source + ": " + fact;
    String block = "virtual_server " + Addresses.text(service.address()) + " " + service.port();
    if (reported.add(message)) {
      diagnostics.add(
          new Diagnostic(
              Severity.WARNING,
              "server-file",
              loaded.positions().of(block).orElse(null),
              null,
              message,
              effect,
              remedy,
              false,
              List.of()));
    }
  }
}
