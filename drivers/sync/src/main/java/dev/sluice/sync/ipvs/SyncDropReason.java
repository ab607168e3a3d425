package dev.sluice.sync.ipvs;

/**
 * The reasons why the IPVS sync daemon drops a received message or entry, or does not send a local
 * connection. {@link SyncCounters} counts each reason for the daemon's status.
 */
public enum SyncDropReason {
  /** The message's actual length differs from the length in its header. */
  LENGTH("message of another length than it says"),
  /** The message comes from a host that is not trusted. */
  SENDER("message of a machine that is not a VRRP peer"),
  /** The message has another sync ID. */
  SYNC_ID("message of another sync id"),
  /** An entry is malformed, so the rest of the message is dropped. */
  BROKEN("rest of a message behind a broken entry"),
  /** The entry's protocol is not TCP, UDP or SCTP. */
  PROTOCOL("protocol that is not balanced"),
  /** The entry has an unknown state, or that of a handshake in progress. */
  STATE("state that there is not"),
  /** The entry has an unknown forwarding method, or bypasses the servers. */
  METHOD("forwarding method that there is not"),
  /** The entry uses one-packet scheduling, which keeps no connection state. */
  ONE_PACKET("of one-packet scheduling"),
  /** The entry has a mandatory option that this release does not know. */
  OPTION("with an option that is not known"),
  /**
   * The entry is a persistence template that does not fit the local service, which has no
   * persistence or another persistence engine, or its data names no engine.
   */
  PERSISTENCE("with another persistence engine than here"),
  /** The entry is an expected FTP data connection, whose client port is not known yet. */
  NO_CLIENT_PORT("without the client's port"),
  /** The entry's service is not configured here. */
  SERVICE("of a service that is not here"),
  /** The connection table is full. */
  ROOM("for which the table had no room"),
  /** Not sent: the Call-ID of a SIP template is no longer known. */
  CALL("not told: their SIP calls are no longer known"),
  /**
   * Not sent: the connection belongs to a firewall-mark service with NAT, and the address to which
   * its client connected is no longer known.
   */
  DESTINATION("not told: its service has several addresses or ports"),
  /**
   * Not sent: the client and the server have different address families, which the protocol cannot
   * express.
   */
  FAMILY("not told: its server has another IP version"),
  /** Not sent: the entry exceeds the maximum length of a message. */
  TOO_LONG("not told: longer than sync_maxlen");

  private final String text;

  SyncDropReason(String text) {
    this.text = text;
  }

  /** Returns a description that is meant to follow a count of connections or messages. */
  public String text() {
    return text;
  }
}
