package dev.sluice.snmp.subject;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;

/** What a notification tells. */
public sealed interface News {
  /** The state of an instance or a sync group. */
  enum Stage {
    INIT,
    BACKUP,
    MASTER,
    FAULT,
    /** The daemon ends. */
    STOPPED,
    /** The configuration lost it. */
    DELETED
  }

  /** An instance has a new state. */
  record Instance(String name, Stage stage) implements News {}

  /** A sync group has one. */
  record Group(String name, Stage stage) implements News {}

  /** The errors of packets that the RFCs' MIBs notify of. */
  enum Flaw {
    AUTH_INVALID_TYPE,
    AUTH_TYPE_MISMATCH,
    AUTH_FAILURE,
    TTL,
    VERSION,
    CHECKSUM
  }

  /** An instance got a packet with an error. */
  record Rejected(String instance, Flaw flaw, InetAddress sender) implements News {}

  /** A real server is there again, or no longer. */
  record Real(VirtualServer.Key service, RealKey real, boolean alive) implements News {}

  /**
   * A virtual server has its quorum again, or no longer.
   *
   * @param ends the daemon ends
   */
  record Quorum(VirtualServer.Key service, boolean met, boolean ends) implements News {}
}
