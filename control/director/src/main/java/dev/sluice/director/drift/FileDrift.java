package dev.sluice.director.drift;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.drift.LastingDifferences.Mismatch;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Input.OwnFiles.File;
import dev.sluice.director.port.Moment;
import dev.sluice.sync.PeerReport;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares the scripts, certificates and lists that the configuration names with those of the
 * peers, and reports differences that last. Only files that both name by the same path are
 * compared.
 */
public final class FileDrift {
  private List<File> files = List.of();
  private Map<Long, Long> digests = Map.of();
  private Map<InetAddress, LastingDifferences> compared = Map.of();
  private List<Problem> problems = List.of();

  FileDrift() {}

  /** Takes this director's files. */
  public void on(Input.OwnFiles input) {
    files = input.files();
    digests =
        files.stream().collect(Collectors.toUnmodifiableMap(File::id, File::digest, (a, _) -> a));
  }

  /** What the peers receive. */
  public Map<Long, Long> digests() {
    return digests;
  }

  /** A problem for each file that differs from a peer's. */
  public List<Problem> problems() {
    return problems;
  }

  void compare(List<Peer> peers, Moment now) {
    Map<InetAddress, LastingDifferences> next = new HashMap<>();
    Map<File, List<Peer>> differing = new HashMap<>();
    for (Peer peer : files.isEmpty() ? List.<Peer>of() : peers) {
      LastingDifferences its = compared.getOrDefault(peer.address(), new LastingDifferences());
      its.update(mismatches(digestsOf(peer)), _ -> false, now.nanos());
      next.put(peer.address(), its);
      Set<String> lasting = Set.copyOf(its.lasting());
      files.stream()
          .filter(file -> lasting.contains(file.name()))
          .forEach(file -> differing.computeIfAbsent(file, _ -> new ArrayList<>()).add(peer));
    }
    compared = next;
    problems =
        files.stream()
            .filter(differing::containsKey)
            .map(file -> problem(file, differing.getOrDefault(file, List.of())))
            .toList();
  }

  private Map<String, Mismatch> mismatches(Map<Long, Long> theirs) {
    Map<String, Mismatch> found = new HashMap<>();
    for (File file : files) {
      Long there = theirs.get(file.id());
      if (there != null && there != file.digest()) {
        found.put(file.name(), new Mismatch(file.digest(), there, LocalServices.PATIENCE_NANOS));
      }
    }
    return found;
  }

  private static Map<Long, Long> digestsOf(Peer peer) {
    PeerReport report = peer.summary() == null ? null : peer.summary().report();
    return report == null ? Map.of() : report.files();
  }

  private static Problem problem(File file, List<Peer> peers) {
    List<Peer> lacking =
        peers.stream()
            .filter(p -> Long.valueOf(PeerReport.MISSING_FILE).equals(digestsOf(p).get(file.id())))
            .toList();
    String fact;
    Severity severity = Severity.WARNING;
    if (file.digest() == PeerReport.MISSING_FILE) {
      fact = " is missing on this director, unlike on " + labels(peers);
    } else if (!lacking.isEmpty()) {
      fact = " is missing on " + labels(lacking);
    } else {
      fact = " differs between this director and " + labels(peers);
      severity = file.individual() ? Severity.NOTICE : severity;
    }
    return ProblemCode.PEER_FILES_DIFFER
        .of(Subject.of(Subject.Kind.FILE, file.name()), file.name() + fact)
        .with(severity);
  }

  private static String labels(List<Peer> peers) {
    return peers.stream().map(Peer::label).collect(Collectors.joining(", "));
  }
}
