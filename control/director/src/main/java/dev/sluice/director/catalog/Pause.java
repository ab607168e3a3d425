package dev.sluice.director.catalog;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Lost;

/**
 * Why {@link Pauses} or {@link RefusedDatagrams} has paused a server.
 *
 * @param unreachable a check has found it silent, or the service's port closed
 */
public record Pause(String evidence, boolean unreachable) {
  /**
   * The server as the plane gets it. If it may still accept connections and its replies bypass the
   * director, it keeps its handshakes: a slow client may be about to receive its SYN-ACK. UDP flows
   * leave it.
   */
  ServiceTable.Real applyTo(ServiceTable.Real real, Protocol protocol) {
    if (protocol == Protocol.UDP) {
      return real.lost() == Lost.NO ? real.as(Lost.DRAINED) : real;
    }
    return real.as(
        unreachable || real.method().translates() ? Lost.PAUSED : Lost.DRAINED_WITH_FLOWS);
  }
}
