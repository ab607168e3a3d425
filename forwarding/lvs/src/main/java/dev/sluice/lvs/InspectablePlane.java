package dev.sluice.lvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.DataPlane.LocalPorts;
import dev.sluice.lvs.DataPlane.Page;
import dev.sluice.lvs.DataPlane.Status;
import dev.sluice.lvs.DataPlane.TableUse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link DataPlane} that serves status reports, metrics and diagnostics: connection
 * listings, packet traces, statistics and warnings. Nothing here changes how packets are forwarded.
 *
 * <p>Most methods have a default for a data plane that cannot provide the information. Call them on
 * the thread that owns the data plane (the daemon's core thread), unless a method says otherwise.
 */
public interface InspectablePlane {
  /**
   * Returns the services that changed between the last two calls of {@link ForwardingPlane#tick}:
   * their counters or servers differ, or they were added or removed. Callers can skip recomputing
   * all other services. A data plane that does not track changes returns all services.
   */
  Set<VirtualServer.Key> changedServices();

  /**
   * Returns the same counts as {@link DataPlane.ServiceCounters#drops}, without the cost of reading
   * the servers' counters.
   */
  default Map<String, Long> drops(VirtualServer.Key service) {
    return Map.of();
  }

  /**
   * Returns the connection attempts between the last two ticks, for the services that had any.
   *
   * @return null if this data plane does not track handshakes, in which case only its counters are
   *     available
   */
  default @Nullable Map<VirtualServer.Key, ConnectionAttempts> attempts() {
    return null;
  }

  /**
   * Returns whether the {@link #attempts} were not ready at the last tick. A later tick then
   * includes them.
   */
  default boolean areAttemptsLate() {
    return false;
  }

  /** Returns the capacity of the connection table in entries, or 0 if it is unknown. */
  default long connectionTableSize() {
    return 0;
  }

  /**
   * Returns the usage of local source ports for each server with full NAT. Call this on the core
   * thread.
   */
  default List<LocalPorts> localPorts() {
    return List.of();
  }

  /**
   * Returns whether the SYN proxy currently answers the service's SYNs with cookies. Call this on
   * the core thread.
   */
  default boolean isProxying(VirtualServer.Key service) {
    return false;
  }

  /**
   * Returns how full the connection table was at the last {@link ForwardingPlane#tick}, or null if
   * that is unknown.
   */
  default @Nullable TableUse tableUse() {
    return null;
  }

  /**
   * Returns a client of the service whose handshake has not completed yet, or null if no such
   * client is known.
   */
  default java.net.@Nullable InetAddress waitingClient(VirtualServer.Key service) {
    return null;
  }

  /**
   * Returns the TCP handshakes of these services that have not completed. Of a large number, it
   * returns a sample that changes little from one call to the next.
   */
  default List<DataPlane.Handshake> incompleteHandshakes(Set<VirtualServer.Key> services) {
    return List.of();
  }

  /** Returns a service's expired established connections, or null if none were counted. */
  default DataPlane.@Nullable ExpiredConnections expiredConnections(VirtualServer.Key service) {
    return null;
  }

  /** Returns up to {@code limit} connections, in no particular order. */
  List<Connection> connections(int limit);

  /**
   * Returns one page of the connection table, in no particular order. Each connection is shown as
   * it is when its page is read. May be called from any thread, but should not be called on the
   * core thread, because the kernel may take long.
   *
   * @param from the {@code next} value of the previous page, or 0 for the first page
   * @param templates whether to return only persistence templates, the entries that keep a
   *     persistent client on its server
   */
  Page connections(long from, boolean templates);

  /**
   * Returns the packets traced since the previous call. The first call turns tracing on, and
   * tracing turns itself off after five seconds without a call.
   *
   * @param after the {@code lastSequence} of the previous result, or -1 to start with the next
   *     packet
   */
  default PacketTraceBatch trace(PacketTraceBatch.Filter filter, int after) {
    throw new PlaneException("this plane cannot trace packets");
  }

  /**
   * Removes and returns up to {@code limit} new connections of services that have a {@code
   * connection_log}, oldest first. Only one thread may call this, but it need not be the thread
   * that owns the data plane.
   */
  default List<LoggedConnection> takeLoggedConnections(int limit) {
    return List.of();
  }

  /**
   * Returns how many connection log entries were lost since the previous call, because they were
   * not read in time.
   */
  default long takeLogOverflow() {
    return 0;
  }

  /**
   * Returns which server the packet would go to now, and why. The query changes no connection
   * entry, counter or scheduler state.
   */
  default PredictedServerChoice predictServer(PredictedServerChoice.Packet packet) {
    throw new PlaneException("this plane cannot say which server a client would get");
  }

  /**
   * Returns the kind of data plane and the interfaces to which it is attached, with the reason for
   * each interface's hook.
   */
  Status status();

  /**
   * Returns conditions that an operator should know about although forwarding works, such as
   * entries that other programs created or settings that the kernel refused. May be called from any
   * thread.
   */
  default List<PlaneWarning> warnings() {
    return List.of();
  }
}
