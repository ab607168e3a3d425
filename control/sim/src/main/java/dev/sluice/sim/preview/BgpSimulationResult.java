package dev.sluice.sim.preview;

import dev.sluice.announce.RouteClass;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The result of one {@link BgpSimulationRun}, which {@code sluice simulate} prints. The run checks
 * one rule: clients must be served whenever some director could serve them and has had the time to
 * react. Times are nanoseconds since the start of the run.
 *
 * @param lines the log of the run
 * @param periods for each VIP, how its clients were distributed and served over time
 * @param findings the violations of the rule
 * @param connections for each VIP, what happened to its established connections
 */
public record BgpSimulationResult(
    List<Line> lines,
    Map<InetAddress, List<Period>> periods,
    List<Finding> findings,
    List<VipConnectionTally> connections) {
  /** Returns the number of connections, over all addresses, that ended in this way. */
  int total(VipConnectionTally.EndState endState) {
    return connections.stream().mapToInt(count -> count.count(endState)).sum();
  }

  /** Returns whether the rule was never violated, and all clients are served at the end. */
  public boolean good() {
    return findings.isEmpty()
        && periods.values().stream()
            .allMatch(all -> !all.isEmpty() && all.getLast().spread().lost() == 0);
  }

  /**
   * A line of the run's log.
   *
   * @param address the VIP that the line is about, or null if it is not about a single one
   */
  public record Line(long at, @Nullable InetAddress address, String text) {}

  /**
   * The fraction of an address's clients that the routers send to one director.
   *
   * @param of the route class with which the director announces the address
   * @param served whether the director forwards them to a server that responds
   */
  public record Share(String director, RouteClass of, double part, boolean served) {}

  /**
   * The distribution of an address's clients over the directors.
   *
   * @param possible whether some director could serve the clients
   * @param skewed whether directors that share a site's clients have different Maglev tables
   */
  public record Spread(List<Share> shares, boolean possible, boolean skewed) {
    public boolean nobody() {
      return shares.stream().noneMatch(Share::served);
    }

    /** Returns the fraction of the clients that is not served, from 0 to 1. */
    public double lost() {
      return nobody() ? 1 : shares.stream().filter(s -> !s.served).mapToDouble(Share::part).sum();
    }
  }

  /** A period during which the distribution of the clients does not change. */
  public record Period(long from, long until, Spread spread) {}

  /**
   * A violation of the rule: clients are not served, although a director could serve them and all
   * have had the time to react. {@code nobody} is true if no client is served at all.
   */
  public record Finding(InetAddress address, long from, long until, boolean nobody, String cause) {}

  /**
   * Returns the longest time during which no director served an address although one could have.
   * The time before the address was first served does not count.
   */
  public long maxOutage(InetAddress address) {
    long max = 0;
    long lasts = 0;
    boolean begun = false;
    for (Period period : periods.getOrDefault(address, List.of())) {
      Spread spread = period.spread;
      begun |= !spread.nobody();
      lasts = begun && spread.nobody() && spread.possible ? lasts + period.until - period.from : 0;
      max = Math.max(max, lasts);
    }
    return max;
  }
}
