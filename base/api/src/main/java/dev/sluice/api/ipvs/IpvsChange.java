package dev.sluice.api.ipvs;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * One change of the service table that sluice's {@code ipvsadm} command sends to the daemon, such
 * as adding a service or a real server. The operation determines which of the other components are
 * set; the rest are null.
 *
 * @param key the service, for all operations that concern one service
 * @param service for ADD_SERVICE and EDIT_SERVICE
 * @param server for ADD_SERVER and EDIT_SERVER; DELETE_SERVER uses only the address and the port
 * @param timeouts for SET_TIMEOUTS
 * @param daemon for START_DAEMON; STOP_DAEMON uses only the role
 * @param localAddress for ADD_LOCAL_ADDRESS and DELETE_LOCAL_ADDRESS
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record IpvsChange(
    Operation operation,
    @Nullable IpvsKey key,
    @Nullable IpvsService service,
    @Nullable IpvsServer server,
    @Nullable Timeouts timeouts,
    @Nullable IpvsDaemon daemon,
    @Nullable String localAddress) {
  /** The kind of change. */
  public enum Operation {
    ADD_SERVICE,
    EDIT_SERVICE,
    DELETE_SERVICE,
    FLUSH,
    ADD_SERVER,
    EDIT_SERVER,
    DELETE_SERVER,
    ZERO,
    ZERO_ALL,
    SET_TIMEOUTS,
    START_DAEMON,
    STOP_DAEMON,
    ADD_LOCAL_ADDRESS,
    DELETE_LOCAL_ADDRESS
  }

  /**
   * The idle timeouts, in seconds, of established TCP connections, of TCP connections after a FIN,
   * and of UDP flows. In a change, 0 keeps the current value.
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Timeouts(long tcpSeconds, long tcpFinSeconds, long udpSeconds) {
    /** The kernel's defaults. */
    public static final Timeouts DEFAULT = new Timeouts(900, 120, 300);

    /** Returns these timeouts, with each 0 replaced by the value from {@code before}. */
    public Timeouts withFallback(Timeouts before) {
      return new Timeouts(
          tcpSeconds == 0 ? before.tcpSeconds : tcpSeconds,
          tcpFinSeconds == 0 ? before.tcpFinSeconds : tcpFinSeconds,
          udpSeconds == 0 ? before.udpSeconds : udpSeconds);
    }
  }

  /** Returns the change for {@code ipvsadm -A} or {@code -E}, which add or edit a service. */
  public static IpvsChange ofService(Operation operation, IpvsService service) {
    return new IpvsChange(operation, service.key(), service, null, null, null, null);
  }

  /**
   * Returns the change for {@code ipvsadm -D} or {@code -Z}, which delete one service or zero its
   * counters.
   */
  public static IpvsChange ofKey(Operation operation, IpvsKey key) {
    return new IpvsChange(operation, key, null, null, null, null, null);
  }

  /**
   * Returns the change for {@code ipvsadm -a}, {@code -e} or {@code -d}, which add, edit or delete
   * a real server.
   */
  public static IpvsChange ofServer(Operation operation, IpvsKey key, IpvsServer server) {
    return new IpvsChange(operation, key, null, server, null, null, null);
  }

  /**
   * Returns the change for {@code ipvsadm -C} or {@code -Z}, which delete all services or zero all
   * counters.
   */
  public static IpvsChange ofAll(Operation operation) {
    return new IpvsChange(operation, null, null, null, null, null, null);
  }

  /** Returns the change for {@code ipvsadm --set}, which sets the connection timeouts. */
  public static IpvsChange ofTimeouts(Timeouts timeouts) {
    return new IpvsChange(Operation.SET_TIMEOUTS, null, null, null, timeouts, null, null);
  }

  /** Returns the change for {@code ipvsadm --start-daemon} or {@code --stop-daemon}. */
  public static IpvsChange ofDaemon(Operation operation, IpvsDaemon daemon) {
    return new IpvsChange(operation, null, null, null, null, daemon, null);
  }

  /**
   * Returns the change for {@code ipvsadm --add-laddr} or {@code --del-laddr}, which add or delete
   * a source address of full NAT.
   */
  public static IpvsChange ofLocalAddress(Operation operation, IpvsKey key, String address) {
    return new IpvsChange(operation, key, null, null, null, null, address);
  }
}
