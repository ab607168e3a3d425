package dev.sluice.config.read;

import dev.sluice.config.model.track.TrackGroup;
import dev.sluice.config.read.address.AddressLine;
import dev.sluice.config.read.address.RouteLine;
import dev.sluice.config.read.address.RuleLine;
import dev.sluice.config.read.announce.AnnounceBuilder;
import dev.sluice.config.read.api.ApiBuilder;
import dev.sluice.config.read.cluster.ClusterBuilder;
import dev.sluice.config.read.floating.FloatingTable;
import dev.sluice.config.read.global.DaemonKeywords;
import dev.sluice.config.read.global.GlobalTable;
import dev.sluice.config.read.service.KubernetesBuilder;
import dev.sluice.config.read.service.ServiceBlocks;
import dev.sluice.config.read.service.SiteBuilder;
import dev.sluice.config.read.track.ProgramBuilder;
import dev.sluice.config.read.track.TrackerDefinitions;
import dev.sluice.config.read.vrrp.VrrpBlocks;
import dev.sluice.config.table.Block;
import dev.sluice.config.text.Word;
import java.util.ArrayList;
import java.util.List;

/** The outermost keywords. */
final class RootTable {
  static final Block<ConfigurationBuilder> TABLE = Block.named("the configuration");

  private RootTable() {}

  private static void statics() {
    TABLE
        .lines(
            "static_ipaddress",
            "ADDRESS[/LENGTH] [options]",
            _ -> {},
            (b, args) -> {
              AddressLine.Parsed parsed = AddressLine.read(b, args, true);
              if (parsed != null) {
                b.unknownDevice |= parsed.unknownDevice();
                b.staticAddresses.add(parsed.address());
              }
            })
        .meaning("Addresses that are present in every state.");
    TABLE
        .lines(
            "static_routes",
            "ROUTE",
            _ -> {},
            (b, args) -> {
              RouteLine.Parsed parsed = RouteLine.read(b, args, true);
              b.unknownDevice |= parsed.unknownDevice();
              if (parsed.route() != null) {
                b.staticRoutes.add(parsed.route());
              }
            })
        .meaning("Routes that are present in every state.");
    TABLE
        .lines(
            "static_rules",
            "RULE",
            _ -> {},
            (b, args) -> {
              RuleLine.Parsed parsed = RuleLine.read(b, args, true);
              b.unknownDevice |= parsed.unknownDevice();
              if (parsed.rule() != null) {
                b.staticRules.add(parsed.rule());
              }
            })
        .meaning("Routing rules that are present in every state.");
    Block<List<String>> group = Block.named("track_group");
    group
        .lines(
            "group",
            "INSTANCE",
            _ -> {},
            (b, args) -> args.rest().forEach(word -> b.add(word.text())))
        .meaning("The instances.");
    TABLE
        .block(
            "track_group",
            "NAME",
            group,
            (b, args) -> {
              Word name = BlockNames.claim(b.trackGroups.keySet(), args, "track_group");
              if (name == null) {
                return null;
              }
              List<String> members = new ArrayList<>();
              members.add(name.text());
              return members;
            },
            (b, child, context) ->
                b.trackGroups.put(
                    child.get(0), new TrackGroup(child.get(0), child.subList(1, child.size()))))
        .meaning(
            "Instances affected by the loss of a static object; sluice restores the object"
                + " immediately instead.");
  }

  static {
    TABLE
        .block(
            "global_defs", "", GlobalTable.TABLE, (b, args) -> b.global, (b, child, context) -> {})
        .meaning("Global settings.");
    ClusterBuilder.add(TABLE);
    TABLE.add(DaemonKeywords.ROWS);
    statics();
    TrackerDefinitions.add(TABLE);
    ProgramBuilder.add(TABLE);
    VrrpBlocks.add(TABLE);
    ServiceBlocks.add(TABLE);
    AnnounceBuilder.add(TABLE);
    SiteBuilder.add(TABLE);
    FloatingTable.add(TABLE);
    KubernetesBuilder.add(TABLE);
    ApiBuilder.add(TABLE);
    String alibaba = "a block of Alibaba's LVS and DPVS; sluice ignores it, as keepalived does";
    TABLE.dialect("blklst_address_group", alibaba);
    TABLE.dialect("whtlst_address_group", alibaba);
  }
}
