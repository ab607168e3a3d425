package dev.sluice.sim.search;

import dev.sluice.sim.scenario.ClusterLayout;
import dev.sluice.sim.scenario.Fault;
import dev.sluice.sim.scenario.Fault.Kind;
import dev.sluice.sim.scenario.SimulationTime;
import java.util.List;

/**
 * Adds random operator work and server failures to a {@link ScenarioDraft}: drains and replacements
 * of real servers that have clients, and drains of sites. {@link RandomScenarios} calls the method
 * that fits the scenario's theme.
 */
final class RandomDrains {
  private final ScenarioDraft draft;
  private final ClusterLayout layout;

  RandomDrains(ScenarioDraft draft) {
    this.draft = draft;
    this.layout = draft.layout;
  }

  /**
   * Adds a deployment: a server is taken out and restarted, and may come back only after the
   * command has ended.
   */
  void deploy(long from) {
    int server = draft.server();
    Kind kind =
        draft.chance(45)
            ? Kind.DRAIN_SERVER
            : draft.oneOf(
                List.of(
                    Kind.MAINTAIN_SERVER,
                    Kind.DRAIN_ADDRESS,
                    Kind.MAINTAIN_ADDRESS,
                    Kind.REMOVE_REAL,
                    Kind.WEIGHT_ZERO));
    long until = kind == Kind.DRAIN_SERVER ? end(from) : from + draft.between(4, 15);
    draft.put(kind, draft.director(), server, from, until);
    if (draft.chance(40)) {
      draft.put(
          Kind.SERVER_DIES,
          0,
          server,
          until - draft.between(0.1, 3),
          until + draft.between(0.5, 6));
    } else if (draft.chance(50)) {
      long down = from + draft.between(0.3, 2);
      draft.put(Kind.SERVER_SHUTS_DOWN, 0, server, down, down + draft.between(1, 14));
    }
    if (draft.chance(kind == Kind.DRAIN_ADDRESS || kind == Kind.MAINTAIN_ADDRESS ? 60 : 15)) {
      long reload = from + draft.between(-3, 3);
      for (int i = 0; i < layout.directors(); i++) {
        draft.put(Kind.SERVICE_ADDED, i, 0, reload, SimulationTime.NEVER);
      }
    }
  }

  /**
   * Adds a local exception of one director to a shared command. The next shared command ends the
   * exception.
   */
  void overrule(long from) {
    int server = draft.server();
    long local = from + draft.between(1, 3);
    long next = local + draft.between(1, 4);
    boolean undrains = draft.chance(50);
    draft.put(
        Kind.DRAIN_SERVER,
        draft.director(),
        server,
        from,
        undrains ? next : local - SimulationTime.SECOND / 2);
    draft.put(
        undrains ? Kind.LOCAL_UNDRAIN : Kind.LOCAL_DRAIN, draft.director(), server, local, next);
    if (undrains) {
      draft.put(
          Kind.DRAIN_SERVER,
          draft.director(),
          server,
          next + SimulationTime.SECOND,
          next + draft.between(4, 10));
    }
  }

  /** Every server is drained with {@code --keep 1}, often by directors that are cut off. */
  void drainAll(long from) {
    long healed = from + draft.between(5, 8);
    if (draft.chance(70)) {
      draft.add(Kind.SYNC_FILTERED, 0, from, healed);
    }
    for (int server = 0; server < layout.servers().size(); server++) {
      draft.put(
          Kind.DRAIN_KEEPING,
          server % layout.directors(),
          server,
          from + draft.between(0, 5),
          healed + draft.between(8, 12));
    }
  }

  /** A server leaves the list of each director, is switched off, and returns. */
  void replaceServer(long from) {
    int server = draft.server();
    long back = from + draft.between(6, 12);
    for (int i = 0; i < layout.directors(); i++) {
      draft.put(
          Kind.SERVER_REMOVED, i, server, from + draft.between(0, 1), back + draft.between(0, 1));
    }
    draft.put(
        Kind.SERVER_DIES, 0, server, from + draft.between(2, 4), back - SimulationTime.SECOND);
  }

  /** Several servers fail at about the same time. */
  void failServers(long at) {
    for (int server = draft.server(); server >= 0; server--) {
      long from = at + draft.between(0, 4);
      draft.put(
          draft.chance(70) ? Kind.SERVER_DIES : Kind.SERVER_SHUTS_DOWN,
          0,
          server,
          from,
          from + draft.between(3, 20));
    }
  }

  /** Drains one site or both, often while servers fail. Some drains cross. */
  void drainSites(long at) {
    if (draft.chance(25)) {
      // Only force drains every site.
      int force = draft.chance(50) ? Fault.FORCED : 0;
      for (int director = 0; director < layout.directors(); director++) {
        long from = at + draft.between(0, 0.02);
        Kind kind = draft.chance(70) ? Kind.DRAIN_SITE : Kind.DRAIN;
        draft.put(kind, director, force, from, from + draft.between(12, 20));
      }
      return;
    }
    for (int left = 1 + draft.random.nextInt(2); left > 0; left--) {
      long from = at + draft.between(0, 6);
      draft.put(
          Kind.DRAIN_SITE,
          draft.director(),
          draft.chance(40) ? Fault.FORCED : 0,
          from,
          from + draft.between(3, 20));
      if (draft.chance(70)) {
        long dies = from + draft.between(-6, 4);
        draft.put(Kind.SERVER_DIES, 0, draft.server(), dies, dies + draft.between(6, 16));
      }
    }
  }

  void drainSiteByDns(long from) {
    long until = end(from) + draft.between(0, 20);
    draft.put(Kind.DRAIN_SITE, draft.director(), Fault.FORCED, from, until + SimulationTime.SECOND);
    draft.put(Kind.CLIENTS_LEAVE, 0, 0, from + draft.between(0, 3), until);
  }

  /** Some drains last until every wait has to be over. */
  private long end(long from) {
    return from + (draft.chance(8) ? draft.between(115, 125) : draft.between(4, 30));
  }
}
