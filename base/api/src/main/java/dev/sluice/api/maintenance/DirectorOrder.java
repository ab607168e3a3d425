package dev.sluice.api.maintenance;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * An order to give the addresses of all VRRP instances, and the announced ones, to other directors.
 *
 * @param back ends the state that the order leaves behind
 * @param force also the addresses of instances that the others are not ready for
 * @param waits answer when the others have them, and not when they are told to take them
 * @param dryRun only say whether all can go
 * @param by who gives the order, for the log; null: unknown. By HTTP it is always the token
 * @param survivesReboot the drain does not end with a reboot. False is kept as null, since an older
 *     daemon refuses the field
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DirectorOrder(
    boolean back,
    boolean force,
    boolean waits,
    boolean dryRun,
    @Nullable String by,
    @Nullable Boolean survivesReboot) {
  public DirectorOrder {
    survivesReboot = Boolean.TRUE.equals(survivesReboot) ? survivesReboot : null;
  }

  /** One that a reboot ends. */
  public DirectorOrder(
      boolean back, boolean force, boolean waits, boolean dryRun, @Nullable String by) {
    this(back, force, waits, dryRun, by, null);
  }

  /** Of an unknown author. */
  public DirectorOrder(boolean back, boolean force, boolean waits, boolean dryRun) {
    this(back, force, waits, dryRun, null);
  }

  /** The same as a dry run. */
  public DirectorOrder asDryRun() {
    return new DirectorOrder(back, force, waits, true, by, survivesReboot);
  }
}
