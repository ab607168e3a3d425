package dev.sluice.daemon.journal;

import dev.sluice.api.event.Event;
import java.util.Locale;

/** Events are kept by class, each with its own limit, so that a flood displaces only its own. */
enum EventClass {
  /** An instance becomes MASTER or stops being it. */
  FAILOVERS,
  /** The route class of an announced address. */
  ROUTES,
  /** Checks, real servers and quorums. */
  SERVICES,
  /** A problem begins, changes its severity or ends. */
  PROBLEMS,
  /** Moved connections, which clients can cause. */
  REDISPATCHES,
  /** Blocks of clients, which scripts make all day. */
  BLOCKS,
  OTHER;

  /** The most events of one class that the daemon answers with. */
  static final int CAPACITY = 2_000;

  static EventClass of(Event event) {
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
