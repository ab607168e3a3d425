package dev.sluice.vrrp.copy;

import dev.sluice.linux.Addresses;
import dev.sluice.linux.MacAddress;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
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

  /** Each card of a peer may answer ARP. The limit bounds what forged answers can add. */
  private static final int MAX_PROOFS_PER_PEER = 8;

  /** Ends the line of a signed reply. The line of an ARP answer ends with its MAC address. */
  private static final String REPLY = "REPLY";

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

  /** Records a signed reply of a peer, which shows that its copies would arrive. */
  public void onReply(String device, InetAddress peer, long nowNanos) {
    record(prefix(device, peer) + REPLY, nowNanos);
  }

  /** Records an ARP answer for a peer's own address: it would also answer for an IPv4 VIP. */
  public void onArp(String device, InetAddress peer, MacAddress from, long nowNanos) {
    String line = prefix(device, peer) + from;
    if (answeredAt.containsKey(line) || lines(device, peer).size() < MAX_PROOFS_PER_PEER) {
      record(line, nowNanos);
    }
  }

  private void record(String line, long nowNanos) {
    if (answeredAt.put(line, nowNanos) == null) {
      onChange.accept(Set.copyOf(answeredAt.keySet()));
    }
  }

  /** Records that a peer is running, as another network shows. */
  public void onPeerRunning(String device, InetAddress peer, long nowNanos) {
    for (String line : lines(device, peer)) {
      if (nowNanos - answeredAt.getOrDefault(line, nowNanos) > MAX_SILENCE_NANOS) {
        answeredAt.remove(line);
        if (line.endsWith(REPLY)) {
          lapsed.add(line);
        }
        onChange.accept(Set.copyOf(answeredAt.keySet()));
      }
    }
  }

  /** Returns whether an instance would notice on this device that the peer is master. */
  public boolean isProven(String device, InetAddress peer, boolean hasIpv4Vip) {
    return sendsCopies(device, peer) || (hasIpv4Vip && !lines(device, peer).isEmpty());
  }

  /**
   * Returns whether ARP for a VIP from this MAC address shows that the peer is master. Real servers
   * may answer for a VIP too, and a switch may answer from its cache with a dead peer's MAC
   * address. So ARP says nothing about a peer that would send copies.
   */
  public boolean trustsArp(String device, InetAddress peer, MacAddress from) {
    return !sendsCopies(device, peer) && answeredAt.containsKey(prefix(device, peer) + from);
  }

  /**
   * Returns whether a proof has ended. The network can then carry the copies, and one of the two
   * directors has lost it.
   */
  public boolean hasLapsed(String device, InetAddress peer) {
    return lapsed.contains(prefix(device, peer) + REPLY);
  }

  private boolean sendsCopies(String device, InetAddress peer) {
    return answeredAt.containsKey(prefix(device, peer) + REPLY);
  }

  private List<String> lines(String device, InetAddress peer) {
    String prefix = prefix(device, peer);
    return answeredAt.keySet().stream().filter(line -> line.startsWith(prefix)).toList();
  }

  private static String prefix(String device, InetAddress peer) {
    return device + " " + Addresses.text(peer) + " ";
  }
}
