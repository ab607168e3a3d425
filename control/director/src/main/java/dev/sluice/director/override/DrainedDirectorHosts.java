package dev.sluice.director.override;

import dev.sluice.api.override.DrainedMachine;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServiceIds;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes drained real servers that run on the same host as a director of the cluster. Status
 * reports and error messages use this to suggest the command that undrains the director together
 * with its server.
 */
public final class DrainedDirectorHosts {
  private DrainedDirectorHosts() {}

  /** Returns the director on a drained server's host, or null if the host is not a director. */
  public static @Nullable DrainedMachine ofServer(Configuration running, InetAddress server) {
    var cluster = running.cluster();
    return cluster == null
        ? null
        : cluster
            .entryOf(server, null)
            .map(entry -> new DrainedMachine(entry.name(), entry.equals(cluster.self())))
            .orElse(null);
  }

  /**
   * Returns the advice for bringing back a peer that is drained, or that is on standby because a
   * switchover has moved its VIPs away. If the peer's host is also a drained real server, the
   * advice covers that server too.
   */
  public static String undrainAdvice(Configuration running, RuntimeOverrides overrides, Peer peer) {
    var cluster = running.cluster();
    var entry = cluster == null ? null : cluster.entryOf(peer.address(), peer.name()).orElse(null);
    return entry != null && isDrained(overrides, entry.address())
        ? new DrainedMachine(entry.name(), false).remedy()
        : "run 'sluice undrain director' there";
  }

  private static boolean isDrained(RuntimeOverrides overrides, InetAddress server) {
    return overrides.compact().hasAddress(server)
        || overrides.all().stream()
            .anyMatch(o ->
                o.admin() != null
                    && o.real() != null
                    && ServiceIds.server(o.real()).address().equals(server));
  }
}
