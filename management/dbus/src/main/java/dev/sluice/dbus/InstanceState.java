package dev.sluice.dbus;

/** The state of an instance, by the numbers and words of keepalived's {@code state_str}. */
public enum InstanceState {
  INIT(0, "Init"),
  BACKUP(1, "Backup"),
  MASTER(2, "Master"),
  FAULT(3, "Fault"),
  /** It or its interface is gone, and it has {@code notify_deleted}. */
  DELETED(97, "Deleted"),
  /** The daemon ends. */
  STOP(98, "Stop");

  final int number;
  final String word;

  InstanceState(int number, String word) {
    this.number = number;
    this.word = word;
  }
}
