package dev.sluice.api.override;

import dev.sluice.api.OpenEnum;

/**
 * The progress of a real server's drain. A {@code DRAINING} server gets no new connections, but may
 * still have some. A {@code DRAINED} server has no connection on any director. A server in {@code
 * MAINTENANCE} is drained, and its health checks are paused.
 */
public enum DrainState implements OpenEnum {
  DRAINING,
  DRAINED,
  MAINTENANCE,
  UNRECOGNIZED
}
