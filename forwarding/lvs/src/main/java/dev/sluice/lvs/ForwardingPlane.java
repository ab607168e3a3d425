package dev.sluice.lvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane.ApplyResult;
import dev.sluice.lvs.Plane.Handshakes;
import dev.sluice.lvs.Plane.ServiceCounters;
import dev.sluice.lvs.Plane.Status;
import dev.sluice.lvs.Plane.Translation;
import dev.sluice.lvs.Plane.Unsupported;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The part of a {@link Plane} that forwards by a table, and reports what decisions depend on. */
public interface ForwardingPlane {
  /**
   * Takes what the configuration says of the plane, from the next packet on. Names that this plane
   * does not have are passed over.
   */
  void configure(PlaneSpec spec);

  /** Tells the listener from now on what it notices, on the thread that owns the plane. */
  void listen(Consumer<PlaneEvent> listener);

  /**
   * Whether it gets packets only after routing and the firewall: those for this machine's own
   * addresses, with their marks.
   */
  default boolean behindFirewall() {
    return false;
  }

  /**
   * Says which servers the configuration has, also while no table has them, as they are down. A
   * plane that shares its table with others takes these out, whoever has put them there.
   *
   * @param configured asked on the thread that owns the plane
   */
  default void claim(BiPredicate<VirtualServer.Key, ServiceTable.RealKey> configured) {}

  /** How services and servers are written in sentences; without names, unless overridden. */
  interface Labels {
    Labels PLAIN = new Labels() {};

    default String of(VirtualServer.Key service) {
      return service.toString();
    }

    default String of(VirtualServer.Key service, ServiceTable.RealKey server) {
      return server.toString();
    }
  }

  /**
   * Gives the names for its events and errors; they are asked on the thread that owns the plane.
   */
  default void label(Labels labels) {}

  /**
   * Says what the kernel's firewall translates. Called again and again, as a plane may be a new
   * one.
   */
  default void firewall(Translation translation) {}

  /**
   * Makes the kernel forward by this table. Idempotent. What there is no room for is left out, and
   * the answer names it; all else is in force.
   *
   * @throws PlaneException when the kernel refused; what ran before still runs
   */
  ApplyResult apply(ServiceTable desired);

  /**
   * Copies the connections of another version's plane, if there is one, so that the first {@link
   * #apply} need not. On the thread that has opened the plane, before its owner gets it.
   *
   * @param expected configures the plane, and returns the table that it will probably get
   */
  default void inherit(Supplier<ServiceTable> expected) {}

  /**
   * Begins to grow for a configuration that is about to come.
   *
   * @return false: ask again later; true: it fits, or the plane cannot grow
   */
  default boolean reserve(PlaneSpec spec) {
    return true;
  }

  /**
   * Whether a table did not fit, and {@link PlaneEvent.GrowthEnded} is still to come. From any
   * thread.
   */
  default boolean isGrowing() {
    return false;
  }

  /**
   * Services that this plane cannot carry, with the reason in words; asked before {@link #apply}.
   */
  List<Unsupported> unsupported(ServiceTable desired);

  /**
   * Which of these servers no packet of the service could reach as the table has it, with the
   * reason and the remedy. They shall get no client.
   */
  default Map<ServiceTable.RealKey, Diagnosis> unusable(
      VirtualServer.Key service, List<ServiceTable.Real> reals) {
    return Map.of();
  }

  /** How long entries of services without timeouts of their own live: {@code ipvsadm --set}. */
  ServiceTable.Timeouts timeouts();

  /** Changes them, for entries that are there, too; a field that is 0 stays as it is. */
  void timeouts(ServiceTable.Timeouts timeouts);

  /** Counters of every service and real server that the plane holds, read from the kernel now. */
  List<ServiceCounters> counters();

  /** Counters of these services alone. */
  default List<ServiceCounters> counters(Set<VirtualServer.Key> services) {
    return counters().stream().filter(s -> services.contains(s.key())).toList();
  }

  /**
   * How many connections of TCP and SCTP clients have opened to the real servers of these services,
   * and what became of them, as of the last {@link #tick}; totals since each server is there. Of a
   * server that does not answer only the first one grows.
   */
  default Map<VirtualServer.Key, List<Handshakes>> handshakes(Set<VirtualServer.Key> services) {
    return Map.of();
  }

  /**
   * Housekeeping that is due (expiry of connections, refresh of next hops); called once a second.
   */
  void tick();

  /**
   * The kind of plane and where it is attached, perhaps without verdicts: adding those up takes
   * milliseconds. From any thread.
   */
  Status placement();

  /** Stops forwarding and removes everything from the kernel. */
  void remove();
}
