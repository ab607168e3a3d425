package dev.sluice.api.override;

import io.avaje.jsonb.Json;
import org.jspecify.annotations.Nullable;

/**
 * What was set while the daemon ran, and overrides the configuration file. The state directory has
 * these records, too.
 *
 * @param service its name: {@code 192.0.2.10:80/tcp}, {@code fwmark 7}
 * @param real the server's address and port; null: the service as a whole
 * @param weight null: not set
 * @param admin {@code drain} or {@code maintenance}; null: neither
 * @param since ISO-8601, UTC: when it was last changed
 * @param deadline ISO-8601, UTC, of {@code drain}; null: none
 * @param then what becomes of connections after the deadline; null: none
 * @param added the file does not have it
 * @param removed the file has it, but an override has removed it
 * @param block the text of an added service; else null
 * @param name of an added server; null: it has none
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record ServiceOverride(
    String service,
    @Nullable String real,
    @Nullable Integer weight,
    @Nullable String admin,
    String since,
    @Nullable String deadline,
    ServiceChange.@Nullable Then then,
    boolean added,
    boolean removed,
    @Nullable String block,
    @Nullable String name) {

  /** Without a name. */
  public ServiceOverride(
      String service,
      @Nullable String real,
      @Nullable Integer weight,
      @Nullable String admin,
      String since,
      @Nullable String deadline,
      ServiceChange.@Nullable Then then,
      boolean added,
      boolean removed,
      @Nullable String block) {
    this(service, real, weight, admin, since, deadline, then, added, removed, block, null);
  }

  /** The words behind {@code sluice reset} or {@code undrain} that end it. */
  public String words() {
    String name = service.indexOf(' ') < 0 ? service : "'" + service + "'";
    return real == null ? "service " + name : "real " + real + " --service " + name;
  }

  /** The same for everybody: a block may have passwords. */
  public ServiceOverride withoutBlock() {
    return new ServiceOverride(
        service, real, weight, admin, since, deadline, then, added, removed, null, name);
  }

  /** The same with the name of an added server. */
  public ServiceOverride named(@Nullable String otherName) {
    return new ServiceOverride(
        service, real, weight, admin, since, deadline, then, added, removed, block, otherName);
  }
}
