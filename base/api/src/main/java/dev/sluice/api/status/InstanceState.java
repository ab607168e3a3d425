package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/**
 * The state of a VRRP instance or a sync group, as the status reports it. Besides the states of the
 * VRRP RFCs there is keepalived's {@code FAULT}, in which a failed interface or tracker keeps the
 * instance from being master.
 */
public enum InstanceState implements OpenEnum {
  INIT,
  BACKUP,
  MASTER,
  FAULT,
  UNRECOGNIZED;

  /** Returns the name in capitals, as keepalived writes it. */
  @Override
  public String wireName() {
    return name();
  }
}
