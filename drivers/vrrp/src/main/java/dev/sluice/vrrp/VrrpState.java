package dev.sluice.vrrp;

/**
 * The state of a VRRP instance, in keepalived's terms. An instance is in INIT before it starts,
 * BACKUP while it waits for the master to fail, MASTER while it owns the virtual addresses, and in
 * FAULT while a failed interface or tracker keeps it out of the election.
 */
public enum VrrpState {
  INIT,
  BACKUP,
  MASTER,
  FAULT
}
