package dev.sluice.config.read;

import dev.sluice.config.model.global.ProcessSettings.CarrierDelay;
import dev.sluice.config.model.global.ProcessSettings.PolledInterface;
import dev.sluice.config.model.track.TrackGroup;
import dev.sluice.config.read.address.AddressLine;
import dev.sluice.config.read.address.RouteLine;
import dev.sluice.config.read.address.RuleLine;
import dev.sluice.config.read.announce.AnnounceBuilder;
import dev.sluice.config.read.api.ApiBuilder;
import dev.sluice.config.read.cluster.ClusterBuilder;
import dev.sluice.config.read.floating.FloatingTable;
import dev.sluice.config.read.global.GlobalTable;
import dev.sluice.config.read.service.KubernetesBuilder;
import dev.sluice.config.read.service.ServiceBlocks;
import dev.sluice.config.read.service.SiteBuilder;
import dev.sluice.config.read.track.ProgramBuilder;
import dev.sluice.config.read.track.TrackerDefinitions;
import dev.sluice.config.read.vrrp.VrrpBlocks;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Word;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The outermost keywords. */
final class RootTable {
  static final Block<ConfigurationBuilder> TABLE = Block.named("the configuration");

  private RootTable() {}

  private static void processes() {
    TABLE
        .row("net_namespace", Types.text("NAME"), (b, v) -> b.networkNamespace = v)
        .absentIsError()
        .meaning("Network namespace to run in, as created by ip netns; a reload cannot change it.");
    TABLE
        .row(
            "net_namespace_ipvs",
            Types.optional(Types.text("NAME"), ""),
            (b, v) -> b.ipvsNamespace = v)
        .notYet()
        .standard("net_namespace")
        .meaning("Namespace of IPVS; without a name, the original one.");
    TABLE
        .flag("namespace_with_ipsets", b -> b.namespaceWithIpsets = true)
        .noEffect()
        .meaning("Allow ip sets in a namespace; sluice needs none.");
    TABLE
        .row("instance", Types.text("NAME"), (b, v) -> b.instanceName = v)
        .absentIsError()
        .meaning(
            "Distinguishes several daemons on one machine in the names of dump and pid files.");
    TABLE
        .flag("use_pid_dir", b -> b.usePidDirectory = true)
        .meaning("Started as keepalived, the daemon writes its pid file to /run/keepalived.");
    TABLE
        .row("child_wait_time", Types.seconds(), (b, v) -> b.childWaitTime = v)
        .noEffect()
        .standard("5")
        .meaning("Seconds that child processes have to end; sluice has none.");
    TABLE
        .flag("linkbeat_use_polling", b -> b.linkbeatPolling = true)
        .meaning("Poll the link state once a second instead of relying on kernel notifications.");
    TABLE
        .lines("linkbeat_interfaces", "INTERFACE [MII|ETHTOOL|IOCTL]", _ -> {}, RootTable::polled)
        .meaning("Poll the link state of these interfaces only.");
    TABLE
        .lines("interface_up_down_delays", "INTERFACE DOWN [UP]", _ -> {}, RootTable::delay)
        .meaning(
            "Seconds (0..255) for which a link state must be stable before it applies; UP"
                + " defaults to 0.");
  }

  private static void polled(ConfigurationBuilder b, Args args) {
    Word name = args.poll();
    Word method = args.poll();
    if (name == null || absent(args, name)) {
      return;
    }
    String way = method == null ? null : method.text();
    if (method != null && !Set.of("MII", "ETHTOOL", "IOCTL").contains(method.text())) {
      args.invalid(
          method, "unknown-value", "unknown way to poll '" + way + "'", "MII, ETHTOOL or IOCTL");
      way = null;
    }
    b.polled.add(new PolledInterface(name.text(), way));
  }

  private static void delay(ConfigurationBuilder b, Args args) {
    Word name = args.poll();
    if (name == null || absent(args, name)) {
      return;
    }
    Duration down = args.hasNext() ? Types.seconds("0", "255").read(args) : Duration.ZERO;
    Duration up = args.hasNext() ? Types.seconds("0", "255").read(args) : Duration.ZERO;
    if (down != null && up != null) {
      b.delays.add(new CarrierDelay(name.text(), down, up));
    }
  }

  private static boolean absent(Args args, Word name) {
    if (args.context().interfaceExists(name.text()) || args.context().interfacesMayCome()) {
      return false;
    }
    args.rest();
    args.invalid(name, "no-such-interface", "there is no interface '" + name.text() + "'", "");
    return true;
  }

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

  private static void dialects() {
    String text = "a block of Alibaba's LVS and DPVS; sluice ignores it, as keepalived does";
    for (String keyword : List.of("blklst_address_group", "whtlst_address_group")) {
      TABLE.flag(keyword, b -> {}).dialect(text);
    }
  }

  static {
    TABLE
        .block(
            "global_defs", "", GlobalTable.TABLE, (b, args) -> b.global, (b, child, context) -> {})
        .meaning("Global settings.");
    ClusterBuilder.add(TABLE);
    processes();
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
    dialects();
  }
}
