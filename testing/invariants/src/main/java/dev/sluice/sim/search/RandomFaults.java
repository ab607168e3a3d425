package dev.sluice.sim.search;

import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.ClusterLayout.Option;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.List;

/**
 * Adds random faults of directors and of their network to a {@link ScenarioDraft}. The faults come
 * in episodes that are timed to interact, such as a restart into a broken data plane. A
 * <em>handicap</em> is a fault that keeps a running director from serving clients. {@link
 * RandomScenarios} calls the method that fits the scenario's theme.
 */
final class RandomFaults {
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

  private final ScenarioDraft draft;
  private final ClusterLayout layout;

  RandomFaults(ScenarioDraft draft) {
    this.draft = draft;
    this.layout = draft.layout;
  }

  void episodes(int count, long from) {
    long at = from;
    for (int left = count; left > 0; left--) {
      episode(at);
      at += draft.chance(50) ? draft.between(0, 1.5) : draft.between(1, 9);
    }
  }

  /** A director is handicapped for longer than it needs to give way. */
  void lastingHandicap(long at) {
    draft.add(handicap(), draft.director(), at, at + draft.between(8, 20));
  }

  void loseQuorum(long at) {
    draft.put(
        Kind.BLIND,
        draft.director(),
        Fault.ALL_SERVERS,
        at,
        draft.chance(40) ? SimulationTime.NEVER : at + draft.between(6, 20));
  }

  /** Something changes while a director is away. */
  void comeBack(long at) {
    int director = draft.chance(70) ? 0 : draft.director();
    long back = at + draft.between(3, layout.has(Option.RETRIES) ? 20 : 10);
    long meanwhile = at + draft.between(0.5, 2);
    long until = back + draft.between(8, 20);
    draft.put(draft.chance(15) ? Kind.CABLE : draft.oneOf(RESTARTS), director, 0, at, back);
    switch (draft.random.nextInt(7)) {
      case 0 -> {
        for (int i = 0; i < layout.directors(); i++) {
          draft.put(
              Kind.SERVICE_ADDED, i, 0, i == director ? until : meanwhile, SimulationTime.NEVER);
        }
      }
      case 1 -> draft.add(Kind.SERVER_REMOVED, director, meanwhile, until);
      case 2, 3 -> draft.add(Kind.SERVER_DIES, 0, meanwhile, until);
      case 4 -> draft.put(Kind.DRAIN_SERVER, director, draft.server(), meanwhile, until);
      default -> draft.add(handicap(), director, meanwhile, until);
    }
  }

  void upgrade(long at) {
    long kill = at + Fault.HANDOVER_NANOS;
    draft.put(
        Kind.KILL,
        draft.director(),
        Fault.UPGRADE,
        kill,
        kill + (draft.chance(50) ? draft.between(0.1, 2) : draft.between(2, 14)));
  }

  /** A director is drained, patched and undrained. */
  void patch(long at) {
    int director = draft.director();
    long down = at + draft.between(5, 10);
    long up = down + draft.between(0.2, 5);
    draft.put(Kind.DRAIN, director, 0, at, up + draft.between(6, 12));
    draft.put(draft.oneOf(RESTARTS), director, 0, down, up);
  }

  /** A director that announces loses what it needs, for longer than it takes to withdraw. */
  void withdraw(long at) {
    if (draft.chance(50)) {
      loseQuorum(at);
    } else if (draft.chance(50)) {
      lastingHandicap(at);
    } else {
      comeBack(at);
    }
  }

  /** Adds a switchover, or a drain of a director or a site, that stays active for a while. */
  void lastingCommand(long at) {
    draft.put(handoverKind(), draft.director(), 0, at, at + draft.between(12, 20));
  }

  /** Reloads or restarts a director while a command is active. The command has to survive that. */
  void interrupt(Fault order) {
    long at = order.from() + draft.between(1, 4);
    draft.put(
        draft.chance(50) ? Kind.RELOAD : draft.oneOf(RESTARTS),
        draft.chance(70) ? order.director() : draft.director(),
        0,
        at,
        at + draft.between(0.1, 2));
  }

  /** The directors fail one after the other, so connections have to be passed on. */
  void relay(long from) {
    long at = from;
    for (int director = 0; director < 2; director++) {
      long back = at + draft.between(4, 8);
      draft.put(draft.oneOf(List.of(Kind.POWER_CUT, Kind.STOP, Kind.CABLE)), director, 0, at, back);
      at = back + draft.between(7, 10);
    }
  }

  void split(long at) {
    if (draft.chance(15)) {
      // The backup takes over while no gateway hears it.
      draft.put(Kind.ISOLATION, 1, 0, at, at + draft.between(4, 6));
      draft.put(Kind.POWER_CUT, 0, 0, at + draft.between(3, 4), at + draft.between(12, 18));
      return;
    }
    draft.add(
        draft.oneOf(List.of(Kind.SPLIT, Kind.ISOLATION, Kind.FREEZE, Kind.PARTITION)),
        draft.director(),
        at,
        at + draft.between(4, 12));
  }

