package dev.sluice.api.maintenance;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * A command to move the addresses of all VRRP instances, and the announced ones, to other
 * directors.
 *
 * @param back ends the drain that this command began
 * @param force also move the addresses of instances that the other directors are not ready for
 * @param waits answer only when the other directors have taken the addresses
 * @param dryRun only say whether all can go
 * @param by who sent the command, for the log; null: unknown. By HTTP it is always the token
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

  /**
   * Returns a command that drains the director without force and waits until the other directors
   * have taken its addresses.
   *
   * @param by who sent the command, or null if that is unknown
   */
  public static DirectorOrder drain(@Nullable String by) {
    return new DirectorOrder(false, false, true, false, by);
  }
}
