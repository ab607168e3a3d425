package dev.sluice.daemon.journal;

import dev.sluice.api.event.Event;
import java.util.Locale;

/**
 * The categories into which {@link EventHistory} sorts events. Each category has its own capacity
 * and its own file, so a flood of events in one category cannot displace the others. A constant's
 * name determines the name of its file.
 */
enum EventCategory {
  /** A VRRP instance becomes MASTER or stops being MASTER. */
  FAILOVERS,
  /**
   * The route class of a VIP that is announced through BIRD or FRR changes. The class says how
   * strongly routers should prefer this director.
   */
  ROUTES,
  /** Events about health checks, real servers and quorums. */
  SERVICES,
  /** A problem begins, changes its severity or ends. */
  PROBLEMS,
  /**
   * Connections were redispatched: their server did not accept them, so they went to another
   * server. Clients can cause these events.
   */
  REDISPATCHES,
  /** The list of blocked clients changes, which scripts may cause all day long. */
  BLOCKS,
  OTHER;

  /** The maximum number of events of one category that the daemon keeps in memory and returns. */
  static final int CAPACITY = 2_000;

  static EventCategory of(Event event) {
    return switch (event.type()) {
      case "vrrp_state_changed", "vrrp_resumed", "vrrp_instance_stopped" ->
          "MASTER".equals(event.before()) || "MASTER".equals(event.after()) ? FAILOVERS : OTHER;
      case "redispatched" -> REDISPATCHES;
      case "blocks_changed" -> BLOCKS;
      case "announce_changed" -> ROUTES;
      case "problem_began", "problem_changed", "problem_ended" -> PROBLEMS;
      case Event.PLANE_CHANGED -> SERVICES;
      default -> event.service() == null ? OTHER : SERVICES;
    };
  }

  String fileName() {
    return name().toLowerCase(Locale.ROOT) + ".jsonl";
  }
}
