package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.script.Script;
import org.jspecify.annotations.Nullable;

/**
 * The {@code notify*} commands of an instance or a group; null where none is configured.
 *
 * @param tellsDeleted {@code notify_deleted} stands there, with a command or without: an instance
 *     that is gone is reported as DELETED, not as FAULT
 */
public record NotifyScripts(
    @Nullable Script master,
    @Nullable Script backup,
    @Nullable Script fault,
    @Nullable Script stop,
    @Nullable Script deleted,
    @Nullable Script masterRxLowerPri,
    @Nullable Script any,
    boolean tellsDeleted) {

  private static final NotifyScripts NONE =
      new NotifyScripts(null, null, null, null, null, null, null, false);

  /** No command at all. */
  public static NotifyScripts none() {
    return NONE;
  }
}
