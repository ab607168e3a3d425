package dev.sluice.cli.config;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import dev.sluice.config.LoadVerdict;
import dev.sluice.config.model.global.ApiSettings;
import dev.sluice.config.model.global.Cluster;
import dev.sluice.daemon.process.RunOptions.PlaneKind;
import dev.sluice.linux.Addresses;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Extends {@code sluice check} to the parts of a cluster's file that this director skips. A
 * director ignores the lines of other sites (data centers), so this class loads the file again as
 * each of their directors, and adds the new diagnostics.
 */
final class OtherSitesCheck {
  private OtherSitesCheck() {}

  /**
   * Adds the diagnostics that only directors of other sites get, and those about a peer that cannot
   * or does not serve the HTTP API.
   */
  static LoadResult addTo(LoadResult here, Path file, @Nullable PlaneKind plane) {
    Cluster cluster = here.configuration().cluster();
    if (cluster == null || cluster.self() == null || !Files.isRegularFile(file)) {
      return here;
    }
    List<Diagnostic> all = new ArrayList<>(here.diagnostics());
    Set<String> known = new HashSet<>(all.stream().map(OtherSitesCheck::identity).toList());
    LoadVerdict verdict = here.verdict();
    ApiSettings api = here.configuration().api();
    for (Cluster.Director director : cluster.directors()) {
      boolean sameSite = cluster.directorsOfLocalSite().contains(director);
      if (!sameSite || (api != null && !director.equals(cluster.self()))) {
        LoadResult there =
            ConfigChecker.forPlane(
                ConfigLoader.load(file, ConfigEnvironment.ofDirector(director.name())), plane);
        for (Diagnostic d : there.diagnostics()) {
          if ((!sameSite || d.code().equals(LoadResult.LISTENS_ELSEWHERE))
              && known.add(identity(d))) {
            all.add(attributeTo(director, d));
          } else if (api != null
              && d.code().equals(LoadResult.NO_LISTEN)
              && known.add(identity(d))) {
            all.add(withoutListener(director, d, api.listeners().getFirst().port()));
          }
        }
        if (!sameSite) {
          verdict =
              new LoadVerdict(
                  verdict.exitStatus() == 0 ? there.verdict().exitStatus() : verdict.exitStatus(),
                  verdict.startable() && there.verdict().startable());
        }
      }
    }
    return new LoadResult(
        here.configuration(), all, verdict, here.positions(), here.onIpvs(), here.text());
  }

  private static String identity(Diagnostic d) {
    return d.position() + " " + d.message();
  }

  /**
   * Reports a peer without an API listener. The severity is only INFO, because the file works, and
   * the peer may be meant to serve no HTTP.
   */
  private static Diagnostic withoutListener(Cluster.Director peer, Diagnostic d, int port) {
    return new Diagnostic(
        Diagnostic.Severity.INFO,
        d.code(),
        d.position(),
        d.sourceLine(),
        "on " + peer.name() + ": " + d.message(),
        d.consequence(),
        "add a line for it: @"
            + peer.name()
            + " listen "
            + Addresses.endpoint(peer.address(), port),
        false,
        d.notes());
  }

  private static Diagnostic attributeTo(Cluster.Director director, Diagnostic d) {
    return new Diagnostic(
        d.severity(),
        d.code(),
        d.position(),
        d.sourceLine(),
        "on " + director.name() + ": " + d.message(),
        d.consequence(),
        d.remedy(),
        d.counted(),
        d.notes());
  }
}
