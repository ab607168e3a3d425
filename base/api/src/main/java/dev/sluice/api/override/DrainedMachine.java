package dev.sluice.api.override;

import io.avaje.jsonb.Json;

/**
 * A director of the cluster that is drained as a real server. Its director is probably drained as
 * well, so only {@code undrain machine} is sure to bring all of it back.
 *
 * @param name its name in the {@code cluster} block
 * @param here whether it is the director that answers
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DrainedMachine(String name, boolean here) {
  /** What brings it back. This names the machine, because peers show each other's remedies. */
  public String remedy() {
    return "run 'sluice undrain machine' on "
        + name
        + (here ? "" : " (if it is off, start it first: it stays drained after a boot)");
  }
}
