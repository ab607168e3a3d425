package dev.sluice.snmp.subject;

/** What SNMP can change of a VRRP instance: the same as with keepalived 2.3.3. */
public sealed interface Setting {
  /** {@code priority}, 1 to 254. */
  record Priority(int priority) implements Setting {}

  /** False is {@code nopreempt}. */
  record Preempt(boolean on) implements Setting {}

  /** False is {@code no_accept}. */
  record Accept(boolean on) implements Setting {}
}
