package dev.sluice.config.model.track;

import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code bfd_instance}: a BFD session (RFC 5880).
 *
 * @param passive sends nothing before the neighbour does
 * @param authentication null: none
 */
public record BfdInstance(
    String name,
    Transport transport,
    Timing timing,
    boolean passive,
    Clients clients,
    @Nullable Authentication authentication) {

  /**
   * Where control packets go, and which ones are accepted.
   *
   * @param source null: the kernel's choice
   * @param multihop port 4784 (RFC 5883) instead of 3784 (RFC 5881)
   * @param ttl of packets that we send
   * @param maxHops that a received packet may have taken; 255: not checked
   */
  public record Transport(
      InetAddress neighbour,
      @Nullable InetAddress source,
      boolean multihop,
      int ttl,
      int maxHops) {}

  /**
   * How often packets come, and when the neighbour counts as lost.
   *
   * @param minRx the shortest interval at which we can receive
   * @param minTx the shortest interval at which we send
   * @param idleTx between packets while the session is not up
   * @param multiplier detection time in intervals
   */
  public record Timing(Duration minRx, Duration minTx, Duration idleTx, int multiplier) {}

  /**
   * The followers of the session's state (the clients of RFC 5882).
   *
   * @param weight what the session adds to the priority of a VRRP instance that names no weight of
   *     its own; 0: a lost session is a fault
   */
  public record Clients(boolean vrrp, boolean checker, int weight, boolean reverse) {}

  /**
   * How packets prove their sender (RFC 5880 6.7).
   *
   * @param keys the first is used for sending, every one accepted
   */
  public record Authentication(Type type, List<Key> keys) {
    public Authentication {
      keys = List.copyOf(keys);
    }

    /** What a packet carries. */
    public enum Type {
      SIMPLE(16),
      MD5(16),
      METICULOUS_MD5(16),
      SHA1(20),
      METICULOUS_SHA1(20);

      private final int longestPassword;

      Type(int longestPassword) {
        this.longestPassword = longestPassword;
      }

      /** In bytes of UTF-8. */
      public int longestPassword() {
        return longestPassword;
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
