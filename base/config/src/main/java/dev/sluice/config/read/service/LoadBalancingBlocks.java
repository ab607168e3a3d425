package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.ClientAddressGroups.DADDR_GROUP_NAME;
import static dev.sluice.config.read.service.ClientAddressGroups.WADDR_GROUP_NAME;

import dev.sluice.config.read.BlockNameReader;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.check.SslBlockBuilder;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.text.ConfigToken;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Declares the top-level blocks for load balancing: {@code virtual_server}, the address groups,
 * {@code lvs_settings}, {@code SSL} and {@code connection_sync}. {@code TopLevelKeywords} adds them
 * to the top-level keyword table.
 */
public final class LoadBalancingBlocks {
  private LoadBalancingBlocks() {}

  public static void add(KeywordTable<ConfigurationBuilder> root) {
    root.lines("lvs_settings", "NAME VALUE", LvsSettingsParser::parseLine)
        .since("sluice")
        .meaning(
            "Settings of the data plane, such as timeouts and the size of the connection table.");
    root.block(
            "virtual_server",
            "ADDRESS [PORT]|fwmark N|group NAME",
            VirtualServerKeywordTable.TABLE,
            (b, args) -> VirtualServerKeywordTable.open(b.global, b.cluster != null, args),
            (b, child, context) -> b.virtualServers.add(child))
        .allowUntrusted()
        .meaning("A service whose clients are balanced over real servers.");
    root.namedLines(
            "virtual_server_group",
            "NAME",
            "ADDRESS [PORT]|ADDRESS-LAST [PORT]|ADDRESS/LENGTH [PORT]|fwmark N",
            (b, args) -> {
              ConfigToken name =
                  BlockNameReader.readUniqueName(
                      b.serverGroups.keySet(), args, "virtual_server_group");
              return name == null ? null : new ServiceGroupBuilder(name.text(), name.at());
            },
            ServiceGroupLineParser::parseLine,
            (b, child, context) -> {
              if (child.entries.isEmpty()) {
                context
                    .diagnostics()
                    .error(
                        child.at,
                        "no-address",
                        "virtual_server_group "
                            + child.name
                            + " has no address"
                            + (child.hasLines ? " that is understood" : ""),
                        "it is left out",
                        "ADDRESS PORT");
              } else {
                b.serverGroups.put(child.name, child);
              }
            })
        .meaning("Addresses and marks that are balanced as one service.");
    root.namedLines(
            "local_address_group",
            "NAME",
            "ADDRESS|ADDRESS-LAST [DEVICE]",
            (b, args) -> {
              ConfigToken name =
                  BlockNameReader.readUniqueName(
                      b.localAddressGroups.keySet(), args, "local_address_group");
              return name == null ? null : new LocalAddressGroup(name.text());
            },
            LocalAddressGroup::parseLine,
            (b, child, context) -> b.localAddressGroups.put(child.name, child))
        .since("sluice")
        .meaning(
            "Addresses for laddr_group_name, as in Alibaba's LVS and DPVS. If a device is"
                + " given, sluice adds the address to it.");
    declareClientGroup(
        root, ClientAddressGroups.ALLOW, b -> b.clientGroups.allowed, WADDR_GROUP_NAME.name());
    declareClientGroup(
        root, ClientAddressGroups.DENY, b -> b.clientGroups.denied, DADDR_GROUP_NAME.name());
    root.block(
            "SSL",
            "",
            SslBlockBuilder.TABLE,
            (b, args) -> new SslBlockBuilder(args.at()),
            (b, child, context) -> b.certificate = child.build(context))
        .meaning(
            "The client certificate for SSL_GET; the server's certificate is only verified"
                + " with verify.");
    root.block(
            "connection_sync",
            "",
            ConnectionSyncBuilder.TABLE,
            (b, args) -> {
              if (b.connectionSync == null) {
                b.connectionSync = new ConnectionSyncBuilder(args.at());
              }
              return b.connectionSync;
            },
            (b, child, context) -> {})
        .since("sluice")
        .meaning("Synchronizes connections between directors, so that they survive a failover.");
  }

  private static void declareClientGroup(
      KeywordTable<ConfigurationBuilder> root,
      String keyword,
      Function<ConfigurationBuilder, Map<String, ClientAddressGroups.Group>> groups,
      String referringKeyword) {
    root.namedLines(
            keyword,
            "NAME",
            "NET|ADDRESS-LAST",
            (b, args) -> {
              ConfigToken name =
                  BlockNameReader.readUniqueName(groups.apply(b).keySet(), args, keyword);
              return name == null ? null : new ClientAddressGroups.Group(name.text());
            },
            ClientAddressGroups::parseLine,
            (b, group, context) -> {
              group.faults = List.copyOf(context.diagnostics().blockFaults());
              groups.apply(b).put(group.name, group);
            })
        .since("sluice")
        .meaning("Clients for " + referringKeyword + ", as in DPVS.");
  }
}
