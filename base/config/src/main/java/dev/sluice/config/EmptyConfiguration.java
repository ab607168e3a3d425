package dev.sluice.config;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.service.LvsDefs;
import dev.sluice.config.model.track.TrackerDefs;
import dev.sluice.config.read.global.DaemonKeywords;
import dev.sluice.config.read.global.GlobalTable;
import java.util.List;

/** The configuration of a daemon that was started without a file. */
public final class EmptyConfiguration {
  private EmptyConfiguration() {}

  /** No blocks, and the keywords' defaults. */
  public static Configuration get() {
    return new Configuration(
        GlobalTable.EMPTY,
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
        List.of(),
        null,
        null);
  }
}
