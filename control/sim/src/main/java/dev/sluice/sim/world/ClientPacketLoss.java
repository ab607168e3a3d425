package dev.sluice.sim.world;

import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sim.cluster.SimulatedHost;
import org.jspecify.annotations.Nullable;

/**
 * Reports a simulated client's packet that was not served, and where on its path it was lost.
 * {@link SimulatedClients} passes it to each {@link SimulationWatcher}, such as the invariant
 * checks.
 *
 * @param at the director to which the packet was sent, or null if there was none
 * @param server the server for which the packet was meant, or null if none was chosen
 * @param fatal whether the connection has failed, because the client was reset or has given up
 */
public record ClientPacketLoss(
    SimulatedClientConnection connection,
    Cause cause,
    @Nullable SimulatedHost at,
    @Nullable RealKey server,
    boolean fatal) {

  /**
   * Why the packet was lost, in the order of its path. {@code OTHER_SERVER} is a loss because a
   * server resets a TCP segment of a connection that it does not know.
   */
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
