package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Creates the runtime overrides with which {@link OverrideEditor} starts an entry or replaces it
 * completely. An override records what commands have changed about one service or real server,
 * compared with the configuration file. None of the new ones has a weight, a drain or maintenance
 * state, or a deadline.
 */
final class OverrideFactory {
  private OverrideFactory() {}

  /**
   * Returns an override that changes nothing, so that the configuration applies.
   *
   * @param real the real server, or null for the service as a whole
   */
  static ServiceOverride empty(String service, @Nullable String real, Instant now) {
    return create(service, real, Presence.AS_CONFIGURED, /* block= */ null, now);
  }

  /** Returns an override that adds the service that a {@code virtual_server} block describes. */
  static ServiceOverride addedService(String service, String block, Instant now) {
    return create(service, /* real= */ null, Presence.ADDED, block, now);
  }

  /** Returns an override that adds a real server which the service's configuration lacks. */
  static ServiceOverride addedServer(String service, String real, Instant now) {
    return create(service, real, Presence.ADDED, /* block= */ null, now);
  }

  /**
   * Returns an override that hides a configured real server or service.
   *
   * @param real the real server, or null for the service as a whole
   */
  static ServiceOverride removed(String service, @Nullable String real, Instant now) {
    return create(service, real, Presence.REMOVED, /* block= */ null, now);
  }

  private enum Presence {
    AS_CONFIGURED,
    ADDED,
    REMOVED
  }

  private static ServiceOverride create(
      String service,
      @Nullable String real,
      Presence presence,
      @Nullable String block,
      Instant now) {
    return new ServiceOverride(
        service,
        real,
        /* weight= */ null,
        /* admin= */ null,
        now.toString(),
        /* deadline= */ null,
        /* then= */ null,
        presence == Presence.ADDED,
        presence == Presence.REMOVED,
        block);
  }

  /**
   * Returns a copy of an override with another weight and drain state, dated {@code now}. A null
   * argument means that the property is not overridden.
   */
  static ServiceOverride edited(
      Instant now,
      ServiceOverride o,
      @Nullable Integer weight,
      @Nullable String admin,
      @Nullable String deadline,
      @Nullable Then then) {
    return new ServiceOverride(
        o.service(),
        o.real(),
        weight,
        admin,
        now.toString(),
        deadline,
        then,
        o.added(),
        o.removed(),
        o.block(),
        /* name= */ null,
        o.lastResort(),
        o.fileWeight(),
        /* except= */ null);
  }
}
