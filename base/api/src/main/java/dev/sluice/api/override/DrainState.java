package dev.sluice.api.override;

import dev.sluice.api.OpenEnum;

/** How far the drain of a server is; {@link ServerDrain} has the meanings. */
public enum DrainState implements OpenEnum {
  DRAINING,
  DRAINED,
  MAINTENANCE,
  UNRECOGNIZED
}
