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

/** Reads the server files of a configuration as the daemon would, for {@code sluice check}. */
public final class ServerFileCheck {
  private final LoadResult loaded;
  private final List<Diagnostic> all;

  /** Several services may name one file. */
  private final Set<String> reported = new HashSet<>();

  private ServerFileCheck(LoadResult loaded) {
    this.loaded = loaded;
    this.all = new ArrayList<>(loaded.diagnostics());
  }

  /** The result with a warning for each fault of these files; its verdict stays. */
  public static LoadResult addTo(LoadResult loaded) {
    var check = new ServerFileCheck(loaded);
    for (VirtualServer service : loaded.configuration().virtualServers()) {
      for (ServerSource source : service.sources()) {
        if (source.origin().kind() == ServerSource.Kind.FILE) {
          check.read(service, source);
        }
      }
    }
    return new LoadResult(
        loaded.configuration(),
        check.all,
        loaded.verdict(),
        loaded.positions(),
        loaded.onIpvs(),
        loaded.text());
  }

  private void read(VirtualServer service, ServerSource source) {
    try {
      Path file = Path.of(source.origin().name());
      if (!Files.isRegularFile(file)) {
        return; // The loader has said so.
      }
      Listing listing = ServerFile.read(file);
      Listing.Accepted accepted =
          listing.accept(
              source.origin().ipv6(), UnusableAddresses.here(Set.of(service.address())), List.of());
      Listing.Doubt doubt = listing.doubt();
      if (doubt != null) {
        String effect = "the daemon uses it only if it removes no server";
        warn(service, source, doubt.fact(), effect, doubt.remedy());
      }
      String ignored = accepted.ignored();
      if (ignored != null) {
        warn(service, source, ignored, "", Listing.NAME_SERVERS);
      }
      String twice = FoundServers.listedTwice(source, accepted.servers());
      if (twice != null) {
        warn(service, source, twice, "", "list it once");
      }
      String port = FoundServers.ignoredPort(source, accepted.servers());
      if (port != null) {
        warn(service, source, port, "", FoundServers.portRemedy(source));
      }
    } catch (SourceException e) {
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
      all.add(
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
