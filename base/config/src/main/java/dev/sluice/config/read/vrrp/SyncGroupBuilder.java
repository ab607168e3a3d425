package dev.sluice.config.read.vrrp;

import dev.sluice.config.read.track.DefinedTrackers;
import dev.sluice.config.read.track.TrackerReferences;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.text.TextSpan;

/**
 * Collects the parsed values and trackers of one {@code vrrp_sync_group} block, a group of VRRP
 * instances that fail over together. {@link SyncGroupKeywords} declares its keywords and builds the
 * model.
 */
public final class SyncGroupBuilder extends BlockValues {
  /**
   * The group's {@code track_*} lines, which name the scripts, interfaces and other objects whose
   * state affects all members.
   */
  final TrackerReferences trackers;

  SyncGroupBuilder(ParsedValues global, DefinedTrackers defined, String name, TextSpan at) {
    super(global, name, at);
    this.trackers = new TrackerReferences(defined, name);
  }
}
