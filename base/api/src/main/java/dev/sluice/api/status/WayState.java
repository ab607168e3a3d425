package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The state of one direction ("way") of connection sync with a peer. {@code IN_STEP} means in sync,
 * and {@code SNAPSHOT} that all connections are being copied. {@code BEHIND} means that the
 * receiver lags or cannot continue some connections, and {@code APART} that the directors are not
 * connected.
 */
public enum WayState implements OpenEnum {
  IN_STEP,
  SNAPSHOT,
  BEHIND,
  APART,
  UNRECOGNIZED
}
