package dev.sluice.cli.status;

import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SyncState;
import dev.sluice.cli.text.ProblemEntry;
import dev.sluice.cli.text.ShownRemedies;
import dev.sluice.cli.text.TextTable;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The section <i>Peers</i> of {@code status}: a line for each, and its own Trouble below. */
public final class PeerText {
  private PeerText() {}

  /** The lines; {@code wide}: with counters. */
  public static String of(StatusReport report, Instant now, boolean wide, ShownRemedies remedies) {
    var table = new TextTable("  ");
    boolean hasServices = !StatusText.onlyMovesAddresses(report);
    for (StatusReport.Peer peer : report.peers()) {
      PeerState state = peer.state();
      table.row(
          label(peer),
          state == null ? ways(peer) : state.text(),
          state == null || state.version() == null ? "" : "sluice " + state.version(),
          state == null ? "" : services(state, hasServices),
          wide ? some("received ", peer.taking().connections(), "") : "",
          wide ? some("sent ", peer.giving().connections(), "") : "",
          some("", peer.unknown(), " connections of services that this director lacks"),
          some("", peer.homeless(), " connections did not fit into the table"),
          some("", peer.clashed(), " connections lost to port conflicts"));
      troubleRows(table, state, now, remedies);
      if (state != null && state.sync() == SyncState.DOWN) {
        table.row("    " + peer.taking().reason());
      } else if (state != null && state.sync() == SyncState.SYNCING) {
        table.row("    " + ways(peer));
      }
    }
    return table.text();
  }

  /** The table of {@code get peers}, which shows each direction of connection sync. */
  static String table(List<StatusReport.Peer> peers, Instant now, boolean wide) {
    var remedies = new ShownRemedies();
    var table = new TextTable("  ");
    for (StatusReport.Peer peer : peers) {
      table.row(
          label(peer),
          "receiving: " + way(peer.taking()),
          "sending: " + way(peer.giving()),
          wide ? some("received ", peer.taking().connections(), "") : "",
          wide ? some("sent ", peer.giving().connections(), "") : "",
          some("", peer.unknown(), " connections of services that this director lacks"),
          some("", peer.homeless(), " connections did not fit into the table"),
          some("", peer.clashed(), " connections lost to port conflicts"));
      troubleRows(table, peer.state(), now, remedies);
    }
    return table.text();
  }

  private static String label(StatusReport.Peer peer) {
    PeerState state = peer.state();
    return state == null || state.name() == null
        ? peer.address()
        : state.name() + " (" + peer.address() + ")";
  }

  private static String services(PeerState state, boolean hasServices) {
    return switch (state.services()) {
      case SAME -> !hasServices ? "" : state.site() == null ? "same services" : "no drift";
      case DIFFERENT ->
          state.drifted() == 1 ? "1 service differs" : state.drifted() + " services differ";
      default -> state.sync() == SyncState.IN_SYNC ? "services not compared" : "";
    };
  }

  private static void troubleRows(
      TextTable table, @Nullable PeerState state, Instant now, ShownRemedies remedies) {
    if (state == null) {
      return;
    }
    int more = Objects.requireNonNullElse(state.troubleCount(), 0);
    for (ProblemGroup group : state.problemGroups()) {
      table.row("    its Trouble: " + group.line());
      table.row(
          "        "
              + new ProblemEntry(group, null).heading(now)
              + "; remedy there: "
              + remedies.once(group.problem().remedy(), group.problem().code()));
      more -= group.count();
    }
    if (more > 0) {
      table.row("    and " + more + " more: run 'sluice status' there");
    }
  }

  private static String ways(StatusReport.Peer peer) {
    return "receiving: " + way(peer.taking()) + "; sending: " + way(peer.giving());
  }

  private static String way(StatusReport.Way way) {
    return switch (way.state()) {
      case IN_STEP -> "in sync";
      case SNAPSHOT ->
          way.reason().isEmpty() ? way.connections() + " connections so far" : way.reason();
      default -> "no: " + way.reason();
    };
  }

  private static String some(String before, long amount, String after) {
    return amount == 0 ? "" : before + amount + after;
  }
}
