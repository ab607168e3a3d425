package dev.sluice.floating;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * The state that all floating IPs of one cloud account share: the API's rate limit, and a
 * short-lived cache of responses. When the director polls many addresses at once, the cache lets
 * them share one request instead of using up the rate limit.
 *
 * <p>{@link Providers} creates one instance for each account. It is thread-safe, because calls for
 * different addresses run on different threads.
 */
final class CloudAccountState {
  /**
   * How long a response is shared. The director polls all addresses at once, so an older response
   * belongs to an earlier round.
   */
  private static final long CACHE_TTL_NANOS = 1_000_000_000;

  private static final long EVICTION_NANOS = 60_000_000_000L;

  /** The last twentieth of the rate limit is reserved for moving addresses. */
  private static final int RESERVE_DIVISOR = 20;

  /** The account's addresses for which a client has been opened, as text. */
  final Set<String> addresses = new ConcurrentSkipListSet<>();

  /** The IDs of the actions that are being waited for. */
  final Set<Long> actions = new ConcurrentSkipListSet<>();

  private final Map<String, CacheEntry> cache = new ConcurrentHashMap<>();
  private final AtomicLong requests = new AtomicLong();
  private volatile long limit;
  private volatile long remaining = Long.MAX_VALUE;

  /**
   * The last result of one query. The entry's lock is held during the request, so that concurrent
   * readers wait for its result.
   */
  private static final class CacheEntry {
    long request;
    volatile long receivedNanos = System.nanoTime();
    @Nullable Object value;
    @Nullable CloudApiException refusal;
  }

  /** Records the rate limit headers of a response. */
  void updateRateLimit(CloudHttpClient.Response response) {
    Long all = response.number("ratelimit-limit");
    Long left = response.number("ratelimit-remaining");
    if (all != null && left != null) {
      limit = all;
      remaining = left;
    }
  }

  /**
   * Returns whether only the part of the rate limit is left that is reserved for moving addresses.
   */
  boolean isQuotaLow() {
    return remaining < limit / RESERVE_DIVISOR;
  }

  /**
   * Returns the minimum interval between two polls of a running action. The interval grows as the
   * quota runs out, so that polling does not block other moves.
   */
  Duration minPollInterval() {
    return Duration.ofMillis(remaining < addresses.size() ? 5_000 : isQuotaLow() ? 1_000 : 250);
  }

  /**
   * One address's view of the cache. It never returns the same response twice, so each poll sees
   * newer data. Only one thread at a time may use it.
   */
  final class CachingReader {
    private final Map<String, Long> seen = new HashMap<>();
    private long invalidatedThrough;

    /** Ignores all responses that were requested so far. Called when this address has changed. */
    void invalidate() {
      invalidatedThrough = requests.get();
      seen.clear();
    }

    /** Runs the query, unless another address has just received a response for the same key. */
    <T> T read(String key, Class<T> type, CloudActionPoller.Query<T> query)
        throws CloudApiException {
      long now = System.nanoTime();
      cache.values().removeIf(old -> now - old.receivedNanos > EVICTION_NANOS);
      CacheEntry entry = cache.computeIfAbsent(key, _ -> new CacheEntry());
      long maxAgeNanos = Math.max(CACHE_TTL_NANOS, minPollInterval().toNanos());
      synchronized (entry) {
        if (entry.request <= seen.getOrDefault(key, invalidatedThrough)
            || now - entry.receivedNanos > maxAgeNanos) {
          long request = requests.incrementAndGet();
          try {
            entry.value = query.execute();
            entry.refusal = null;
          } catch (CloudApiException e) {
            entry.refusal = e;
          }
          entry.request = request;
          entry.receivedNanos = System.nanoTime();
        }
        seen.put(key, entry.request);
        if (entry.refusal != null) {
          throw entry.refusal;
        }
        return type.cast(Objects.requireNonNull(entry.value));
      }
    }
  }
}
