package dev.sluice.sim.plane;

import java.util.HashMap;
import java.util.Map;

/**
 * When unknown TCP connections were first seen: {@code datapath/sync/sync_wait.h} of the eBPF
 * plane.
 */
final class Sightings {
  private static final long WAIT_NANOS = 2 * Entry.SETTLE_NANOS;

  private final Map<Flow, Long> waitsUntil = new HashMap<>();

  /** Notes a segment, and returns whether it is dropped because a record may still come. */
  boolean waits(Flow flow, long now) {
    return now < waitsUntil.computeIfAbsent(flow, _ -> now + WAIT_NANOS);
  }

  /** The plane has ended the connection itself, so nobody is going to send it. */
  void onEnded(Flow flow, long now) {
    waitsUntil.put(flow, now);
  }
}
