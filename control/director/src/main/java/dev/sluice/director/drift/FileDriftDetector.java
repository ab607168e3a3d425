package dev.sluice.director.drift;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.drift.DriftDurationTracker.Mismatch;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.DirectorInput.LocalFiles.File;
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
 * Detects lasting differences between the directors' copies of the scripts, certificates and lists
 * that the configuration refers to.
 *
 * <p>The directors exchange a digest of each file. A file is compared only if both directors refer
 * to it by the same path. {@link DriftDetector} owns the instance, and calls {@link #compare} once
 * a second, on the core thread, with the peers of the local site.
 */
public final class FileDriftDetector {
  private List<File> files = List.of();
  private Map<Long, Long> digests = Map.of();
  private Map<InetAddress, DriftDurationTracker> mismatchesByPeer = Map.of();
  private List<Problem> problems = List.of();

  FileDriftDetector() {}

  /** Records this director's files and their digests. */
  public void on(DirectorInput.LocalFiles input) {
    files = input.files();
    digests =
        files.stream().collect(Collectors.toUnmodifiableMap(File::id, File::digest, (a, _) -> a));
  }

  /** Returns the digest of each file's contents by the file's ID, which the peers receive. */
  public Map<Long, Long> digests() {
    return digests;
  }

  /**
   * Returns a problem for each file that has differed from a peer's for longer than the grace
   * period.
   */
  public List<Problem> problems() {
    return problems;
  }

  void compare(List<Peer> peers, ClockReading now) {
    Map<InetAddress, DriftDurationTracker> next = new HashMap<>();
    Map<File, List<Peer>> differing = new HashMap<>();
    for (Peer peer : files.isEmpty() ? List.<Peer>of() : peers) {
      DriftDurationTracker tracker =
          mismatchesByPeer.getOrDefault(peer.address(), new DriftDurationTracker());
      tracker.update(mismatches(digestsOf(peer)), _ -> false, now.nanos());
      next.put(peer.address(), tracker);
      Set<String> persistent = Set.copyOf(tracker.persistent());
      files.stream()
          .filter(file -> persistent.contains(file.name()))
          .forEach(file -> differing.computeIfAbsent(file, _ -> new ArrayList<>()).add(peer));
    }
    mismatchesByPeer = next;
    problems =
        files.stream()
            .filter(differing::containsKey)
            .map(file -> problem(file, differing.getOrDefault(file, List.of())))
            .toList();
  }

  private Map<String, Mismatch> mismatches(Map<Long, Long> remoteDigests) {
    Map<String, Mismatch> found = new HashMap<>();
    for (File file : files) {
      Long remoteDigest = remoteDigests.get(file.id());
      if (remoteDigest != null && remoteDigest != file.digest()) {
        found.put(
            file.name(),
            new Mismatch(file.digest(), remoteDigest, LocalServiceDigests.GRACE_PERIOD_NANOS));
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
