package dev.sluice.api.override;

import io.avaje.jsonb.Json;

/**
 * Identifies a drained real server that runs on the same host as a director of the cluster. That
 * director is probably drained as well, so only {@code undrain machine} is sure to restore both.
 *
 * @param name the director's name in the {@code cluster} block
 * @param here whether it is the director that sent this response
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DrainedMachine(String name, boolean here) {
  /**
   * Returns the advice on how to undrain the host. The text names the host, because directors also
   * display the advice of their peers.
   */
  public String remedy() {
    return "run 'sluice undrain machine' on "
        + name
        + (here ? "" : " (if it is off, start it first: it stays drained after a boot)");
  }
}
