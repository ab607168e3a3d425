package dev.sluice.sync;

import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a director tells its peers so that the pair can be operated as one.
 *
 * @param version of its sluice; empty: not known yet
 * @param trouble its worst problems as sentences, for versions without codes
 * @param troubleCount the number of all its warnings; -1: not known yet
 * @param problems the same as values, worst first; empty from a version without codes
 * @param services null: it has none to compare, or no peer compares
 * @param quorums null: neither it nor a peer has {@code track_quorum}
 * @param kubernetes null: it serves no cluster
 * @param files keyed digests of the scripts, certificates and lists that its configuration names:
 *     those of the contents by those of the names
 * @param revision null: it has no {@code cluster} block, or its version has no revisions
 */
public record PeerReport(
    String version,
    List<String> trouble,
    int troubleCount,
    List<ProblemLine> problems,
    @Nullable ServiceDigests services,
    @Nullable Quorums quorums,
    @Nullable Kubernetes kubernetes,
    Map<Long, Long> files,
    @Nullable FileRevision revision) {
  /** The most files that are compared. */
  public static final int MOST_FILES = 1_000;

  /** In the place of the digest of a file's contents. */
  public static final long MISSING_FILE = 0;

  /** The most sentences, and the most problems, that are sent. */
  public static final int MOST_WARNINGS = 5;

  /** The most entries of each other list. */
  public static final int MOST_ENTRIES = 1 << 17;

  public PeerReport {
    trouble = List.copyOf(trouble);
    problems = List.copyOf(problems);
    files = Map.copyOf(files);
  }

  /** Of a director without problem codes and without the block {@code kubernetes}. */
  public PeerReport(
      String version,
      List<String> trouble,
      int troubleCount,
      @Nullable ServiceDigests services,
      @Nullable Quorums quorums) {
    this(version, trouble, troubleCount, List.of(), services, quorums, null, Map.of(), null);
  }

  /**
   * The revision of its configuration.
   *
   * @param director its address in the {@code cluster} block
   * @param line in the API's words
   */
  public record FileRevision(String director, String line) {}

  /**
   * A problem that stands for {@code count} of its code and severity. Code, severity and kind are
   * the API's words, so a later version may add some.
   *
   * @param subjectName empty: it has none
   * @param sinceMillis since the epoch; 0: not known
   * @param remedy empty: it was too long to be sent
   */
  public record ProblemLine(
      String code,
      String severity,
      String subjectKind,
      String subjectId,
      String subjectName,
      long sinceMillis,
      String summary,
      String remedy,
      int count) {}

  /**
   * Its Services of Kubernetes.
   *
   * @param connected whether its API server answers
   * @param number decides between directors with the same host name
   * @param addresses how many the Services have
   * @param digest of these addresses
   * @param carrier an address of the VRRP instance that carries them; null: they are announced
   */
  public record Kubernetes(
      boolean connected, long number, int addresses, long digest, @Nullable InetAddress carrier) {}

  /**
   * For {@code track_quorum}.
   *
   * @param tracks whether one of its instances has the keyword
   * @param lacking its services that have lost their quorum, or have not proven it yet
   * @param barred the addresses for which it therefore does not preempt
   */
  public record Quorums(boolean tracks, Set<String> lacking, Set<InetAddress> barred) {
    public Quorums {
      lacking = Set.copyOf(lacking);
      barred = Set.copyOf(barred);
    }
  }
}
