package dev.sluice.announce.router;

import java.net.InetAddress;
import java.util.List;
import java.util.Set;

/**
 * What the routing daemon said last.
 *
 * @param answers false also before it was asked
 * @param troubles what needs a human, each with its remedy
 */
public record RouterView(boolean answers, List<Session> sessions, List<String> troubles) {
  /** Before the first answer. */
  public static final RouterView NOT_ASKED = new RouterView(false, List.of(), List.of());

  public RouterView {
    sessions = List.copyOf(sessions);
    troubles = List.copyOf(troubles);
  }

  /**
   * A BGP session.
   *
   * @param name BIRD's of the protocol, FRR's of the neighbour
   * @param state in the routing daemon's words
   * @param exported the single addresses that the neighbour is told of
   */
  public record Session(String name, String state, Set<InetAddress> exported) {
    static final String ESTABLISHED = "Established";

    public Session {
      exported = Set.copyOf(exported);
    }

    /** Whether routes are exchanged (RFC 4271 8.2.2). */
    public boolean established() {
      return state.equals(ESTABLISHED);
    }
  }

  /** Whether no router hears of an address, and not just because it is new. */
  public boolean keepsBack(InetAddress address) {
    return !troubles.isEmpty() && exporting(address).isEmpty();
  }

  /** The names of the sessions that an address is exported by. */
  public List<String> exporting(InetAddress address) {
    return sessions.stream().filter(s -> s.exported.contains(address)).map(Session::name).toList();
  }
}
