package dev.sluice.cli.simulate.fabric;

import static dev.sluice.cli.simulate.fabric.Delays.MILLI;

import dev.sluice.cli.simulate.Simulation.Item;
import dev.sluice.cli.simulate.fabric.Fault.Kind;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/** Draws faults in the words of the command line, so that each run can be typed again. */
final class RandomFaults {
  private static final int MOST = 6;

  private final SplittableRandom random;
  private final List<String> directors;
  private final List<String> servers;
  private final List<String> sites;
  private final long restMillis;

  private RandomFaults(Fabric fabric, long seed) {
    random = new SplittableRandom(seed).split();
    directors = fabric.directorNames();
    servers = List.copyOf(fabric.servers().values());
    sites = List.copyOf(fabric.sites().keySet());
    restMillis = fabric.restsWithin() / MILLI;
  }

  static List<Item> of(Fabric fabric, long seed) {
    var draw = new RandomFaults(fabric, seed);
    List<Item> items = new ArrayList<>();
    for (int left = draw.random.nextInt(MOST); left >= 0; left--) {
      items.add(draw.fault());
    }
    return items;
  }

  private Item fault() {
    // A third are about servers: that is where directors come to different tables.
    if (!servers.isEmpty() && random.nextInt(3) == 0) {
      return switch (random.nextInt(3)) {
        case 0 -> timed(Kind.KILL, any(servers));
        case 1 -> timed(Kind.PARTITION, directorOrSite() + "/" + any(servers));
        default -> timed(Kind.PARTITION, directorOrSite() + "/" + String.join(",", servers));
      };
    }
    Kind kind = any(List.of(Kind.values()));
    if (kind != Kind.PARTITION) {
      return timed(kind, directorOrSite());
    }
    List<String> others =
        new ArrayList<>(sites.size() > 1 && random.nextBoolean() ? sites : directors);
    String one = others.remove(random.nextInt(others.size()));
    return timed(kind, one + "/" + any(others));
  }

  private String directorOrSite() {
    return any(!sites.isEmpty() && random.nextInt(3) == 0 ? sites : directors);
  }

  private <T> T any(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  /** Blips that nobody notices are as likely as faults that outlast every timer. */
  private Item timed(Kind kind, String who) {
    long from = random.nextLong(2 * restMillis);
    long lasts = (long) (50 * Math.pow(2 * restMillis / 50.0, Math.sqrt(random.nextDouble())));
    String until = random.nextInt(4) == 0 ? "" : ".." + seconds(from + lasts);
    return new Item(kind.option(), who + "@" + seconds(from) + until);
  }

  private static String seconds(long millis) {
    return BigDecimal.valueOf(millis, 3).stripTrailingZeros().toPlainString() + "s";
  }
}
