package dev.sluice.config.model.service;

/**
 * Estimates the heap that running services need, so that too many can be refused before they are
 * built. Each figure is about twice the measured size, because a reload or a new list of servers
 * holds the old and the new objects for a while.
 */
public final class ServiceMemory {
  public static final long SERVICE_BYTES = 5_000;
  public static final long SERVER_BYTES = 2_400;
  public static final long CHECK_BYTES = 2_400;

  private ServiceMemory() {}

  /** Returns the part of an estimate that stays in use while nothing changes. */
  public static long atRest(long estimate) {
    return estimate / 2;
  }

  /** Returns the estimate for a service with its servers. */
  public static long of(VirtualServer service) {
    return SERVICE_BYTES + service.realServers().stream().mapToLong(ServiceMemory::of).sum();
  }

  /** Returns the estimate for a server with its health checks. */
  public static long of(RealServer server) {
    return SERVER_BYTES + CHECK_BYTES * server.checkers().size();
  }

  /** Returns the estimate for services without checks of their own, such as those of a group. */
  public static long unchecked(long services, long servers) {
    return services * SERVICE_BYTES + servers * SERVER_BYTES;
  }
}
