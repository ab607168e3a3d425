package dev.sluice.config.read.vrrp;

import static dev.sluice.config.read.vrrp.GarpGroupBuilder.GARP_INTERVAL;
import static dev.sluice.config.read.vrrp.GarpGroupBuilder.GNA_INTERVAL;

import dev.sluice.config.read.BlockNames;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.Word;

/** Blocks of the outermost level that VRRP is made of. */
public final class VrrpBlocks {
  private VrrpBlocks() {}

  public static void add(Block<ConfigurationBuilder> root) {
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
              Word name =
                  BlockNames.claim(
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
            InstanceTable.TABLE,
            (b, args) -> {
              Word name = BlockNames.claim(b.instances.keySet(), args, "vrrp_instance");
              if (name == null) {
                return null;
              }
              InstanceBuilder instance =
                  new InstanceBuilder(b.global, b.trackers, name.text(), name.at());
              b.instances.put(name.text(), instance);
              return instance;
            },
            (b, child, context) -> {})
        .meaning("A virtual router.");
  }

  private static void closeGarpGroup(
      ConfigurationBuilder b, GarpGroupBuilder child, Context context) {
    if (!child.has(GARP_INTERVAL) && !child.has(GNA_INTERVAL)) {
      BlockNames.leftOut(context, child, child.at, "the garp_group", "garp_interval");
    } else if (child.interfaces.isEmpty()) {
      BlockNames.leftOut(context, child, child.at, "the garp_group", "interface");
    } else {
      b.garpGroups.add(child);
    }
  }
}
