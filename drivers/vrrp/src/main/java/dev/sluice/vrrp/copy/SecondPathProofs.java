package dev.sluice.vrrp.copy;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Remembers which peers have answered on the network of the VIPs (V-97a in
 * docs/development/vrrp.md). Only the silence of such a peer means that it is no master.
 *
 * <p>A proof does not age, because a peer may be off for weeks. It ends when the peer is seen to
 * run, and still does not answer there. Only the VRRP thread uses this class.
 */
public final class SecondPathProofs {
  /**
   * A dead peer counts as running for three seconds, and its last answer may be a second older. The
   * limit is longer, so that the peer's death does not end the proof.
   */
  private static final long MAX_SILENCE_NANOS = 5_000_000_000L;

  /** How a peer has answered. */
  public enum Answer {
    /** With a signed reply, so its copies would arrive. */
    REPLY,
    /** To an ARP probe for its own address, so it would also answer for an IPv4 VIP. */
    ARP
  }

  private final Map<String, Long> answeredAt = new HashMap<>();
  private final Set<String> lapsed = new HashSet<>();
  private final Consumer<Set<String>> onChange;

  /** Creates an empty set. {@code onChange} gets all proofs, as lines to store, at each change. */
  public SecondPathProofs(Consumer<Set<String>> onChange) {
    this.onChange = onChange;
  }

  /** Adds the lines that an earlier daemon has stored. */
  public void restore(Set<String> lines, long nowNanos) {
    lines.forEach(line -> answeredAt.put(line, nowNanos));
  }

  /** Records that a peer has answered on a device. */
  public void onAnswer(String device, InetAddress peer, Answer answer, long nowNanos) {
    if (answeredAt.put(line(device, peer, answer), nowNanos) == null) {
      onChange.accept(Set.copyOf(answeredAt.keySet()));
    }
  }

  /** Records that a peer is running, as another network shows. */
  public void onPeerRunning(String device, InetAddress peer, long nowNanos) {
    for (Answer answer : Answer.values()) {
      String line = line(device, peer, answer);
      if (nowNanos - answeredAt.getOrDefault(line, nowNanos) > MAX_SILENCE_NANOS) {
        answeredAt.remove(line);
        lapsed.add(line);
        onChange.accept(Set.copyOf(answeredAt.keySet()));
      }
    }
  }

  /** Returns whether an instance would notice on this device that the peer is master. */
  public boolean isProven(String device, InetAddress peer, boolean hasIpv4Vip) {
    return answeredAt.containsKey(line(device, peer, Answer.REPLY))
        || (hasIpv4Vip && answeredAt.containsKey(line(device, peer, Answer.ARP)));
  }

  /**
   * Returns whether a proof has ended. The network can then carry the copies, and one of the two
   * directors has lost it.
   */
  public boolean hasLapsed(String device, InetAddress peer) {
    return lapsed.contains(line(device, peer, Answer.REPLY));
  }

  private static String line(String device, InetAddress peer, Answer answer) {
    return device + " " + Addresses.text(peer) + " " + answer;
  }
}
