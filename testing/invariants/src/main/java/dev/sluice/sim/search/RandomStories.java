package dev.sluice.sim.search;

import dev.sluice.sim.cluster.Physics;
import dev.sluice.sim.story.Fault;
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

/**
 * Makes the story of a seed. Each has one theme, and most have little else: every further fault
 * opens a window in which a wrong decision can hide.
 */
public final class RandomStories {
  private final SplittableRandom random;
  private final Set<Option> options = EnumSet.noneOf(Option.class);

  private enum Theme {
    FAULTS(12),
    LASTING_ORDER(4),
    WITHDRAWAL(2),
    DISCOVERY(1),
    RELAY(3),
    SPLIT(4),
    PATCH(4),
    HANDICAP(6),
    QUORUM(5),
    RETURN(11),
    BLOCKED_PORT(3),
    UPGRADE(5),
    ORDERS(6),
    SERVERS(4),
    CHANGES(6),
    DEPLOYMENT(11),
    LOCAL_CHANGE(2),
    LAST_SERVER(2),
    SITES(4),
    SITE_BY_DNS(2),
    KUBERNETES(3);

    private final int percent;

    Theme(int percent) {
      this.percent = percent;
    }

    static Theme of(int percentile) {
      int sum = 0;
      for (Theme theme : values()) {
        sum += theme.percent;
        if (percentile < sum) {
          return theme;
        }
      }
      throw new IllegalArgumentException("the themes add up to " + sum);
    }
  }

  private RandomStories(long seed) {
    random = new SplittableRandom(seed);
  }

  /** Always the same story for a seed. */
  public static Story of(long seed) {
    Story plain = withMissedRollout(new RandomStories(seed).story(seed));
    return withFilteredProtocol(withSlowWorld(withFilteredRecords(withRedispatch(plain))));
  }

  /**
   * Draws from a stream of its own. A firewall drops IP protocol 112 in some stories whose adverts
   * have copies. If the sync port were closed too, that would be {@code ADVERTS_FILTERED}.
   */
  private static Story withFilteredProtocol(Story story) {
    var random = new SplittableRandom(story.seed() + 112).split();
    Layout layout = story.layout();
    if (!layout.usesVrrp()
        || !layout.has(Option.CONNECTION_SYNC)
        || layout.has(Option.NO_RECORDS)
        || layout.has(Option.VIRTUAL_MAC)
        || story.faults().stream().anyMatch(fault -> fault.kind() == Fault.Kind.SYNC_FILTERED)
        || story.faults().isEmpty()
        || random.nextInt(100) >= 25) {
      return story;
    }
    long firstFault = story.faults().stream().mapToLong(Fault::from).min().orElseThrow();
    List<Fault> faults = new ArrayList<>(story.faults());
    faults.add(
        new Fault(
            Fault.Kind.PROTOCOL_FILTERED,
            random.nextInt(layout.directors()),
            random.nextBoolean() ? Fault.INCOMING : 0,
            random.nextBoolean() ? 0 : random.nextLong(firstFault + 1),
            Time.NEVER));
    return story.with(faults);
  }

  /** Draws from a stream of its own. Some directors miss a rollout while they are away. */
  private static Story withMissedRollout(Story story) {
    var random = new SplittableRandom(story.seed() + 5).split();
    Fault away = story.faults().size() == 1 ? story.faults().getFirst() : null;
    if (away == null
        || !away.kind().restarts()
        || away.until() == Time.NEVER
        || !story.layout().has(Option.CONNECTION_SYNC)
        || random.nextBoolean()) {
      return story;
    }
    long at = (away.from() + away.until()) / 2;
    long until = away.until() + random.nextLong(5, 30) * Time.SECOND;
    int how = random.nextBoolean() ? Fault.BY_HAND : 0;
    return story.with(
        List.of(away, new Fault(Fault.Kind.LEFT_OUT, away.director(), how, at, until)));
  }

  /** Draws from a stream of its own. A switch learns a virtual MAC from the first frame. */
  private static Story withSlowWorld(Story story) {
    var random = new SplittableRandom(story.seed() + 3).split();
    return random.nextInt(100) < 15 && !story.layout().has(Option.VIRTUAL_MAC)
        ? story.inSlowWorld(random.nextLong(500, 5_000) * Time.MILLI)
        : story;
  }

