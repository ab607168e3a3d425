package dev.sluice.report.status;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.SessionState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.bfd.BfdCounter;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import dev.sluice.linux.Addresses;
import dev.sluice.report.log.BfdLogText;
import dev.sluice.report.source.BfdStateSource;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Converts a snapshot of the BFD sessions into the BFD section of the status, and into problems for
 * sessions that cannot run. {@link StatusReports} calls it.
 */
final class BfdReports {
  private BfdReports() {}

  static List<StatusReport.Bfd> of(BfdSnapshot snapshot) {
    return snapshot.sessions().stream()
        .map(session -> session(session, snapshot.heldPorts()))
        .toList();
  }

  private static StatusReport.Bfd session(BfdSnapshot.Session s, Map<Integer, String> heldPorts) {
    return new StatusReport.Bfd(
        s.party().name(),
        SessionState.valueOf(s.state().name()),
        Addresses.text(s.party().peer()),
        s.since().truncatedTo(ChronoUnit.MILLIS).toString(),
        reason(s, heldPorts),
        millis(s.txInterval()),
        millis(s.rxInterval()),
        millis(s.detection()),
        s.count(BfdCounter.LEFT_UP) - s.count(BfdCounter.TAKEN_DOWN),
        counters(s.counters()));
  }

  private static String reason(BfdSnapshot.Session s, Map<Integer, String> heldPorts) {
    if (s.state() == BfdState.UP) {
      return "";
    }
    if (!s.waitsFor().isEmpty()) {
      int port = BfdStateSource.port(s);
      String holder = heldPorts.get(port);
      return holder == null ? s.waitsFor() : BfdLogText.portInUseMessage(port, holder);
    }
    BfdCounter dropping = s.dropping();
    if (dropping != null) {
      return BfdLogText.dropped(s.party().peer(), dropping);
    }
    if (s.peerState() == BfdState.ADMIN_DOWN) {
      return BfdLogText.takenDown(s.party().peer());
    }
    return s.count(BfdCounter.BECAME_UP) == 0 ? "was never up" : s.diagnostic().description();
  }

  private static double millis(Duration interval) {
    return interval.toNanos() / 1e6;
  }

  /** Returns the counters that are not zero, by their names in lower case. */
  static Map<String, Long> counters(Map<BfdCounter, Long> counters) {
    Map<String, Long> named = new TreeMap<>();
    counters.forEach((counter, n) -> {
      if (n > 0) {
        named.put((counter.isDropReason() ? "dropped_" : "") + StatusReports.wireName(counter), n);
      }
    });
    return named;
  }

  static List<Problem> problems(BfdSnapshot snapshot) {
    List<Problem> problems = new ArrayList<>();
    snapshot
        .heldPorts()
        .forEach((port, holder) ->
            problems.add(
                ProblemCode.BFD_NOT_RUNNING.of(
                    Subject.DIRECTOR,
                    BfdLogText.portInUseMessage(port, holder)
                        + ": no BFD session runs here; VRRP and checks continue without BFD",
                    "turn BFD off in that program, or remove it from this configuration")));
    for (BfdSnapshot.Session s : snapshot.sessions()) {
      if (!s.waitsFor().isEmpty() && snapshot.heldPorts().isEmpty()) {
        problems.add(
            ProblemCode.BFD_NOT_RUNNING.of(
                Subject.of(Subject.Kind.SESSION, s.party().name()),
                "BFD session " + s.party().name() + " cannot run: " + s.waitsFor(),
                "correct its addresses and interface, or bring the interface up"));
      }
    }
    return problems;
  }
}
