package dev.sluice.config.model.vrrp;

import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.script.Script;
import org.jspecify.annotations.Nullable;

/**
 * The {@code notify*} commands that run when a VRRP instance or a sync group changes its state. A
 * command is null if it is not configured.
 *
 * @param tellsDeleted whether {@code notify_deleted} is present, with or without a command; a
 *     removed instance is then reported as DELETED instead of FAULT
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