  /** Every fifth cluster with sync has to do without records, as with an older peer. */
  private static Story withFilteredRecords(Story story) {
    return story.seed() % 5 == 0 && story.layout().has(Option.CONNECTION_SYNC)
        ? with(Option.NO_RECORDS, story)
        : story;
  }

  private static Story with(Option option, Story story) {
    Layout plain = story.layout();
    Set<Option> options = EnumSet.of(option);
    options.addAll(plain.options());
    var layout = new Layout(plain.kind(), plain.directors(), options);
    return new Story(story.seed(), layout, story.physics(), story.answerNanos(), story.faults());
  }

  /** Draws from a stream of its own, so the other stories do not depend on it. */
  private static Story withRedispatch(Story story) {
    var random = new SplittableRandom(story.seed()).split();
    Layout plain = story.layout();
    boolean deaths = story.faults().stream().anyMatch(f -> f.kind() == Fault.Kind.SERVER_DIES);
    if (plain.has(Option.UDP) || random.nextInt(100) >= (deaths ? 50 : 15)) {
      return story;
    }
    return with(Option.REDISPATCH, story)
        .with(story.faults().stream().map(f -> random.nextBoolean() ? f.refusing() : f).toList());
  }

  private Story story(long seed) {
    Theme theme = Theme.of(random.nextInt(100));
    var draft = new Draft(random, layout(theme));
    var physics =
        new Physics(
            100_000,
            draft.oneOf(List.of(100_000L, 2 * Time.MILLI)),
            0,
            draft.oneOf(List.of(Time.MILLI, 20 * Time.MILLI, 100 * Time.MILLI)),
            draft.between(0.1, 2),
            0.001);
    long answer = chance(25) ? draft.between(0.5, 1.9) : 0;
    draw(theme, draft);
    if (draft.layout.has(Option.FLOATING_ADDRESS)) {
      draft.faults.replaceAll(RandomStories::withTimeToStop);
    }
    draft.faults.sort(Comparator.comparingLong(Fault::from));
    return new Story(seed, draft.layout, physics, answer, draft.faults);
  }

  /**
   * The judge takes the end of a stop for the next start, so the wait for the provider must fit in.
   */
  private static Fault withTimeToStop(Fault fault) {
    long until = Math.max(fault.until(), fault.from() + 20 * Time.SECOND);
    return fault.kind() == Fault.Kind.STOP
        ? new Fault(
            fault.kind(), fault.director(), fault.detail(), fault.from(), until, fault.subject())
        : fault;
  }

  private void draw(Theme theme, Draft draft) {
    var faults = new RandomFaults(draft);
    var drains = new RandomDrains(draft);
    long at = draft.between(8, 12);
    switch (theme) {
      case FAULTS -> faults.episodes(1 + random.nextInt(3), chance(12) ? 0 : at);
      case LASTING_ORDER -> {
        if (chance(70)) {
          drains.deploy(at);
        } else {
          faults.lastingOrder(at);
        }
        faults.interrupt(draft.faults.getFirst());
      }
      case WITHDRAWAL -> faults.withdraw(at);
      case DISCOVERY -> drains.replaceServer(at);
      case RELAY -> faults.relay(at);
      case SPLIT -> faults.split(at);
      case PATCH -> faults.patch(at);
      case HANDICAP -> faults.lastingHandicap(at);
      case QUORUM -> faults.loseQuorum(at);
      case RETURN -> faults.comeBack(at);
      case BLOCKED_PORT -> faults.blockPort(at);
      case UPGRADE -> faults.upgrade(at);
      case ORDERS -> faults.orders(at);
      case SERVERS -> drains.failServers(at);
      case CHANGES -> {
        faults.episodes(1 + random.nextInt(3), at);
        faults.changes();
      }
      case DEPLOYMENT -> drains.deploy(at);
      case LOCAL_CHANGE -> drains.overrule(at);
      case LAST_SERVER -> drains.drainAll(at);
      case SITES -> drains.drainSites(at);
      case SITE_BY_DNS -> drains.drainSiteByDns(at);
      case KUBERNETES -> faults.kubernetes();
    }
    if (theme != Theme.KUBERNETES && chance(35)) {
      faults.episodes(1, at + draft.between(-3, 10));
    }
  }

