package dev.sluice.snmp.subject;

/**
 * A change to a VRRP instance that an SNMP Set request can make. The writable settings are the same
 * as in keepalived 2.3.3.
 */
public sealed interface SnmpInstanceSetting {
  /** Sets {@code priority}, from 1 to 254. */
  record Priority(int priority) implements SnmpInstanceSetting {}

  /** Turns preemption on or off. Off corresponds to {@code nopreempt}. */
  record Preempt(boolean on) implements SnmpInstanceSetting {}

  /** Turns accept mode on or off. Off corresponds to {@code no_accept}. */
  record Accept(boolean on) implements SnmpInstanceSetting {}
}
