package dev.sluice.sim.search;

import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.story.Fault;
import dev.sluice.sim.story.Fault.Kind;
import dev.sluice.sim.story.Layout;
import dev.sluice.sim.story.Layout.Option;
import dev.sluice.sim.story.Story;
import dev.sluice.sim.story.Time;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

/** Makes the story of a seed. Faults come in episodes, in which they are likely to interact. */
public final class RandomStories {
  private static final List<Kind> COMMON =
      List.of(
          Kind.POWER_CUT,
          Kind.KILL,
          Kind.STOP,
          Kind.FREEZE,
          Kind.SLOW_DIRECTOR,
          Kind.CABLE,
          Kind.ISOLATION,
          Kind.PARTITION,
          Kind.SYNC_FILTERED,
          Kind.ONE_WAY,
          Kind.SERVER_REMOVED,
          Kind.SERVICE_ADDED,
          Kind.HOOKS_REFUSED,
          Kind.TABLES_REFUSED,
          Kind.DISK_FULL,
          Kind.SERVER_DIES,
          Kind.BLIND,
          Kind.CLOCK_STEP,
          Kind.DRAIN);
  private static final List<Kind> OF_VRRP =
      List.of(
          Kind.SPLIT,
          Kind.SPLIT,
          Kind.ISOLATION,
          Kind.CABLE,
          Kind.FREEZE,
          Kind.TRACKED_LINK,
          Kind.TRACKED_LINK,
          Kind.ADVERTS_FILTERED,
          Kind.RENAME,
          Kind.PRIORITY_RAISED,
          Kind.SWITCHOVER,
          Kind.SWITCHOVER);
  private static final List<Kind> RESTARTS = List.of(Kind.POWER_CUT, Kind.KILL, Kind.STOP);
  private static final List<Kind> HANDICAPS =
      List.of(Kind.HOOKS_REFUSED, Kind.TABLES_REFUSED, Kind.PLANE_REFUSED, Kind.BLIND, Kind.BLIND);

  private final SplittableRandom random;
  private final Layout layout;
  private final List<Fault> faults = new ArrayList<>();

  private RandomStories(long seed) {
    random = new SplittableRandom(seed);
    layout = layout(seed);
  }

  /** Always the same story for a seed. */
  public static Story of(long seed) {
    return new RandomStories(seed).story(seed);
  }

  private Story story(long seed) {
    var physics =
        new Physics(
            100_000,
            oneOf(List.of(100_000L, 2 * Time.MILLI)),
            0,
            oneOf(List.of(Time.MILLI, 20 * Time.MILLI, 100 * Time.MILLI)),
            between(0.1, 2),
            0.001);
    long answer = chance(25) ? between(0.5, 1.9) : 0;
    long at = chance(10) ? 0 : between(6, 10);
    for (int episodes = 1 + random.nextInt(4); episodes > 0; episodes--) {
      episode(at);
      at += chance(50) ? between(0, 1.5) : between(1, 9);
    }
    if (layout.has(Option.TRACK_QUORUM)) {
      long from = between(6, 14);
      long until = chance(40) ? Time.NEVER : from + between(6, 20);
      faults.add(new Fault(Kind.BLIND, director(), Fault.ALL_SERVERS, from, until));
    }
    if (layout.has(Option.SHARE_CHANGES)) {
      changes();
    }
    faults.sort(Comparator.comparingLong(Fault::from));
    return new Story(seed, layout, physics, answer, faults);
  }

  private Layout layout(long seed) {
    Layout.Kind kind =
        chance(72) ? Layout.Kind.VRRP : chance(60) ? Layout.Kind.ANNOUNCE : Layout.Kind.SITES;
    int directors =
        chance(kind == Layout.Kind.VRRP ? 78 : 45) ? 2 : chance(72) ? 3 : 4 + random.nextInt(3);
    Set<Option> options = EnumSet.noneOf(Option.class);
    maybe(options, Option.CONNECTION_SYNC, 85);
    maybe(options, Option.SLOPPY_TCP, kind == Layout.Kind.VRRP ? 25 : 50);
    maybe(options, Option.INHIBIT_ON_FAILURE, 15);
    if (kind == Layout.Kind.VRRP) {
      maybe(options, chance(60) ? Option.SYNC_GROUP : Option.CROSSED, 35);
      maybe(options, Option.NOPREEMPT, 20);
      maybe(options, Option.FAST_FAILOVER, 7);
      maybe(options, chance(70) ? Option.UNICAST : Option.VIRTUAL_MAC, 50);
      maybe(options, Option.FAST_ADVERTS, 35);
      if (seed % 6 == 0 && options.contains(Option.CONNECTION_SYNC)) {
        options.add(Option.TRACK_QUORUM);
      }
      if (seed % 8 == 0) {
        options.add(Option.FLOATING_ADDRESS);
      }
    }
    if (seed % 4 == 1 && options.contains(Option.CONNECTION_SYNC)) {
      options.add(Option.SHARE_CHANGES);
    }
    return new Layout(kind, directors, options);
  }

