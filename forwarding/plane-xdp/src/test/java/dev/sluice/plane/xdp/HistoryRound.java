package dev.sluice.plane.xdp;

import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.plane.xdp.HistoryPast.ClientEnd;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The ends that a round of connection sync has to report. An end that is held back costs a request
 * only if the master fails within that second, which too few histories bring about.
 *
 * @param ends the connections whose entries had ended on the sender, and not on the receiver
 */
record HistoryRound(HistoryDirector to, HistoryJudge judge, List<ModelConnection> ends) {
  private static final Set<String> ENDED = Set.of("TIME_WAIT", "CLOSE");
  private static final Set<String> OPEN = Set.of("SYN_RECV", "SYNACK", "ESTABLISHED");

  /** Call it at the sender's scan. It reads both tables, which is slow. */
  static HistoryRound begin(HistoryDirector from, HistoryJudge judge) {
    Set<ClientEnd> ended = ports(from, ENDED);
    ended.retainAll(ports(from.peer(), OPEN));
    return new HistoryRound(
        from.peer(),
        judge,
        ended.stream()
            .flatMap(port -> judge.lastConnection(port).stream())
            .filter(c -> c.closedAt != Long.MAX_VALUE && !c.isBroken())
            .filter(c -> c.openers.keySet().equals(Set.of(from.life())))
            .toList());
  }

  /** Call it when the receiver has got the whole round. */
  void end() {
    for (ModelConnection c : ends) {
      if (!to.isMaster()
          && judge.lastConnection(c.clientEnd()).filter(c::equals).isPresent()
          && ports(to, OPEN).contains(c.clientEnd())) {
        judge.findings.add("late end: a round has not told %s of %s".formatted(to, c));
      }
    }
  }

  private static Set<ClientEnd> ports(HistoryDirector director, Set<String> states) {
    List<Connection> entries = director.plane().connections(Integer.MAX_VALUE);
    return entries.stream()
        .filter(entry -> states.contains(entry.state()))
        .map(entry -> new ClientEnd(entry.client().getHostAddress(), entry.clientPort()))
        .collect(Collectors.toCollection(HashSet::new));
  }
}
