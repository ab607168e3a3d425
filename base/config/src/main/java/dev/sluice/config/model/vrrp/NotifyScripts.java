package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.script.Script;
import org.jspecify.annotations.Nullable;

/**
 * The {@code notify*} commands of an instance or a group; null where none is configured.
 *
 * @param tellsDeleted {@code notify_deleted} stands there, with a command or without: an instance
 *     that is gone is reported as DELETED, not as FAULT
 */
public record NotifyScripts(
    @SetBy("notify_master") @Nullable Script master,
    @SetBy("notify_backup") @Nullable Script backup,
    @SetBy("notify_fault") @Nullable Script fault,
    @SetBy("notify_stop") @Nullable Script stop,
    @SetBy("notify_deleted") @Nullable Script deleted,
    @SetBy("notify_master_rx_lower_pri") @Nullable Script masterRxLowerPri,
    @SetBy("notify") @Nullable Script any,
    @SetBy("notify_deleted") boolean tellsDeleted) {

  private static final NotifyScripts NONE =
      new NotifyScripts(null, null, null, null, null, null, null, false);

  /** No command at all. */
  public static NotifyScripts none() {
    return NONE;
  }
}
