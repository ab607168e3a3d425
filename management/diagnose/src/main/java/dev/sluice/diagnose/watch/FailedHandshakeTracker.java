package dev.sluice.diagnose.watch;

import dev.sluice.lvs.DataPlane.Handshake;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Follows the incomplete handshakes of one service from second to second, and tells the failures of
 * real clients from scans and floods. A handshake that is incomplete after 5 s is a client's
 * failure in these cases:
 *
 * <ul>
 *   <li>The server has refused it, which is visible only with NAT.
 *   <li>The client has sent its SYN again. A scanner resets at once, or sends nothing more. With
 *       NAT, the SYN-ACKs that a server repeats to a flood look the same, so the client must also
 *       have a private address, or be a neighbor that exists.
 *   <li>The client is beside the servers, exists, and ignores a probe. Such a client gets its
 *       SYN-ACK directly, so it sends no second SYN, but a stateful router drops its further
 *       packets. A scanner answers the probe with a reset.
 * </ul>
 */
final class FailedHandshakeTracker {
  /** The age in seconds at which a client on a local link is probed, after its SYN's retry. */
  private static final int PROBE_AGE = 3;

  private static final int FAILURE_AGE = 5;
  private static final int MAX_PROBES_PER_SECOND = 50;

  /** An entry that has been idle for longer is not new, and its history is unknown. */
  private static final long NEW_MILLIS = 1_500;

  /** The shortest time after which TCP retransmits a SYN, less some tolerance. */
  private static final long RETRY_MILLIS = 750;

  /** What the tracker needs from the network around this host. */
  interface Network {
    /** Returns the subnet of this host that contains the address, or null if there is none. */
    @Nullable Prefix localSubnet(InetAddress address);

    /** Sends a segment to which a host without the connection responds with a reset. */
    void probe(Handshake handshake);

    /** Returns whether a probed host on a local link has answered ARP or neighbor discovery. */
    boolean exists(InetAddress neighbor);
  }

  /** What shows that a handshake belongs to a real client. */
  enum Evidence {
    NONE,
    REFUSED,
    RETRIED,
    RETRIED_THROUGH_NAT,
    STUCK_BESIDE_SERVERS
  }

  /**
   * A handshake that has not completed in time.
   *
   * @param network the client's subnet if this host knows it, and otherwise its /24 or /64
   */
  record Failure(RealKey server, Prefix network, Evidence evidence) {}

  private static final class Tracked {
    int lastPacket;
    long packetMillis;
    int age;
    boolean retried;
    boolean probed;
    boolean answeredProbe;

    Tracked(Handshake first, long nowMillis) {
      lastPacket = first.lastPacket();
      packetMillis = nowMillis - first.idleMillis();
      age = first.idleMillis() > NEW_MILLIS ? FAILURE_AGE : 0;
    }

    void onSample(Handshake now, long nowMillis) {
      age++;
      if (now.lastPacket() != lastPacket) {
        long arrived = nowMillis - now.idleMillis();
        answeredProbe = probed;
        retried |= !probed && arrived - packetMillis >= RETRY_MILLIS;
        packetMillis = arrived;
        lastPacket = now.lastPacket();
      }
    }
  }

  private final Network network;
  private Map<InetSocketAddress, Tracked> tracked = Map.of();

  FailedHandshakeTracker(Network network) {
    this.network = network;
  }

  /**
   * Takes this second's sample, and returns the handshakes that have just failed.
   *
   * @param nat whether the servers' packets pass this director
   */
  List<Failure> onSample(List<Handshake> sample, boolean nat, long nowMillis) {
    Map<InetSocketAddress, Tracked> next = new HashMap<>();
    List<Failure> failures = new ArrayList<>();
    int probes = 0;
    for (Handshake handshake : sample) {
      Tracked one = tracked.get(handshake.client());
      next.put(handshake.client(), one == null ? new Tracked(handshake, nowMillis) : one);
      if (one == null) {
        continue;
      }
      one.onSample(handshake, nowMillis);
      if (one.age == PROBE_AGE && needsProbe(handshake, one, nat)) {
        if (probes++ < MAX_PROBES_PER_SECOND) {
          one.probed = true;
          network.probe(handshake);
        } else {
          one.age = FAILURE_AGE; // Without a probe, the handshake is left out of the sample.
        }
      } else if (one.age == FAILURE_AGE) {
        failures.add(
            new Failure(
                handshake.real(),
                networkOf(handshake.client().getAddress()),
                evidence(handshake, one, nat)));
      }
    }
    tracked = next;
    return failures;
  }

  private boolean needsProbe(Handshake handshake, Tracked one, boolean nat) {
    Prefix subnet = network.localSubnet(handshake.client().getAddress());
    if (subnet == null || handshake.refused()) {
      return false;
    }
    return nat
        ? one.retried
        : !one.retried
            && subnet.contains(handshake.real().address())
            && !subnet.contains(handshake.service().address());
  }

  private Evidence evidence(Handshake handshake, Tracked one, boolean nat) {
    InetAddress client = handshake.client().getAddress();
    if (handshake.refused()) {
      // Without NAT, only the client can close the entry, as a scan's reset does with secure_tcp.
      return nat ? Evidence.REFUSED : Evidence.NONE;
    }
    if (!one.retried) {
      return one.probed && !one.answeredProbe && network.exists(client)
          ? Evidence.STUCK_BESIDE_SERVERS
          : Evidence.NONE;
    }
    if (!nat) {
      return Evidence.RETRIED;
    }
    return (one.probed ? network.exists(client) : isPrivate(client))
        ? Evidence.RETRIED_THROUGH_NAT
        : Evidence.NONE;
  }

  /**
   * Returns whether an address is one of RFC 1918 or RFC 4193, which the Internet does not deliver.
   */
  private static boolean isPrivate(InetAddress address) {
    return address instanceof Inet4Address
        ? address.isSiteLocalAddress()
        : (address.getAddress()[0] & 0xfe) == 0xfc;
  }

  private Prefix networkOf(InetAddress client) {
    Prefix local = network.localSubnet(client);
    return local != null ? local : prefix(client, client instanceof Inet4Address ? 24 : 64);
  }

  /** Returns the network of an address, with its host bits cleared. */
  static Prefix prefix(InetAddress address, int bits) {
    byte[] bytes = address.getAddress();
    for (int bit = bits; bit < 8 * bytes.length; bit++) {
      bytes[bit / 8] &= (byte) ~(0x80 >> (bit % 8));
    }
    try {
      return new Prefix(InetAddress.getByAddress(bytes), bits);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("an address has 4 or 16 bytes", e);
    }
  }
}
