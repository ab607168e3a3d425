package dev.sluice.dbus;

/**
 * The state of a VRRP instance as D-Bus clients see it, with the numbers and labels of keepalived's
 * {@code state_str}.
 */
public enum BusInstanceState {
  INIT(0, "Init"),
  BACKUP(1, "Backup"),
  MASTER(2, "Master"),
  FAULT(3, "Fault"),
  /** The instance or its interface was removed, and the instance has {@code notify_deleted}. */
  DELETED(97, "Deleted"),
  /** The daemon is stopping. */
  STOP(98, "Stop");

  final int number;
  final String label;

  BusInstanceState(int number, String label) {
    this.number = number;
    this.label = label;
  }
}
