package dev.sluice.config.read.service;

import static dev.sluice.config.read.service.ClientGroups.DADDR_GROUP_NAME;
import static dev.sluice.config.read.service.ClientGroups.WADDR_GROUP_NAME;

import dev.sluice.config.read.BlockNames;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.read.check.SslBuilder;
import dev.sluice.config.table.Block;
import dev.sluice.config.text.Word;
import java.util.Map;
import java.util.function.Function;

/** Blocks of the outermost level about balanced services and their connections. */
public final class ServiceBlocks {
  private ServiceBlocks() {}

  public static void add(Block<ConfigurationBuilder> root) {
    root.lines("lvs_settings", "NAME VALUE", LvsSettings::line)
        .since("sluice")
        .meaning(LvsSettings.MEANING);
    root.block(
            "virtual_server",
            "ADDRESS [PORT]|fwmark N|group NAME",
            VirtualServerTable.TABLE,
            (b, args) -> VirtualServerTable.open(b.global, args),
            (b, child, context) -> b.virtualServers.add(child))
        .fromOutside()
        .meaning("A balanced service.");
    root.namedLines(
            "virtual_server_group",
            "NAME",
            "ADDRESS [PORT]|ADDRESS-LAST [PORT]|ADDRESS/LENGTH [PORT]|fwmark N",
            (b, args) -> {
              Word name = BlockNames.claim(b.serverGroups.keySet(), args, "virtual_server_group");
              return name == null ? null : new ServiceGroupBuilder(name.text(), name.at());
            },
            VirtualServerGroups::line,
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
                            + (child.written ? " that is understood" : ""),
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
              Word name =
                  BlockNames.claim(b.localAddressGroups.keySet(), args, "local_address_group");
              return name == null ? null : new LocalAddressGroup(name.text());
            },
            LocalAddressGroup::line,
            (b, child, context) -> b.localAddressGroups.put(child.name, child))
        .since("sluice")
        .meaning(
            "Addresses for laddr_group_name, as in Alibaba's LVS and DPVS. If a device is"
                + " given, sluice adds the address to it.");
    clientGroup(root, ClientGroups.ALLOW, b -> b.clientGroups.allowed, WADDR_GROUP_NAME.name());
    clientGroup(root, ClientGroups.DENY, b -> b.clientGroups.denied, DADDR_GROUP_NAME.name());
    root.block(
            "SSL",
            "",
            SslBuilder.TABLE,
            (b, args) -> new SslBuilder(args.at()),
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

  private static void clientGroup(
      Block<ConfigurationBuilder> root,
      String keyword,
      Function<ConfigurationBuilder, Map<String, ClientGroups.Group>> groups,
      String user) {
    root.namedLines(
            keyword,
            "NAME",
            "NET|ADDRESS-LAST",
            (b, args) -> {
              Word name = BlockNames.claim(groups.apply(b).keySet(), args, keyword);
              return name == null ? null : new ClientGroups.Group(name.text());
            },
            ClientGroups::line,
            (b, group, context) -> groups.apply(b).put(group.name, group))
        .since("sluice")
        .meaning("Clients for " + user + ", as in DPVS.");
  }
}
