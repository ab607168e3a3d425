package dev.sluice.sync;

import java.net.InetAddress;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a director tells its peers so that the pair can be operated as one.
 *
 * @param version of its sluice; empty: not known yet
 * @param trouble the first of its warnings
 * @param troubleCount the number of all its warnings; -1: not known yet
 * @param services null: it has none to compare, or no peer compares
 * @param quorums null: neither it nor a peer has {@code track_quorum}
 * @param kubernetes null: it serves no cluster
 */
public record PeerReport(
    String version,
    List<String> trouble,
    int troubleCount,
    @Nullable ServiceDigests services,
    @Nullable Quorums quorums,
    @Nullable Kubernetes kubernetes) {
  /** The most warnings that are sent. */
  public static final int MOST_WARNINGS = 5;

  /** The most entries of each other list. */
  public static final int MOST_ENTRIES = 1 << 17;

  public PeerReport {
    trouble = List.copyOf(trouble);
  }

  /** Of a director without the block {@code kubernetes}. */
  public PeerReport(
      String version,
      List<String> trouble,
      int troubleCount,
      @Nullable ServiceDigests services,
      @Nullable Quorums quorums) {
    this(version, trouble, troubleCount, services, quorums, null);
  }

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
