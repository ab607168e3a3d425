package dev.sluice.config.read.vrrp;

import dev.sluice.config.read.track.TrackRows;
import dev.sluice.config.table.Block;

/** {@code vrrp_instance}: its rows in the order of the reference. */
final class InstanceTable {
  static final Block<InstanceBuilder> TABLE = Block.named("vrrp_instance");

  static {
    TABLE
        .add(InstanceKeywords.ROWS)
        .add(AddressKeywords.ROWS)
        .add(TransportKeywords.ROWS)
        .add(AdvertKeywords.CHECKSUMS)
        .add(ElectionKeywords.ROWS)
        .add(AdvertKeywords.AUTHENTICATION);
    TrackRows.rows(TABLE, b -> b.trackers);
    TABLE
        .add(GarpKeywords.ROWS)
        .add(NotifyKeywords.ROWS)
        .add(LinkKeywords.VMACS)
        .add(AdvertKeywords.ROWS)
        .add(LinkKeywords.ROWS);
  }

  private InstanceTable() {}
}
