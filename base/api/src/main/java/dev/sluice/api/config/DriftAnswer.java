package dev.sluice.api.config;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code diff --peer}: how the services of the other directors differ from ours now.
 *
 * @param peers empty: there is no {@code connection_sync}, or it names no peer
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record DriftAnswer(List<Peer> peers) {
  /**
   * The comparison with one director.
   *
   * @param name its host name; null: it was never heard
   * @param result {@code "same"}, {@code "different"} or {@code "unknown"}
   * @param reason why the result is unknown, or what was left out; null: everything was compared
   * @param more whether there are more differences than these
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
   * A setting that differs.
   *
   * @param service as {@code 192.0.2.10:80/tcp}
   * @param real the server's address and port; null: it is a setting of the service
   * @param setting its keyword; {@code virtual_server} and {@code real_server} stand for the whole
   * @param here its value on this director; null: it is missing or not set
   * @param there the same on the other director
   * @param serviceName the service's name on this director; null: it has none
   * @param realName the same of the server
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
    /** Without names. */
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