  private Layout layout(Theme theme) {
    Layout.Kind kind =
        switch (theme) {
          case QUORUM, SITE_BY_DNS, SPLIT, BLOCKED_PORT -> Layout.Kind.VRRP;
          case SITES -> Layout.Kind.SITES;
          case WITHDRAWAL -> chance(65) ? Layout.Kind.ANNOUNCE : Layout.Kind.SITES;
          case KUBERNETES, PATCH -> chance(50) ? Layout.Kind.VRRP : Layout.Kind.ANNOUNCE;
          default ->
              chance(68) ? Layout.Kind.VRRP : chance(70) ? Layout.Kind.ANNOUNCE : Layout.Kind.SITES;
        };
    boolean vrrp = kind == Layout.Kind.VRRP;
    int directors = chance(vrrp ? 78 : 55) ? 2 : chance(80) ? 3 : 4 + random.nextInt(3);
    if (theme == Theme.KUBERNETES) {
      return Layout.of(kind, Math.min(3, directors), Option.CONNECTION_SYNC, Option.KUBERNETES);
    }
    drawService(kind);
    if (vrrp) {
      drawInstances();
    }
    maybe(Option.SITE_BY_DNS, theme == Theme.SITE_BY_DNS ? 100 : 0);
    if (theme == Theme.DEPLOYMENT && (!vrrp || chance(30))) {
      options.add(Option.SHORT_DRAIN_IDLE);
    }
    if (theme == Theme.DISCOVERY) {
      options.add(Option.DISCOVERY);
    }
    maybe(Option.EAGER_BORROWING, kind == Layout.Kind.SITES ? 60 : 0);
    maybe(Option.TRACK_QUORUM, theme == Theme.QUORUM ? 100 : vrrp ? 8 : 0);
    maybe(
        Option.HA_SUSPEND,
        vrrp && theme == Theme.ORDERS && !options.contains(Option.TRACK_QUORUM) ? 20 : 0);
    maybe(
        Option.SHARE_CHANGES,
        switch (theme) {
          case CHANGES, LOCAL_CHANGE, LAST_SERVER -> 100;
          case DEPLOYMENT, RETURN -> 55;
          case LASTING_ORDER -> 40;
          default -> 5;
        });
    maybe(
        Option.CONNECTION_SYNC,
        options.contains(Option.TRACK_QUORUM) || options.contains(Option.SHARE_CHANGES) ? 100 : 85);
    return new Layout(kind, directors, options);
  }

  private void drawService(Layout.Kind kind) {
    maybe(Option.IPV6, 20);
    maybe(Option.UDP, 10);
    maybe(Option.SLOPPY_TCP, kind == Layout.Kind.VRRP ? 20 : 50);
    maybe(Option.SCHEDULE_ICMP, options.contains(Option.SLOPPY_TCP) ? 60 : 0);
    maybe(Option.INHIBIT_ON_FAILURE, 15);
    maybe(Option.RETRIES, 15);
    maybe(Option.ALPHA, 15);
    maybe(Option.PERSISTENCE, 8);
    if (kind != Layout.Kind.SITES) {
      maybe(Option.SORRY_SERVER, 8);
      maybe(Option.QUORUM_OF_TWO, 8);
    }
  }

  private void drawInstances() {
    maybe(chance(50) ? Option.NAT : Option.FULL_NAT, 30);
    maybe(chance(60) ? Option.SYNC_GROUP : Option.CROSSED, 35);
    maybe(Option.NOPREEMPT, 15);
    maybe(Option.FAST_FAILOVER, 7);
    maybe(chance(70) ? Option.UNICAST : Option.VIRTUAL_MAC, 50);
    maybe(Option.FAST_ADVERTS, 35);
    maybe(Option.FLOATING_ADDRESS, 12);
  }

  private void maybe(Option option, int percent) {
    if (chance(percent)) {
      options.add(option);
    }
  }

  private boolean chance(int percent) {
    return random.nextInt(100) < percent;
  }
}