  private void episode(long at) {
    int director = director();
    int choice = random.nextInt(100);
    if (choice < 15) {
      // A director comes back with a handicap.
      Fault restart = add(oneOf(RESTARTS), director, at, at + between(0.1, 6));
      add(oneOf(HANDICAPS), director, at, restart.until() + between(3, 14));
    } else if (choice < 27) {
      // An operator hands over to a director that has had a handicap for a while.
      long order = at + between(4, 9);
      int successor = (director + 1) % layout.directors();
      add(
          chance(25) ? Kind.SERVER_REMOVED : oneOf(HANDICAPS),
          successor,
          at,
          order + between(1, 5));
      add(order(), director, order, order + between(1, 8));
    } else {
      Kind kind =
          layout.usesVrrp() && chance(45)
              ? oneOf(OF_VRRP)
              : !layout.usesVrrp() && chance(15) ? order() : oneOf(COMMON);
      long lasts = chance(30) ? between(0.02, 2) : between(2, 12);
      add(kind, director, at, at + lasts);
    }
  }

  /** Operators change few servers, during the other faults and with wrong clocks. */
  private void changes() {
    List<Fault> others = List.copyOf(faults);
    for (int left = 2 + random.nextInt(5); left > 0; left--) {
      long from = Math.max(0, oneOf(others).from() + between(-3, 5));
      long until = chance(35) ? Time.NEVER : from + between(0.02, 8);
      Kind kind =
          oneOf(
              List.of(
                  Kind.SHARED_DRAIN,
                  Kind.SHARED_DRAIN,
                  Kind.WEIGHT_SET,
                  Kind.WEIGHT_SET,
                  Kind.SERVER_TAKEN_OUT));
      faults.add(
          new Fault(kind, random.nextInt(layout.directors()), chance(75) ? 0 : 1, from, until));
    }
    long at = oneOf(others).from();
    if (chance(60)) {
      add(Kind.CLOCK_STEP, director(), Math.max(0, at - between(0, 4)), at + between(1, 8));
    }
    if (chance(20)) {
      add(Kind.SHARING_OFF, director(), at, at + between(1, 8));
    }
    faults.replaceAll(f ->
        f.kind() == Kind.POWER_CUT && chance(50)
            ? new Fault(f.kind(), f.director(), Fault.NEW_DISK, f.from(), f.until())
            : f);
  }

  private Kind order() {
    return switch (layout.kind()) {
      case VRRP -> chance(50) ? Kind.SWITCHOVER : Kind.DRAIN;
      case ANNOUNCE -> Kind.DRAIN;
      case SITES -> chance(70) ? Kind.DRAIN_SITE : Kind.DRAIN;
    };
  }

  private Fault add(Kind kind, int wanted, long from, long until) {
    boolean sides =
        switch (kind) {
          case PARTITION, SPLIT, ADVERTS_FILTERED, SYNC_FILTERED -> true;
          default -> false;
        };
    int director = sides ? Math.min(wanted, layout.directors() - 2) : wanted;
    int servers = layout.servers().size();
    int detail =
        switch (kind) {
          case ONE_WAY ->
              (director + 1 + random.nextInt(layout.directors() - 1)) % layout.directors();
          case SERVER_REMOVED, SERVER_DIES -> random.nextInt(servers);
          case BLIND -> chance(50) ? Fault.ALL_SERVERS : random.nextInt(servers);
          case CLOCK_STEP -> random.nextInt(-3600, 3600);
          case SWITCHOVER, DRAIN, DRAIN_SITE -> chance(15) ? Fault.FORCED : 0;
          default -> 0;
        };
    boolean forGood = !RESTARTS.contains(kind) ? chance(15) : chance(5);
    var fault = new Fault(kind, director, detail, from, until);
    faults.add(
        forGood && mayStay(fault) ? new Fault(kind, director, detail, from, Time.NEVER) : fault);
    return fault;
  }

  /**
   * Whether the cluster has to get over a fault that stays. VRRP does not follow the servers, and a
   * master learns only by connection sync that its backup can forward.
   */
  private boolean mayStay(Fault fault) {
    return switch (fault.kind()) {
      case POWER_CUT, KILL, STOP, CABLE, TRACKED_LINK, SERVER_DIES, DISK_FULL, CLOCK_STEP -> true;
      case RENAME, SERVER_REMOVED, SERVICE_ADDED, PRIORITY_RAISED -> true;
      case SWITCHOVER, DRAIN, DRAIN_SITE -> true;
      case HOOKS_REFUSED -> !layout.usesVrrp() || layout.has(Option.CONNECTION_SYNC);
      case BLIND -> !layout.usesVrrp();
      default -> false;
    };
  }

  /** The first one, which usually serves, more often than the others. */
  private int director() {
    return chance(35) ? 0 : random.nextInt(layout.directors());
  }

  private void maybe(Set<Option> options, Option option, int percent) {
    if (chance(percent)) {
      options.add(option);
    }
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }

  private <T> T oneOf(List<T> all) {
    return all.get(random.nextInt(all.size()));
  }

  private long between(double seconds, double andSeconds) {
    return random.nextLong((long) (seconds * 1000), (long) (andSeconds * 1000)) * Time.MILLI;
  }
}
