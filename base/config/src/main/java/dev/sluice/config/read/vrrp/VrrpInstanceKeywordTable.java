package dev.sluice.config.read.vrrp;

import dev.sluice.config.read.track.TrackBlockKeywords;
import dev.sluice.config.table.KeywordTable;

/**
 * Assembles the keyword table of the {@code vrrp_instance} block from the {@code Keywords} classes
 * of this package, in the order of the reference manual.
 */
final class VrrpInstanceKeywordTable {
  static final KeywordTable<VrrpInstanceBuilder> TABLE = KeywordTable.named("vrrp_instance");

  static {
    TABLE
        .add(BasicInstanceKeywords.KEYWORDS)
        .add(VirtualAddressKeywords.KEYWORDS)
        .add(AdvertTransportKeywords.KEYWORDS)
        .add(AdvertKeywords.CHECKSUMS)
        .add(ElectionKeywords.KEYWORDS)
        .add(AdvertKeywords.AUTHENTICATION);
    TrackBlockKeywords.addTo(TABLE, b -> b.trackers);
    TABLE
        .add(InstanceGarpKeywords.KEYWORDS)
        .add(NotifyKeywords.KEYWORDS)
        .add(InstanceLinkKeywords.VMAC_KEYWORDS)
        .add(AdvertKeywords.KEYWORDS)
        .add(InstanceLinkKeywords.KEYWORDS);
  }

  private VrrpInstanceKeywordTable() {}
}
