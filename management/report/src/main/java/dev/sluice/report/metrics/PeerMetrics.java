package dev.sluice.report.metrics;

import dev.sluice.api.config.DriftState;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SyncState;
import dev.sluice.api.status.VrrpReport;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes the Prometheus metrics that show whether the directors of a cluster work as one load
 * balancer: whether each peer is up, whether its services differ from ours, and how many backups
 * could take over. {@link PrometheusMetricsWriter} calls it.
 */
final class PeerMetrics {
  private PeerMetrics() {}

  static void write(StatusReport report, PrometheusTextEncoder out) throws IOException {
    gauge(out, "config_edited", "1: the configuration file was edited and not reloaded.")
        .add(report.editedFiles().isEmpty() ? 0 : 1);
    Map<String, PeerState> peers = new LinkedHashMap<>();
    for (StatusReport.Peer peer : report.peers()) {
      if (peer.state() != null) {
        peers.put(peer.address(), peer.state());
      }
    }
    if (peers.isEmpty()) {
      return;
    }
    each(
        gauge(out, "peer_up", "0: the peer does not answer."),
        peers,
        p -> p.sync() == SyncState.DOWN ? 0 : 1);
    each(
        gauge(
            out,
            "peer_drifted_services",
            "Services that have differed from the peer's for a while."),
        peers,
        p -> p.services() == DriftState.UNKNOWN ? null : p.drifted());
    each(gauge(out, "peer_warnings", "The peer's own warnings."), peers, PeerState::troubleCount);
    var info = gauge(out, "peer_info", "Always 1; the peer's name and version are labels.");
    for (Map.Entry<String, PeerState> peer : peers.entrySet()) {
      String name = Objects.requireNonNullElse(peer.getValue().name(), "");
      String version = Objects.requireNonNullElse(peer.getValue().version(), "");
      info.add(1, "peer", peer.getKey(), "name", name, "version", version);
    }
    var backups = gauge(out, "vrrp_backups", "On the MASTER: the peers that could take over.");
    for (VrrpReport instance : report.vrrp()) {
      if (instance.state() == InstanceState.MASTER) {
        long count =
            peers.values().stream().filter(p -> p.backupOf().contains(instance.name())).count();
        backups.add(count, "instance", instance.name());
      }
    }
  }

  private static PrometheusTextEncoder.Family gauge(
      PrometheusTextEncoder out, String name, String help) {
    return out.family("sluice_" + name, PrometheusTextEncoder.Type.GAUGE, help);
  }

  /** Writes a sample for each peer, except for peers whose value is not known. */
  private static void each(
      PrometheusTextEncoder.Family family,
      Map<String, PeerState> peers,
      Function<PeerState, @Nullable Integer> value)
      throws IOException {
    for (Map.Entry<String, PeerState> peer : peers.entrySet()) {
      Integer known = value.apply(peer.getValue());
      if (known != null) {
        family.add(known, "peer", peer.getKey());
      }
    }
  }
}
