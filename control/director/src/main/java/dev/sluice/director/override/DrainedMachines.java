package dev.sluice.director.override;

import dev.sluice.api.override.DrainedMachine;
import dev.sluice.config.model.Configuration;
import dev.sluice.director.plan.ServiceIds;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** Recognizes the drained real servers that are directors of the cluster. */
public final class DrainedMachines {
  private DrainedMachines() {}

  /** The machine of a drained server; null if the server is not a director. */
  public static @Nullable DrainedMachine ofServer(Configuration running, InetAddress server) {
    var cluster = running.cluster();
    return cluster == null
        ? null
        : cluster
            .entryOf(server, null)
            .map(entry -> new DrainedMachine(entry.name(), entry.equals(cluster.self())))
            .orElse(null);
  }

  /** What brings back a peer that is drained or on standby, together with its server. */
  public static String remedy(Configuration running, Overrides overrides, Peer peer) {
    var cluster = running.cluster();
    var entry = cluster == null ? null : cluster.entryOf(peer.address(), peer.name()).orElse(null);
    return entry != null && isDrained(overrides, entry.address())
        ? new DrainedMachine(entry.name(), false).remedy()
        : "run 'sluice undrain director' there";
  }

  private static boolean isDrained(Overrides overrides, InetAddress server) {
    return overrides.withoutBlocks().stream()
        .anyMatch(o ->
            o.admin() != null
                && o.real() != null
                && ServiceIds.server(o.real()).address().equals(server));
  }
}
