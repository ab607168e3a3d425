package dev.sluice.discovery;

import java.net.InetSocketAddress;

/** What is known about the servers of a running service. */
public interface ServerHealth {
  /** Of a service that does not run. */
  ServerHealth UNKNOWN = _ -> Status.UNDECIDED;

  /** Whether a server can take clients. */
  enum Status {
    /** It has passed its checks, or has none. */
    USABLE,
    /** It is down, drained or in maintenance. */
    UNUSABLE,
    /** It is new, or a check is being retried. */
    UNDECIDED
  }

  /** The status of a server. */
  Status status(InetSocketAddress server);

  /** Whether a server has active connections. */
  default boolean isBusy(InetSocketAddress server) {
    return false;
  }

  /** How many servers an operator has added at runtime. */
  default int addedServers() {
    return 0;
  }
}
