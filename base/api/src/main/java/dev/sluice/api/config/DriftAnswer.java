package dev.sluice.api.config;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The response to {@code diff --peer}: how the services of the other directors currently differ
 * from those of this director. Such a difference is called drift.
 *
 * @param peers one comparison for each peer; empty if {@code connection_sync} is not configured or
 *     names no peer
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DriftAnswer(List<Peer> peers) {
  /**
   * The comparison with one other director.
   *
   * @param name the director's host name; null if it has never reported one
   * @param result {@code "same"}, {@code "different"} or {@code "unknown"}
   * @param reason why the result is unknown, or what was left out; null if everything was compared
   * @param more whether there are more differences than those listed
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Peer(
      String address,
      @Nullable String name,
      DriftState result,
      @Nullable String reason,
      List<Difference> differences,
      boolean more) {}

  /**
   * A setting that differs between two directors.
   *
   * @param service the service, as {@code 192.0.2.10:80/tcp}
   * @param real the real server's address and port; null if the setting belongs to the service
   * @param setting the setting's keyword; {@code virtual_server} and {@code real_server} stand for
   *     the entire service or server
   * @param here the value on this director; null if it is missing or not set
   * @param there the value on the other director; null if it is missing or not set
   * @param serviceName the service's name on this director; null if it has none
   * @param realName the real server's name on this director; null if it has none
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Difference(
      String service,
      @Nullable String real,
      String setting,
      @Nullable String here,
      @Nullable String there,
      @Nullable String serviceName,
      @Nullable String realName) {
    /** Creates a difference without the names of the service and the server. */
    public Difference(
        String service,
        @Nullable String real,
        String setting,
        @Nullable String here,
        @Nullable String there) {
      this(service, real, setting, here, there, null, null);
    }
  }
}
