package dev.sluice.snmp.subject;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;

/**
 * An event in the daemon that causes SNMP traps. The module {@code report} derives these events
 * from the journal and from the daemon's stop, and passes them to {@code SnmpSubagent}.
 */
public sealed interface TrapEvent {
  /** The state of an instance or a sync group. */
  enum Stage {
    INIT,
    BACKUP,
    MASTER,
    FAULT,
    /** The daemon is stopping. */
    STOPPED,
    /** A reload has removed the instance or group. */
    DELETED
  }

  /** An instance has a new state. */
  record Instance(String name, Stage stage) implements TrapEvent {}

  /** A sync group has a new state. */
  record Group(String name, Stage stage) implements TrapEvent {}

  /** The kinds of invalid VRRP packets for which the RFCs' MIBs define traps. */
  enum PacketError {
    AUTH_INVALID_TYPE,
    AUTH_TYPE_MISMATCH,
    AUTH_FAILURE,
    TTL,
    VERSION,
    CHECKSUM
  }

  /** An instance has rejected an invalid packet. */
  record Rejected(String instance, PacketError flaw, InetAddress sender) implements TrapEvent {}

  /** A real server has come up or gone down. */
  record Real(VirtualServer.Key service, RealKey real, boolean alive) implements TrapEvent {}

  /**
   * A virtual server has gained or lost its quorum.
   *
   * @param ends whether the cause is that the daemon is stopping
   */
  record Quorum(VirtualServer.Key service, boolean met, boolean ends) implements TrapEvent {}
}
