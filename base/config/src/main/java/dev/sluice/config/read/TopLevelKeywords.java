package dev.sluice.config.read;

import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.track.TrackGroup;
import dev.sluice.config.read.address.AddressLineParser;
import dev.sluice.config.read.address.RouteLineParser;
import dev.sluice.config.read.address.RoutingRuleParser;
import dev.sluice.config.read.announce.AnnounceBuilder;
import dev.sluice.config.read.api.ApiBuilder;
import dev.sluice.config.read.cluster.ClusterBlock;
import dev.sluice.config.read.floating.FloatingAddressBlock;
import dev.sluice.config.read.global.DaemonKeywords;
import dev.sluice.config.read.global.GlobalDefsKeywords;
import dev.sluice.config.read.service.KubernetesBuilder;
import dev.sluice.config.read.service.LoadBalancingBlocks;
import dev.sluice.config.read.service.SiteBlock;
import dev.sluice.config.read.track.TrackerDefinitionBlocks;
import dev.sluice.config.read.vrrp.VrrpBlocks;
import dev.sluice.config.table.BlockValues;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.Setting;
import dev.sluice.config.text.ConfigToken;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Declares the top-level keywords and blocks of the configuration file. The parser starts with this
 * table, and each block refers to the table of its own keywords.
 */
final class TopLevelKeywords {
  static final KeywordTable<ConfigurationBuilder> TABLE = KeywordTable.named("the configuration");

  private TopLevelKeywords() {}

  private static void declareStaticBlocks() {
    TABLE
        .lines(
            "static_ipaddress",
            "ADDRESS[/LENGTH] [options]",
            (b, args) -> {
              AddressLineParser.Parsed parsed =
                  AddressLineParser.read(args, b.trackGroups.keySet());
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
              RouteSpec route = RouteLineParser.read(args, b.trackGroups.keySet());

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
              RuleSpec rule = RoutingRuleParser.read(args, b.trackGroups.keySet());

              if (rule != null) {
                b.staticRules.add(rule);
              }
            })
        .meaning("Routing rules that are always configured, whatever the VRRP state.");
    KeywordTable<BlockValues> group = KeywordTable.named("track_group");
    Setting<List<ConfigToken>> members =
        group
            .list("group", "INSTANCE", LineArguments::takeRemaining)
            .meaning("The instances that belong to the group.");
    TABLE
        .block(
            "track_group",
            "NAME",
            group,
            (b, args) -> {
              ConfigToken name =
                  BlockNameReader.readUniqueName(b.trackGroups.keySet(), args, "track_group");
              return name == null ? null : new BlockValues(null, name.text(), name.at());
            },
            (b, child, _) ->
                b.trackGroups.put(
                    child.name,
                    new TrackGroup(
                        child.name,
                        child.concat(members).stream().map(ConfigToken::text).toList())))
        .meaning(
            "In keepalived, the instances that fail when a static address, route or rule is removed. sluice restores it immediately instead.");
  }

  /** Declares the {@code announce} block. Several such blocks are merged into one. */
  private static void declareAnnounce() {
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

  private static void declareKubernetes() {
    TABLE
        .block(
            "kubernetes",
            "",
            KubernetesBuilder.TABLE,
            TopLevelKeywords::openKubernetes,
            (b, child, context) -> b.kubernetes = child)
        .since("sluice")
        .meaning(
            "Assigns addresses to a Kubernetes cluster's Services of type LoadBalancer, and serves them.");
  }

  private static void declareApi() {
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
      ConfigurationBuilder config, LineArguments args) {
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
            "global_defs",
            "",
            GlobalDefsKeywords.TABLE,
            (b, args) -> b.global,
            (b, child, context) -> {})
        .meaning(
            "Settings of the whole daemon, such as mail, the user of scripts and the data plane.");
    ClusterBlock.add(TABLE);
    TABLE.add(DaemonKeywords.KEYWORDS);
    declareStaticBlocks();
    TrackerDefinitionBlocks.add(TABLE);

    VrrpBlocks.add(TABLE);
    LoadBalancingBlocks.add(TABLE);
    declareAnnounce();
    SiteBlock.add(TABLE);
    FloatingAddressBlock.add(TABLE);
    declareKubernetes();
    declareApi();
    // These blocks come from forks of keepalived. They are recognized only to explain why they are
    // ignored.
    String alibaba = "a block of Alibaba's LVS and DPVS; sluice ignores it, as keepalived does";
    TABLE.dialect("blklst_address_group", alibaba);
    TABLE.dialect("whtlst_address_group", alibaba);
  }
}