  /**
   * Blocks a switch port, usually the master's, until there is a second master and the director
   * considers its servers dead. Spanning tree does that after a link has flapped.
   */
  void blockPort(long at) {
    int director = draft.chance(70) ? 0 : draft.director();
    if (draft.chance(25)) {
      draft.put(Kind.CABLE, director, 0, at, at + draft.between(0.1, 2));
    }
    long lasts = layout.has(Option.RETRIES) ? draft.between(13, 20) : draft.between(4, 12);
    draft.put(Kind.ISOLATION, director, 0, at, at + lasts);
  }

  /** Operators move addresses, one after the other or at cross purposes. */
  void commands(long from) {
    long at = from;
    for (int left = 1 + draft.random.nextInt(3); left > 0; left--) {
      draft.add(handoverKind(), draft.director(), at, at + draft.between(2, 10));
      at += draft.between(1, 8);
    }
  }

  void kubernetes() {
    for (int left = 1 + draft.random.nextInt(4); left > 0; left--) {
      long from = draft.between(8, 35);
      Kind kind =
          draft.oneOf(
              draft.chance(45)
                  ? List.of(Kind.API_LOST, Kind.BLOCK_REMOVED)
                  : draft.chance(60) ? RESTARTS : List.of(Kind.PRIORITY_RAISED, Kind.PARTITION));
      draft.put(
          kind,
          draft.random.nextInt(layout.directors() - (kind == Kind.PARTITION ? 1 : 0)),
          0,
          from,
          from + draft.between(1, 35));
    }
  }

  private Kind handicap() {
    boolean routes = layout.has(Option.NAT) || layout.has(Option.FULL_NAT);
    return routes && draft.chance(50) ? Kind.FORWARDING_OFF : draft.oneOf(HANDICAPS);
  }

  private void episode(long at) {
    int director = draft.director();
    int choice = draft.random.nextInt(100);
    if (choice < 15) {
      // A director comes back with a handicap.
      Fault restart = draft.add(draft.oneOf(RESTARTS), director, at, at + draft.between(0.1, 6));
      draft.add(handicap(), director, at, restart.until() + draft.between(3, 14));
    } else if (choice < 27) {
      // An operator hands over to a director that has had a handicap for a while.
      long order = at + draft.between(4, 9);
      int successor = (director + 1) % layout.directors();
      draft.add(
          draft.chance(25) ? Kind.SERVER_REMOVED : handicap(),
          successor,
          at,
          order + draft.between(1, 5));
      draft.add(handoverKind(), director, order, order + draft.between(1, 8));
    } else {
      Kind kind =
          layout.usesVrrp() && draft.chance(45)
              ? draft.oneOf(OF_VRRP)
              : !layout.usesVrrp() && draft.chance(15) ? handoverKind() : draft.oneOf(COMMON);
      long lasts = draft.chance(30) ? draft.between(0.02, 2) : draft.between(2, 12);
      draft.add(kind, director, at, at + lasts);
    }
  }

  /** Operators change few servers, during the other faults and with wrong clocks. */
  void changes() {
    List<Fault> others = List.copyOf(draft.faults);
    for (int left = 2 + draft.random.nextInt(5); left > 0; left--) {
      long from = Math.max(0, draft.oneOf(others).from() + draft.between(-3, 5));
      long until = draft.chance(35) ? SimulationTime.NEVER : from + draft.between(0.02, 8);
      Kind kind =
          draft.oneOf(
              List.of(
                  Kind.SHARED_DRAIN,
                  Kind.SHARED_DRAIN,
                  Kind.WEIGHT_SET,
                  Kind.WEIGHT_SET,
                  Kind.SERVER_TAKEN_OUT));
      draft.faults.add(
          new Fault(
              kind,
              draft.random.nextInt(layout.directors()),
              draft.chance(75) ? 0 : 1,
              from,
              until));
    }
    long at = draft.oneOf(others).from();
    if (draft.chance(60)) {
      draft.add(
          Kind.CLOCK_STEP,
          draft.director(),
          Math.max(0, at - draft.between(0, 4)),
          at + draft.between(1, 8));
    }
    if (draft.chance(20)) {
      draft.add(Kind.SHARING_OFF, draft.director(), at, at + draft.between(1, 8));
    }
    draft.faults.replaceAll(f ->
        f.kind() == Kind.POWER_CUT && draft.chance(50)
            ? new Fault(f.kind(), f.director(), Fault.NEW_DISK, f.from(), f.until())
            : f);
  }

  private Kind handoverKind() {
    return switch (layout.kind()) {
      case VRRP -> draft.chance(50) ? Kind.SWITCHOVER : Kind.DRAIN;
      case ANNOUNCE -> Kind.DRAIN;
      case SITES -> draft.chance(70) ? Kind.DRAIN_SITE : Kind.DRAIN;
    };
  }
}
