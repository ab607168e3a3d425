package dev.sluice.api.maintenance;

import dev.sluice.api.override.ServiceChange;
import io.avaje.jsonb.Json;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Waits for real servers; the answer is a {@link ServerWaitAnswer}.
 *
 * @param service as in {@link ServiceChange}
 * @param real as in {@link ServiceChange}
 * @param waitSeconds until the answer comes at the latest; ask again to wait longer
 * @param site instead of servers: until the clients have left this drained site
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServerWait(
    Until until,
    @Nullable String service,
    @Nullable String real,
    int waitSeconds,
    @Nullable String site) {
  /** Of servers. */
  public ServerWait(Until until, @Nullable String service, @Nullable String real, int waitSeconds) {
    this(until, service, real, waitSeconds, null);
  }

  /** The longest wait of one request. */
  public static final int MOST_SECONDS = 60;

  /** What is waited for. */
  public enum Until {
    /** No director has a connection to them. */
    DRAINED,
    /** They have passed their checks, and get clients. */
    UP;

    /** The word in JSON. */
    @Json.Value
    public String word() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
