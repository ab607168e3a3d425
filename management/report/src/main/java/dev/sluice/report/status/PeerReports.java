package dev.sluice.report.status;

import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.director.DirectorView;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.connection.SharedConnection.Server;
import dev.sluice.sync.SyncSnapshot;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The status's part about directors that connections are shared with. */
final class PeerReports {
  /** {@code sluice doctor} finds them by it. */
  private static final String PREFIX = "connection_sync: ";

  /** The most missing servers that are named: one is enough to begin with. */
  private static final int MOST = 5;

  private PeerReports() {}

  static List<StatusReport.Peer> of(@Nullable SyncSnapshot snapshot, DirectorView view) {
    if (snapshot == null) {
      return List.of();
    }
    var states = new PeerStates(snapshot.peers(), view);
    return snapshot.peers().stream().map(p -> peer(p, states.of(p))).toList();
  }

  private static StatusReport.Peer peer(SyncSnapshot.Peer p, PeerState state) {
    return new StatusReport.Peer(
        Addresses.text(p.address()),
        way(p.taking()),
        way(p.giving()),
        p.unknown(),
        p.homeless(),
        p.clashed(),
        state);
  }

  private static StatusReport.Way way(SyncSnapshot.Way w) {
    Duration behind = w.behind();
    return new StatusReport.Way(
        StatusReports.word(w.stage()),
        w.reason(),
        w.connections(),
        behind == null ? null : behind.toNanos() / 1e6);
  }

  static List<String> warnings(
      @Nullable SyncSnapshot snapshot, List<Server> missing, DirectorView view) {
    if (snapshot == null) {
      return List.of();
    }
    List<String> warnings = new ArrayList<>();
    if (!snapshot.fault().isEmpty()) {
      warnings.add(PREFIX + snapshot.fault());
    } else if (snapshot.port() != 0 && snapshot.peers().isEmpty()) {
      warnings.add(
          PREFIX
              + "no other director is named, so connections break if this one fails; remedy: write 'peer"
              + " ADDRESS' into the block, for each of the others");
    }
    var states = new PeerStates(snapshot.peers(), view);
    for (SyncSnapshot.Peer p : snapshot.peers()) {
      String unready = states.unreadiness(p);
      if (unready != null) {
        warnings.add(PREFIX + unready);
      }
      String peer = Addresses.text(p.address());
      if (states.isDown(p)) {
        warnings.add(
            PREFIX + states.down(p) + "; remedy: check " + peer + ": " + p.taking().reason());
      } else if (p.tried() && p.taking().stage() == SyncSnapshot.Stage.APART) {
        warnings.add(
            PREFIX
                + "connections of "
                + peer
                + " are not in sync here, and would break if it failed: "
                + p.taking().reason());
      } else if (p.tried() && p.giving().stage() == SyncSnapshot.Stage.APART) {
        warnings.add(
            PREFIX
                + "connections from here are not known at "
                + peer
                + ", and would break if this director failed; remedy: see why by 'sluice get peers' there");
      }
    }
    view.peerDifferences().forEach(difference -> warnings.add(PREFIX + difference));
    missing.stream()
        .limit(MOST)
        .map(server ->
            PREFIX
                + "connections go to "
                + server.real()
                + " in "
                + server.service()
                + ", which the configuration here does not have: they would break if this director"
                + " took over; remedy: compare the configurations of both")
        .forEach(warnings::add);
    return warnings;
  }
}
