package dev.sluice.config.model.track;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@code bfd_instance} block: a BFD session (RFC 5880) that monitors one neighbor.
 *
 * @param passive whether the session sends nothing until the neighbor does
 * @param authentication the authentication settings, or null for none
 */
public record BfdInstance(
    String name,
    Transport transport,
    Timing timing,
    boolean passive,
    Clients clients,
    @Nullable Authentication authentication) {

  /**
   * The addresses and the TTL rules of control packets.
   *
   * @param source the source address, or null to let the kernel choose
   * @param multihop whether port 4784 (RFC 5883) is used instead of 3784 (RFC 5881)
   * @param ttl the TTL of sent packets
   * @param maxHops the maximum number of hops that a received packet may have taken; 255 disables
   *     the check
   */
  public record Transport(
      InetAddress neighbour,
      @Nullable InetAddress source,
      boolean multihop,
      int ttl,
      int maxHops) {}

  /**
   * The packet intervals and the detection time.
   *
   * @param minRx the minimum interval between received packets
   * @param minTx the minimum interval between sent packets
   * @param idleTx the interval between sent packets while the session is not up
   * @param multiplier the number of intervals without a packet after which the neighbor counts as
   *     down
   */
  public record Timing(Duration minRx, Duration minTx, Duration idleTx, int multiplier) {}

  /**
   * The components that use the session's state (the clients of RFC 5882).
   *
   * @param weight the priority adjustment for a VRRP instance that specifies no weight itself; with
   *     0, a lost session causes FAULT
   */
  public record Clients(boolean vrrp, boolean checker, int weight, boolean reverse) {}

  /**
   * The authentication of control packets (RFC 5880 6.7).
   *
   * @param keys the accepted keys, of which the first is used for sending
   */
  public record Authentication(Type type, List<Key> keys) {
    public Authentication {
      keys = List.copyOf(keys);
    }

    /** The authentication type. */
    public enum Type {
      SIMPLE(16),
      MD5(16),
      METICULOUS_MD5(16),
      SHA1(20),
      METICULOUS_SHA1(20);

      private final int maxPasswordBytes;

      Type(int maxPasswordBytes) {
        this.maxPasswordBytes = maxPasswordBytes;
      }

      /** Returns the maximum length of a password, in bytes of UTF-8. */
      public int maxPasswordBytes() {
        return maxPasswordBytes;
      }
    }

    /**
     * A key.
     *
     * @param id 0 to 255
     */
    public record Key(int id, String password) {
      @Override
      public String toString() {
        return "Key[" + id + ", ********]";
      }
    }
  }
}
