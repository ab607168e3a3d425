package dev.sluice.sim.world;

import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.Machine;
import org.jspecify.annotations.Nullable;

/**
 * A client's packet that was not served.
 *
 * @param at the director that it was sent to; null: none
 * @param server the server that it was meant for; null: none was chosen
 * @param fatal whether the client has failed: it was reset, or gives up
 */
public record Loss(
    Connection connection,
    Cause cause,
    @Nullable Machine at,
    @Nullable RealKey server,
    boolean fatal) {

  /** Where the packet died, in the order of its path. */
  public enum Cause {
    NO_DIRECTOR("no director has the address"),
    DIRECTOR_UNREACHABLE("the director is unreachable"),
    NOT_FORWARDED("the director does not forward the service"),
    NO_SERVER("the director has no server"),
    RESET("the director resets it"),
    DROPPED("the director drops it"),
    OTHER_SERVER("the director chooses another server"),
    NOT_ROUTED("the director's machine does not route it"),
    SERVER_UNREACHABLE("the server does not answer"),
    SERVER_REFUSES("the server refuses it"),
    SERVER_STOPPED("the server has stopped"),
    REPLY_LOST("the server's reply is lost");

    private final String text;

    Cause(String text) {
      this.text = text;
    }

    public String text() {
      return text;
    }
  }

  @Override
  public String toString() {
    return (connection.isNew() ? "new " : "")
        + connection
        + (at == null ? "" : " via " + at)
        + (server == null ? "" : " on " + server)
        + (fatal ? " fails: " : " loses a packet: ")
        + cause.text;
  }
}
