package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.RouteClass;
import dev.sluice.cli.simulate.ConnectionReport;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What came of one run. Times are nanoseconds since its beginning. */
record Outcome(
    List<Line> lines,
    Map<InetAddress, List<Period>> periods,
    List<Finding> findings,
    ConnectionReport connections) {
  /**
   * Something that happened.
   *
   * @param address null: it is about no single one
   */
  record Line(long at, @Nullable InetAddress address, String text) {}

  /**
   * The part of an address's clients that the routers send to a director.
   *
   * @param served whether one of the servers that it sends them to answers
   */
  record Share(String director, RouteClass of, double part, boolean served) {}

  /**
   * How the clients of an address fare.
   *
   * @param possible whether some director could serve them
   * @param skewed whether directors that share a site's clients have different maglev tables
   */
  record Spread(List<Share> shares, boolean possible, boolean skewed) {
    boolean nobody() {
      return shares.stream().noneMatch(Share::served);
    }

    /** The part of the clients that gets no answer, 0 to 1. */
    double lost() {
      return nobody() ? 1 : shares.stream().filter(s -> !s.served).mapToDouble(Share::part).sum();
    }
  }

  /** A time in which nothing changes for the clients. */
  record Period(long from, long until, Spread spread) {}

  /** Clients get no answer, though a director could serve them and all had the time to notice. */
  record Finding(InetAddress address, long from, long until, boolean nobody, String cause) {}

  /** The longest time in which nobody served an address while somebody could, after its start. */
  long longestOutage(InetAddress address) {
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
