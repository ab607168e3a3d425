package dev.sluice.sim.preview;

import static dev.sluice.sim.story.Time.MILLI;

import dev.sluice.sim.preview.NamedFault.Kind;
import dev.sluice.sim.story.Time;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/** Draws faults that the command line can name, so that each run can be typed again. */
final class FaultDraw {
  private static final int MOST = 6;

  private final Fabric fabric;
  private final SplittableRandom random;
  private final List<String> directors;
  private final List<String> servers;
  private final List<String> sites;
  private final long restMillis;

  private FaultDraw(Fabric fabric, long seed) {
    this.fabric = fabric;
    random = new SplittableRandom(seed).split();
    directors = fabric.directorNames();
    servers = List.copyOf(fabric.servers().values());
    sites = List.copyOf(fabric.sites().keySet());
    restMillis = fabric.restsWithin() / MILLI;
  }

  static List<NamedFault> of(Fabric fabric, long seed) {
    var draw = new FaultDraw(fabric, seed);
    List<NamedFault> faults = new ArrayList<>();
    for (int left = draw.random.nextInt(MOST); left >= 0; left--) {
      faults.add(draw.fault());
    }
    return faults;
  }

  private NamedFault fault() {
    // A third are about servers: that is where directors come to different tables.
    if (!servers.isEmpty() && random.nextInt(3) == 0) {
      return switch (random.nextInt(3)) {
        case 0 -> timed(Kind.KILL, any(servers));
        case 1 -> partition(directorOrSite(), List.of(any(servers)));
        default -> partition(directorOrSite(), servers);
      };
    }
    Kind kind = any(List.of(Kind.values()));
    if (kind != Kind.PARTITION) {
      return timed(kind, directorOrSite());
    }
    List<String> others =
        new ArrayList<>(sites.size() > 1 && random.nextBoolean() ? sites : directors);
    String one = others.remove(random.nextInt(others.size()));
    return partition(one, List.of(any(others)));
  }

  private String directorOrSite() {
    return any(!sites.isEmpty() && random.nextInt(3) == 0 ? sites : directors);
  }

  private <T> T any(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  private Set<String> machines(List<String> names) {
    return names.stream()
        .flatMap(name -> fabric.sites().getOrDefault(name, Set.of(name)).stream())
        .collect(Collectors.toSet());
  }

  private NamedFault partition(String one, List<String> others) {
    return timed(
        Kind.PARTITION,
        one + "/" + String.join(",", others),
        List.of(machines(List.of(one)), machines(others)));
  }

  private NamedFault timed(Kind kind, String who) {
    return timed(kind, who, List.of(machines(List.of(who))));
  }

  /** Blips that nobody notices are as likely as faults that outlast every timer. */
  private NamedFault timed(Kind kind, String who, List<Set<String>> sides) {
    long from = random.nextLong(2 * restMillis);
    long lasts = (long) (50 * Math.pow(2 * restMillis / 50.0, Math.sqrt(random.nextDouble())));
    long until = random.nextInt(4) == 0 ? Time.NEVER : (from + lasts) * MILLI;
    return new NamedFault(kind, who, sides, from * MILLI, until);
  }
}
