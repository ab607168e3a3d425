package dev.sluice.director.port;

import dev.sluice.announce.RouteClass;
import java.net.InetAddress;
import java.util.Map;

/**
 * The machine at the moment of a start or a reload.
 *
 * @param hostName by which the other directors know this one
 * @param predecessor what is left of the daemon before
 * @param canShare false: the plane cannot take part in {@code connection_sync}
 * @param announced addresses that a killed daemon left announced
 */
public record Environment(
    String hostName,
    Predecessor predecessor,
    boolean canShare,
    Map<InetAddress, RouteClass> announced) {

  /** A machine that has just booted. */
  public static Environment booted(String hostName) {
    return new Environment(hostName, Predecessor.NONE, true, Map.of());
  }

  /**
   * The plane of the daemon before; of no interest once this one has its own.
   *
   * @param forwards it is still in the kernel
   * @param adoptable it will be taken over, with its connections
   * @param otherKind it was XDP and ours is IPVS, or the other way round
   */
  public record Predecessor(boolean forwards, boolean adoptable, boolean otherKind) {
    /** Nothing is left. */
    public static final Predecessor NONE = new Predecessor(false, false, false);
  }
}
