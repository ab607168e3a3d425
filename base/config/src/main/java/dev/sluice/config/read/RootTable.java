package dev.sluice.config.read;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.track.TrackGroup;
import dev.sluice.config.read.address.AddressLine;
import dev.sluice.config.read.address.RouteLine;
import dev.sluice.config.read.address.RuleLine;
import dev.sluice.config.read.announce.AnnounceBuilder;
import dev.sluice.config.read.api.ApiBuilder;
import dev.sluice.config.read.cluster.ClusterBlock;
import dev.sluice.config.read.floating.FloatingBlock;
import dev.sluice.config.read.global.DaemonKeywords;
import dev.sluice.config.read.global.GlobalTable;
import dev.sluice.config.read.service.KubernetesBuilder;
import dev.sluice.config.read.service.ServiceBlocks;
import dev.sluice.config.read.service.SiteBlock;
import dev.sluice.config.read.track.TrackerDefinitions;
import dev.sluice.config.read.vrrp.VrrpBlocks;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.text.Word;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The outermost keywords. */
final class RootTable {
  static final Block<ConfigurationBuilder> TABLE = Block.named("the configuration");

  private RootTable() {}

  private static void statics() {
    TABLE
        .lines(
            "static_ipaddress",
            "ADDRESS[/LENGTH] [options]",
            (b, args) -> {
              AddressLine.Parsed parsed = AddressLine.read(args, b.trackGroups.keySet());
              if (parsed != null) {

                b.staticAddresses.add(parsed.address());
              }
            })
        .meaning("Addresses that are always configured, whatever the VRRP state.");
    TABLE
        .lines(
            "static_routes",
            "ROUTE",
            (b, args) -> {
              RouteSpec route = RouteLine.read(args, b.trackGroups.keySet());

              if (route != null) {
                b.staticRoutes.add(route);
              }
            })
        .meaning("Routes that are always configured, whatever the VRRP state.");
    TABLE
        .lines(
            "static_rules",
            "RULE",
            (b, args) -> {
              RuleSpec rule = RuleLine.read(args, b.trackGroups.keySet());

              if (rule != null) {
                b.staticRules.add(rule);
              }
            })
        .meaning("Routing rules that are always configured, whatever the VRRP state.");
    Block<BlockValues> group = Block.named("track_group");
    Setting<List<Word>> members =
        group.list("group", "INSTANCE", Args::rest).meaning("The instances.");
    TABLE
        .block(
            "track_group",
            "NAME",
            group,
            (b, args) -> {
              Word name = BlockNames.claim(b.trackGroups.keySet(), args, "track_group");
              return name == null ? null : new BlockValues(null, name.text(), name.at());
            },
            (b, child, _) ->
                b.trackGroups.put(
                    child.name,
                    new TrackGroup(
                        child.name, child.concat(members).stream().map(Word::text).toList())))
        .meaning(
            "In keepalived, the instances that fail when a static address, route or rule is removed. sluice restores it immediately instead.");
  }

  /** Several blocks count as one. */
  private static void announce() {
    TABLE
        .block(
            "announce",
            "",
            AnnounceBuilder.TABLE,
            (b, args) -> {
              if (b.announce == null) {
                b.announce = new AnnounceBuilder(args.at());
              }
              return b.announce;
            },
            (b, child, context) -> {})
        .since("sluice")
        .meaning(
            "Virtual addresses that BIRD or FRR announces to the routers, so that several"
                + " directors serve them at the same time.");
  }

  private static void kubernetes() {
    TABLE
        .block(
            "kubernetes",
            "",
            KubernetesBuilder.TABLE,
            RootTable::openKubernetes,
            (b, child, context) -> b.kubernetes = child)
        .since("sluice")
        .meaning(
            "Assigns addresses to a Kubernetes cluster's Services of type LoadBalancer, and serves them.");
  }

  private static void api() {
    TABLE
        .block(
            "api",
            "",
            ApiBuilder.TABLE,
            (b, args) -> new ApiBuilder(args.at()),
            (b, child, context) -> b.apis.add(child))
        .since("sluice")
        .meaning(
            "Serves health, metrics and the JSON API over HTTP. There may be several"
                + " blocks, each with its own certificate.");
  }

  private static @Nullable KubernetesBuilder openKubernetes(
      ConfigurationBuilder config, Args args) {
    if (config.kubernetes == null) {
      return new KubernetesBuilder(args.at());
    }
    args.diagnostics()
        .error(
            args.at(),
            "second-cluster",
            "there is already a kubernetes block",
            "this one is skipped",
            "a daemon serves one cluster");
    return null;
  }

  static {
    TABLE
        .block(
            "global_defs", "", GlobalTable.TABLE, (b, args) -> b.global, (b, child, context) -> {})
        .meaning("Global settings.");
    ClusterBlock.add(TABLE);
    TABLE.add(DaemonKeywords.ROWS);
    statics();
    TrackerDefinitions.add(TABLE);

    VrrpBlocks.add(TABLE);
    ServiceBlocks.add(TABLE);
    announce();
    SiteBlock.add(TABLE);
    FloatingBlock.add(TABLE);
    kubernetes();
    api();
    String alibaba = "a block of Alibaba's LVS and DPVS; sluice ignores it, as keepalived does";
    TABLE.dialect("blklst_address_group", alibaba);
    TABLE.dialect("whtlst_address_group", alibaba);
  }
}
