package dev.sluice.sim.search;

import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** Adds drains of servers that have clients, and of sites, to the faults of a random story. */
final class RandomDrains {
  /** Far from the seeds that {@code ./dev sim} plays. */
  private static final long OTHER_SEEDS = 1L << 40;

  private final SplittableRandom random;
  private final Story base;
  private final List<Fault> faults;

  /** Whether the drains last until every wait has to be over. */
  private final boolean lasting;

  private RandomDrains(long seed) {
    random = new SplittableRandom(seed);
    base = RandomStories.of(OTHER_SEEDS + seed);
    faults = new ArrayList<>(base.faults());
    lasting = random.nextInt(8) == 0;
  }

  /** Always the same story for a seed. */
  static Story of(long seed) {
    return new RandomDrains(seed).story(seed);
  }

  private Story story(long seed) {
    Set<Option> options = new HashSet<>(base.layout().options());
    boolean sites = base.layout().kind() == Layout.Kind.SITES;
    if (sites) {
      options.add(Option.EAGER_BORROWING);
      drainSites();
    }
    if (base.layout().usesVrrp() && random.nextInt(3) == 0) {
      options.add(Option.SITE_BY_DNS);
      drainSiteByDns();
    } else if (!sites || random.nextBoolean()) {
      drainServer();
    }
    faults.sort(Comparator.comparingLong(Fault::from));
    var layout = new Layout(base.layout().kind(), base.layout().directors(), options);
    return new Story(seed, layout, base.physics(), base.answerNanos(), faults);
  }

  /** The application shuts down after the drain, and may be back only after the undrain. */
  private void drainServer() {
    int server = server();
    long from = nearAFault();
    long until = end(from);
    faults.add(
        new Fault(
            random.nextInt(5) == 0 ? Kind.MAINTAIN_SERVER : Kind.DRAIN_SERVER,
            director(),
            server,
            from,
            until));
    if (random.nextInt(3) > 0) {
      long down = from + between(0.3, 2);
      long up = lasting ? down + between(1, 12) : until + between(-2, 6);
      faults.add(
          new Fault(Kind.SERVER_SHUTS_DOWN, 0, server, down, Math.max(up, down + Time.SECOND)));
    }
  }

  /** One site or both, while servers fail. */
  private void drainSites() {
    for (int left = 1 + random.nextInt(2); left > 0; left--) {
      long from = nearAFault();
      faults.add(
          new Fault(
              Kind.DRAIN_SITE,
              director(),
              random.nextBoolean() ? Fault.FORCED : 0,
              from,
              from + between(3, 20)));
      long dies = Math.max(0, from + between(-6, 4));
      faults.add(new Fault(Kind.SERVER_DIES, 0, server(), dies, dies + between(6, 16)));
    }
  }

  private void drainSiteByDns() {
    long from = nearAFault();
    long until = end(from) + between(0, 20);
    faults.add(new Fault(Kind.DRAIN_SITE, director(), Fault.FORCED, from, until + Time.SECOND));
    faults.add(new Fault(Kind.CLIENTS_LEAVE, 0, 0, from + between(0, 3), until));
  }

  private long nearAFault() {
    long at = base.faults().get(random.nextInt(base.faults().size())).from();
    return Math.max(3 * Time.SECOND, at + between(-8, 3));
  }

  private long end(long from) {
    return lasting ? base.lastChange() + between(110, 115) : from + between(4, 30);
  }

  private int director() {
    return random.nextInt(base.layout().directors());
  }

  private int server() {
    return random.nextInt(base.layout().servers().size());
  }

  private long between(double seconds, double andSeconds) {
    return random.nextLong((long) (seconds * 1000), (long) (andSeconds * 1000)) * Time.MILLI;
  }
}
