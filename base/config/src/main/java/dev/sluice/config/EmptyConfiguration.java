package dev.sluice.config;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.service.LvsDefs;
import dev.sluice.config.model.track.TrackerDefs;
import dev.sluice.config.read.global.DaemonKeywords;
import dev.sluice.config.read.global.GlobalDefsKeywords;
import java.util.List;

/**
 * Provides a configuration without any blocks. It is used by a daemon that was started without a
 * file, and as the result for a file that cannot be read.
 */
public final class EmptyConfiguration {
  private EmptyConfiguration() {}

  /** No blocks, and the keywords' defaults. */
  public static Configuration get() {
    return new Configuration(
        GlobalDefsKeywords.EMPTY,
        DaemonKeywords.EMPTY,
        List.of(),
        List.of(),
        TrackerDefs.none(),
        List.of(),
        StaticObjects.none(),
        List.of(),
        List.of(),
        LvsDefs.none(),
        null,
        null,
        null,
        null,
        null,
        List.of(),
        null,
        null);
  }
}
