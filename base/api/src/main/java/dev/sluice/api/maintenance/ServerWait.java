package dev.sluice.api.maintenance;

import dev.sluice.api.override.ServiceChange;
import io.avaje.jsonb.Json;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * A long-polling request that waits until real servers are drained or up, or until the clients have
 * left a drained site or director. The response is a {@link ServerWaitAnswer}.
 *
 * @param service selects services, as in {@link ServiceChange}
 * @param real selects real servers, as in {@link ServiceChange}
 * @param waitSeconds the timeout; a client repeats the request to wait longer
 * @param site the drained site to wait for instead of servers, or null
 * @param director whether to wait until no client arrives at this director any longer. False is
 *     treated as null, which is not sent
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServerWait(
    Until until,
    @Nullable String service,
    @Nullable String real,
    int waitSeconds,
    @Nullable String site,
    @Nullable Boolean director) {
  /** How long a drain waits for the clients to leave its director, unless it has a deadline. */
  public static final int DIRECTOR_WAIT_SECONDS = 30;

  public ServerWait {
    director = Boolean.TRUE.equals(director) ? director : null;
  }

  /** Returns a request that waits until the clients have left this director. */
  public static ServerWait forDirector(int waitSeconds) {
    return new ServerWait(Until.DRAINED, null, null, waitSeconds, null, true);
  }

  /** Creates a request that waits for real servers or a site. */
  public ServerWait(
      Until until,
      @Nullable String service,
      @Nullable String real,
      int waitSeconds,
      @Nullable String site) {
    this(until, service, real, waitSeconds, site, null);
  }

  /** Creates a request that waits for real servers rather than for a site. */
  public ServerWait(Until until, @Nullable String service, @Nullable String real, int waitSeconds) {
    this(until, service, real, waitSeconds, null);
  }

  /** The maximum time that one request waits. */
  public static final int MAX_WAIT_SECONDS = 60;

  /** The state that the servers must reach. */
  public enum Until {
    /** No director has a connection to the servers. */
    DRAINED,
    /** The servers have passed their health checks, and get clients. */
    UP;

    /** Returns the name of this constant in JSON. */
    @Json.Value
    public String wireName() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
