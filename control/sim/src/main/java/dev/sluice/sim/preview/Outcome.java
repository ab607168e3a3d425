package dev.sluice.sim.preview;

import dev.sluice.announce.RouteClass;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What came of one run. Times are nanoseconds since its beginning. */
public record Outcome(
    List<Line> lines,
    Map<InetAddress, List<Period>> periods,
    List<Finding> findings,
    List<ConnectionCount> connections) {
  /** The connections of all addresses that ended so. */
  int total(ConnectionCount.Fate fate) {
    return connections.stream().mapToInt(count -> count.count(fate)).sum();
  }

  /** Whether the rule held, and all clients are served at the end. */
  public boolean good() {
    return findings.isEmpty()
        && periods.values().stream()
            .allMatch(all -> !all.isEmpty() && all.getLast().spread().lost() == 0);
  }

  /**
   * Something that happened.
   *
   * @param address null: it is about no single one
   */
  public record Line(long at, @Nullable InetAddress address, String text) {}

  /**
   * The part of an address's clients that the routers send to a director.
   *
   * @param served whether one of the servers that it sends them to answers
   */
  public record Share(String director, RouteClass of, double part, boolean served) {}

  /**
   * How the clients of an address fare.
   *
   * @param possible whether some director could serve them
   * @param skewed whether directors that share a site's clients have different maglev tables
   */
  public record Spread(List<Share> shares, boolean possible, boolean skewed) {
    public boolean nobody() {
      return shares.stream().noneMatch(Share::served);
    }

    /** The part of the clients that gets no answer, 0 to 1. */
    public double lost() {
      return nobody() ? 1 : shares.stream().filter(s -> !s.served).mapToDouble(Share::part).sum();
    }
  }

  /** A time in which nothing changes for the clients. */
  public record Period(long from, long until, Spread spread) {}

  /** Clients get no answer, though a director could serve them and all had the time to notice. */
  public record Finding(InetAddress address, long from, long until, boolean nobody, String cause) {}

  /** The longest time in which nobody served an address while somebody could, after its start. */
  public long longestOutage(InetAddress address) {
    long longest = 0;
    long lasts = 0;
    boolean begun = false;
    for (Period period : periods.getOrDefault(address, List.of())) {
      Spread spread = period.spread;
      begun |= !spread.nobody();
      lasts = begun && spread.nobody() && spread.possible ? lasts + period.until - period.from : 0;
      longest = Math.max(longest, lasts);
    }
    return longest;
  }
}
