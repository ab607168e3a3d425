package dev.sluice.kubernetes;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides when the watches of a Kubernetes connection may have missed events, so that everything
 * should be listed again. That is the case when a watch has made no progress for 150 seconds, and
 * 30 minutes after the last list in any case. {@link Fabric8Api} consults it whenever it verifies
 * the connection. It reads no clock and does no I/O.
 */
final class WatchStalenessDetector {
  /** The API server sends a bookmark about once a minute, unless the whole cluster is idle. */
  private static final long MAX_SILENCE_NANOS = Duration.ofSeconds(150).toNanos();

  /** The maximum time between two lists, because a lost event cannot be detected. */
  private static final long MAX_AGE_NANOS = Duration.ofMinutes(30).toNanos();

  private final long listedAt;
  private final Map<String, Progress> byResource = new HashMap<>();

  private record Progress(String version, long since) {}

  WatchStalenessDetector(long listedAt) {
    this.listedAt = listedAt;
  }

  /** Records the resource version that a watch has reached, and returns whether to list again. */
  boolean isStale(String resource, String version, long now) {
    Progress last =
        byResource.merge(
            resource,
            new Progress(version, now),
            (old, next) -> old.version.equals(version) ? old : next);
    return now - last.since >= MAX_SILENCE_NANOS || now - listedAt >= MAX_AGE_NANOS;
  }
}
