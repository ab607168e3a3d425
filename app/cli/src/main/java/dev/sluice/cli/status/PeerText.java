package dev.sluice.cli.status;

import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.text.TextTable;
import java.util.ArrayList;
import java.util.List;

/** The section <i>Peers</i> of {@code status}: a line for each, and its own Trouble below. */
public final class PeerText {
  private PeerText() {}

  /** The lines; {@code wide}: with counters. */
  public static String of(List<StatusReport.Peer> peers, boolean wide) {
    var table = new TextTable("  ");
    for (StatusReport.Peer peer : peers) {
      PeerState state = peer.state();
      table.row(
          state == null || state.name() == null
              ? peer.address()
              : state.name() + " (" + peer.address() + ")",
          state == null ? ways(peer) : state.text().replace(state.name() + " is down", "down"),
          state == null || state.version() == null ? "" : "sluice " + state.version(),
          state == null ? "" : services(state),
          wide ? some("received ", peer.taking().connections(), "") : "",
          wide ? some("sent ", peer.giving().connections(), "") : "",
          some("", peer.unknown(), " of services that are not here"),
          some("", peer.homeless(), " found no room"),
          some("", peer.clashed(), " lost to port clashes"));
      if (state != null) {
        trouble(state).forEach(line -> table.row("    " + line));
      }
      if (state != null && state.sync().equals("down")) {
        table.row("    " + peer.taking().reason());
      } else if (state != null && state.sync().equals("syncing")) {
        table.row("    " + ways(peer));
      }
    }
    return table.text();
  }

  /** The table of {@code get peers}. Scripts wait for its words, so they stay as released. */
  static String table(List<StatusReport.Peer> peers, boolean wide) {
    var table = new TextTable("  ");
    for (StatusReport.Peer peer : peers) {
      table.row(
          peer.address(),
          "its connections here: " + released(peer.taking()),
          "ours there: " + released(peer.giving()),
          wide ? some("taken ", peer.taking().connections(), "") : "",
          wide ? some("sent ", peer.giving().connections(), "") : "",
          some("", peer.unknown(), " of services that are not here"),
          some("", peer.homeless(), " found no room"),
          some("", peer.clashed(), " lost to port clashes"));
    }
    return table.text();
  }

  private static String released(StatusReport.Way way) {
    return way.state().equals("in_step") ? "in step" : way(way);
  }

  private static String services(PeerState state) {
    return switch (state.services()) {
      case "same" -> state.site() == null ? "same services" : "no drift";
      case "different" ->
          state.drifted() == 1 ? "1 service differs" : state.drifted() + " services differ";
      default -> state.sync().equals("in_sync") ? "services not compared" : "";
    };
  }

  private static List<String> trouble(PeerState state) {
    List<String> lines = new ArrayList<>();
    state.trouble().forEach(warning -> lines.add("its Trouble: " + warning));
    int more = state.troubleCount() == null ? 0 : state.troubleCount() - lines.size();
    if (more > 0) {
      lines.add("and " + more + " more: run 'sluice status' there");
    }
    return lines;
  }

  private static String ways(StatusReport.Peer peer) {
    return "receiving: " + way(peer.taking()) + "; sending: " + way(peer.giving());
  }

  private static String way(StatusReport.Way way) {
    return switch (way.state()) {
      case "in_step" -> "in sync";
      case "snapshot" ->
          way.reason().isEmpty() ? way.connections() + " connections so far" : way.reason();
      default -> "no: " + way.reason();
    };
  }

  private static String some(String before, long amount, String after) {
    return amount == 0 ? "" : before + amount + after;
  }
}
