package dev.sluice.lvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane.Connection;
import dev.sluice.lvs.Plane.LocalPorts;
import dev.sluice.lvs.Plane.Page;
import dev.sluice.lvs.Plane.Status;
import dev.sluice.lvs.Plane.TableUse;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The part of a {@link Plane} that only reports and diagnoses read. */
public interface InspectedPlane {
  /**
   * Services that differed at the last {@link ForwardingPlane#tick} from the one before: in their
   * counters, in their servers, or because they are new or gone. So nothing has to be computed
   * again for the others. A plane that does not know names all.
   */
  Set<VirtualServer.Key> changedServices();

  /** As {@link Plane.ServiceCounters#drops}, without the cost of the servers' counters. */
  default Map<String, Long> drops(VirtualServer.Key service) {
    return Map.of();
  }

  /**
   * The attempts between the last two ticks, for the services that had any.
   *
   * @return null if this plane does not follow handshakes, so that only its counters can be used
   */
  default @Nullable Map<VirtualServer.Key, Attempts> attempts() {
    return null;
  }

  /** Whether the last tick had no {@link #attempts} yet, so that a later one will include them. */
  default boolean areAttemptsLate() {
    return false;
  }

  /** Entries that the connection table has room for. */
  default long connectionTableSize() {
    return 0;
  }

  /** The ports at which servers with full NAT see their clients; on the core thread. */
  default List<LocalPorts> localPorts() {
    return List.of();
  }

  /** Whether the service's SYNs are answered with cookies now; on the core thread. */
  default boolean isProxying(VirtualServer.Key service) {
    return false;
  }

  /**
   * How full the connection table was at the last {@link ForwardingPlane#tick}; null: nobody knows.
   */
  default @Nullable TableUse tableUse() {
    return null;
  }

  /** A client of this service whose connection was not completed yet; null: none is known. */
  default java.net.@Nullable InetAddress waitingClient(VirtualServer.Key service) {
    return null;
  }

  /** Up to {@code limit} connections, in no order. */
  List<Connection> connections(int limit);

  /**
   * Connections a page at a time, in no order, each as it is when its page is read. From any
   * thread; the kernel may take long, so not from the director's.
   *
   * @param from where the page before ended; 0: the first one
   * @param templates those of persistence alone
   */
  Page connections(long from, boolean templates);

  /**
   * Traces packets since the last call. The first one makes the plane watch them, and five seconds
   * without another make it stop.
   *
   * @param after the last answer's number; -1: from now on
   */
  default Trace trace(Trace.Filter filter, int after) {
    throw new PlaneException("this plane cannot trace packets");
  }

  /**
   * Takes at most so many of the new connections of services with a {@code connection_log}, oldest
   * first. From one thread, which need not be the plane's own.
   */
  default List<LoggedConnection> takeLoggedConnections(int most) {
    return List.of();
  }

  /** How many of those were lost since the last call, because they were not taken in time. */
  default long takeLogOverflow() {
    return 0;
  }

  /**
   * Says which server a client would get now, and why. No entry, counter or turn of a scheduler
   * changes by it.
   */
  default ServerChoice choice(ServerChoice.Packet packet) {
    throw new PlaneException("this plane cannot say which server a client would get");
  }

  /** The kind of plane and where it is attached, with the reason per interface. */
  Status status();

  /**
   * What an operator should know though all is forwarded: entries that others made, settings that
   * the kernel refused. From any thread.
   */
  default List<PlaneWarning> warnings() {
    return List.of();
  }
}
