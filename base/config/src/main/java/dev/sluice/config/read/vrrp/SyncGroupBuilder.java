package dev.sluice.config.read.vrrp;

import dev.sluice.config.read.track.DefinedTrackers;
import dev.sluice.config.read.track.Trackers;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.TextSpan;

/** {@code vrrp_sync_group} while it is read. */
public final class SyncGroupBuilder extends BlockValues {
  final Trackers trackers;

  SyncGroupBuilder(Values global, DefinedTrackers defined, String name, TextSpan at) {
    super(global, name, at);
    this.trackers = new Trackers(defined, name);
  }
}
