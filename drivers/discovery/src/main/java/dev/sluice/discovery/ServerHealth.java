package dev.sluice.discovery;

import java.net.InetSocketAddress;

/**
 * The health of a running service's real servers. {@link ServiceWithDiscoveredServers} uses it to
 * decide whether the fallback servers of SRV records are needed. The daemon's {@code
 * DiscoveredServerHealthView} implements it.
 */
public interface ServerHealth {
  /** The health of a service that is not running: every server is undecided. */
  ServerHealth UNKNOWN = _ -> Status.UNDECIDED;

  /** Whether a server can take clients. */
  enum Status {
    /** The server has passed its checks, or has none. */
    USABLE,
    /** The server is down, drained or in maintenance. */
    UNUSABLE,
    /** The server is new, or one of its checks is being retried. */
    UNDECIDED
  }

  /** Returns whether a server can take clients. */
  Status status(InetSocketAddress server);

  /** Returns whether a server has active connections. */
  default boolean isBusy(InetSocketAddress server) {
    return false;
  }

  /** Returns the number of servers that an operator has added at runtime. */
  default int addedServers() {
    return 0;
  }
}
