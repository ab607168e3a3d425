package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.GarpGroupBuilder.GARP_INTERVAL;
import static dev.sluice.config.read.vrrp.GarpGroupBuilder.GNA_INTERVAL;

import dev.sluice.config.read.BlockNameReader;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.ConfigToken;

/**
 * Declares the top-level blocks for VRRP: {@code vrrp_instance}, {@code vrrp_sync_group} and {@code
 * garp_group}. {@code TopLevelKeywords} adds them to the top-level keyword table.
 */
public final class VrrpBlocks {
  private VrrpBlocks() {}

  public static void add(KeywordTable<ConfigurationBuilder> root) {
    root.block(
            "garp_group",
            "",
            GarpGroupBuilder.TABLE,
            (b, args) -> new GarpGroupBuilder(b.garpInterfaces, args.at()),
            VrrpBlocks::closeGarpGroup)
        .meaning("Interfaces that share a rate of gratuitous ARP.");
    root.block(
            "vrrp_sync_group",
            "NAME",
            SyncGroupKeywords.TABLE,
            (b, args) -> {
              ConfigToken name =
                  BlockNameReader.readUniqueName(
                      b.syncGroups.stream().map(g -> g.name).toList(), args, "vrrp_sync_group");
              return name == null
                  ? null
                  : new SyncGroupBuilder(b.global, b.trackers, name.text(), name.at());
            },
            (b, child, context) -> b.syncGroups.add(child))
        .meaning("Instances that fail over together.");
    root.block(
            "vrrp_instance",
            "NAME",
            VrrpInstanceKeywordTable.TABLE,
            (b, args) -> {
              ConfigToken name =
                  BlockNameReader.readUniqueName(b.instances.keySet(), args, "vrrp_instance");
              if (name == null) {
                return null;
              }
              VrrpInstanceBuilder instance =
                  new VrrpInstanceBuilder(b.global, b.trackers, name.text(), name.at());
              b.instances.put(name.text(), instance);
              return instance;
            },
            (b, child, context) -> {})
        .meaning("A VRRP virtual router: VIPs that one director holds, and another takes over.");
  }

  private static void closeGarpGroup(
      ConfigurationBuilder b, GarpGroupBuilder child, ParseContext context) {
    if (!child.has(GARP_INTERVAL) && !child.has(GNA_INTERVAL)) {
      BlockNameReader.reportMissingKeyword(
          context, child, child.at, "the garp_group", "garp_interval");
    } else if (child.interfaces.isEmpty()) {
      BlockNameReader.reportMissingKeyword(context, child, child.at, "the garp_group", "interface");
    } else {
      b.garpGroups.add(child);
    }
  }
}
