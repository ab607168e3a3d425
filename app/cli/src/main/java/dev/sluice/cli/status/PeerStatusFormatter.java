package dev.sluice.cli.status;

import dev.sluice.api.problem.ProblemGroup;
import dev.sluice.api.status.PeerState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.SyncState;
import dev.sluice.cli.text.ProblemEntry;
import dev.sluice.cli.text.RemedyDeduplicator;
import dev.sluice.cli.text.SharedProblems;
import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.Wording;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Formats the other directors of the cluster for {@code sluice status}, {@code sluice get peers}
 * and {@code sluice top}. Each peer gets one line with its state of connection sync, followed by
 * the problems that the peer reports.
 */
public final class PeerStatusFormatter {
  private PeerStatusFormatter() {}

  /**
   * Returns the section <i>Peers</i> of the status. With {@code wide}, the lines include the
   * numbers of connections sent and received.
   */
  public static String of(
      StatusReport report, Instant now, boolean wide, RemedyDeduplicator remedies) {
    var table = new TextTable("  ");
    boolean hasServices = !StatusReportFormatter.isVrrpOnly(report);
    var shared = new SharedProblems(report.peers(), report.problems());
    for (StatusReport.Peer peer : report.peers()) {
      PeerState state = peer.state();
      table.row(
          label(peer),
          state == null ? describeBothDirections(peer) : state.text(),
          state == null || state.version() == null ? "" : "sluice " + state.version(),
          state == null ? "" : services(state, hasServices),
          wide ? countIfNonZero("received ", peer.taking().connections(), "") : "",
          wide ? countIfNonZero("sent ", peer.giving().connections(), "") : "",
          countIfNonZero("", peer.unknown(), " connections of services that this director lacks"),
          countIfNonZero("", peer.homeless(), " connections did not fit into the table"),
          countIfNonZero("", peer.clashed(), " connections lost to port conflicts"));
      appendProblemRows(table, state, shared, now, remedies);
      if (state != null && state.sync() == SyncState.DOWN) {
        table.row("    " + peer.taking().reason());
      } else if (state != null && state.sync() == SyncState.SYNCING) {
        table.row("    " + describeBothDirections(peer));
      }
    }
    appendSharedRows(table, shared, now, remedies);
    return table.text();
  }

  /**
   * Returns the table of {@code sluice get peers}, which shows both directions of connection sync.
   */
  static String table(List<StatusReport.Peer> peers, Instant now, boolean wide) {
    var remedies = new RemedyDeduplicator();
    var shared = new SharedProblems(peers, List.of());
    var table = new TextTable("  ");
    for (StatusReport.Peer peer : peers) {
      table.row(
          label(peer),
          "receiving: " + describeDirection(peer.taking()),
          "sending: " + describeDirection(peer.giving()),
          wide ? countIfNonZero("received ", peer.taking().connections(), "") : "",
          wide ? countIfNonZero("sent ", peer.giving().connections(), "") : "",
          countIfNonZero("", peer.unknown(), " connections of services that this director lacks"),
          countIfNonZero("", peer.homeless(), " connections did not fit into the table"),
          countIfNonZero("", peer.clashed(), " connections lost to port conflicts"));
      appendProblemRows(table, peer.state(), shared, now, remedies);
    }
    appendSharedRows(table, shared, now, remedies);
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
      case DIFFERENT -> Wording.count(state.drifted(), "service differs", "services differ");
      default -> state.sync() == SyncState.IN_SYNC ? "services not compared" : "";
    };
  }

  /**
   * Appends the problems that a peer reports, each with its fix, and the number of further problems
   * that the peer did not send.
   */
  private static void appendProblemRows(
      TextTable table,
      @Nullable PeerState state,
      SharedProblems shared,
      Instant now,
      RemedyDeduplicator remedies) {
    if (state == null) {
      return;
    }
    int more = Objects.requireNonNullElse(state.troubleCount(), 0);
    for (ProblemGroup group : state.problemGroups()) {
      if (!shared.isShared(group)) {
        table.row("    its Trouble: " + group.line());
        table.row(remedyRow(group, now, remedies));
      }
      more -= group.count();
    }
    if (more > 0) {
      table.row("    and " + more + " more: run 'sluice status' there");
    }
  }

  private static void appendSharedRows(
      TextTable table, SharedProblems shared, Instant now, RemedyDeduplicator remedies) {
    for (SharedProblems.Entry entry : shared.all()) {
      String names = String.join(", ", entry.peers());
      if (entry.isAlsoHere()) {
        table.row(
            "also on " + names + ": " + entry.group().problem().code() + ", as under Trouble");
      } else if (entry.isShared()) {
        table.row("Trouble on " + names + ": " + entry.group().line());
        table.row(remedyRow(entry.group(), now, remedies));
      }
    }
  }

  private static String remedyRow(ProblemGroup group, Instant now, RemedyDeduplicator remedies) {
    return "        "
        + new ProblemEntry(group, null).heading(now)
        + "; remedy there: "
        + remedies.remedyOrReference(group.problem(), group.problem().code());
  }

  private static String describeBothDirections(StatusReport.Peer peer) {
    return "receiving: "
        + describeDirection(peer.taking())
        + "; sending: "
        + describeDirection(peer.giving());
  }

  private static String describeDirection(StatusReport.Way direction) {
    return switch (direction.state()) {
      case IN_STEP -> "in sync";
      case SNAPSHOT ->
          direction.reason().isEmpty()
              ? direction.connections() + " connections so far"
              : direction.reason();
      default -> "no: " + direction.reason();
    };
  }

  private static String countIfNonZero(String before, long amount, String after) {
    return amount == 0 ? "" : before + amount + after;
  }
}
