package dev.sluice.sync.ipvs;

/** Why a received entry was not used, or one of ours was not sent. */
public enum Refusal {
  /** A message of another length than it says. */
  LENGTH("message of another length than it says"),
  /** A message of a machine that is not trusted. */
  SENDER("message of a machine that is not a VRRP peer"),
  /** A message with another sync id. */
  SYNC_ID("message of another sync id"),
  /** The rest of a message, behind an entry that makes no sense. */
  BROKEN("rest of a message behind a broken entry"),
  PROTOCOL("protocol that is not balanced"),
  STATE("state that there is not"),
  METHOD("forwarding method that there is not"),
  /** One-packet scheduling: nothing is to be remembered. */
  ONE_PACKET("of one-packet scheduling"),
  /** Something that this version does not know, and that must not be ignored. */
  OPTION("with an option that is not known"),
  /** The template's clients are told apart in another way than here. */
  PERSISTENCE("with another persistence engine than here"),
  /** An FTP data connection that is announced: its client's port is not known yet. */
  NO_CLIENT_PORT("without the client's port"),
  /** The entry's service is not here. */
  SERVICE("of a service that is not here"),
  /** The table is full. */
  ROOM("for which the table had no room"),
  /** Not sent: a template of a SIP call whose Call-ID is forgotten. */
  CALL("not told: their SIP calls are no longer known"),
  /**
   * Not sent: of a service of several addresses or ports, which does not say where the client
   * connected to.
   */
  DESTINATION("not told: its service has several addresses or ports"),
  /** Not sent: client and server are of different families, which the protocol cannot say. */
  FAMILY("not told: its server has another IP version"),
  /** Not sent: longer than a message may be. */
  TOO_LONG("not told: longer than sync_maxlen");

  private final String text;

  Refusal(String text) {
    this.text = text;
  }

  /** In words, after a number of connections or messages. */
  public String text() {
    return text;
  }
}
