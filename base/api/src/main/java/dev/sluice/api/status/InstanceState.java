package dev.sluice.api.status;

import dev.sluice.api.OpenEnum;

/** The state of a VRRP instance or a sync group. */
public enum InstanceState implements OpenEnum {
  INIT,
  BACKUP,
  MASTER,
  FAULT,
  UNRECOGNIZED;

  /** In capitals, as keepalived writes it. */
  @Override
  public String word() {
    return name();
  }
}
