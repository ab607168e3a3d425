package dev.sluice.config.read.service;

import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.read.check.CheckConnectionKeywords;
import dev.sluice.config.read.check.CheckTimingKeywords;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Assembles the keyword table of the {@code virtual_server} block, in the order of the reference
 * manual. It also parses the headers of {@code virtual_server} and {@code real_server} blocks, and
 * creates their builders.
 */
public final class VirtualServerKeywordTable {
  public static final KeywordTable<VirtualServerBuilder> TABLE =
      KeywordTable.named("virtual_server");

  static {
    TABLE
        .add(BasicServiceKeywords.METHOD_KEYWORDS)
        .add(FullNatKeywords.KEYWORDS)
        .add(BasicServiceKeywords.TRANSPORT_KEYWORDS)
        .add(SchedulingKeywords.KEYWORDS)
        .add(BasicServiceKeywords.SELECTION_KEYWORDS)
        .add(QuorumKeywords.KEYWORDS);
    TABLE
        .block(
            "real_server",
            "ADDRESS [PORT]",
            RealServerKeywords.TABLE,
            VirtualServerKeywordTable::openReal,
            (b, child, context) -> {
              b.reals.add(child);
              ServiceBudget.chargeServer(b, child);
            })
        .allowUntrusted()
        .meaning("A backend server of the service, or a source of servers.");
    TABLE
        .add(RealServerKeywords.SERVICE_KEYWORDS)
        .add(CheckTimingKeywords.SERVICE_KEYWORDS)
        .add(BasicServiceKeywords.KEYWORDS)
        .add(CheckConnectionKeywords.SERVICE_KEYWORDS)
        .add(ServerFailureKeywords.KEYWORDS)
        .add(ConnectionLimitKeywords.KEYWORDS);
    declareForeignKeywords();
  }

  private VirtualServerKeywordTable() {}

  /**
   * Parses the arguments after {@code virtual_server} and returns a builder, or null if they are
   * invalid.
   */
  static @Nullable VirtualServerBuilder open(
      ParsedValues global, boolean inCluster, LineArguments args) {
    if (!args.context().budget().admits(args.line())) {
      return null;
    }
    ConfigToken word = args.require("an address, fwmark or group");
    if (word == null) {
      return null;
    }
    VirtualServerBuilder.Head head = null;
    if (word.text().equals("fwmark")) {
      ConfigToken number = args.require("a firewall mark");
      Long mark = number == null ? null : ValueTypes.integer(args, number, 1, 0xffffffffL);
      head = mark == null ? null : new VirtualServerBuilder.Head.Mark(mark);
    } else if (word.text().equals("group")) {
      ConfigToken name = args.require("a virtual_server_group");
      head = name == null ? null : new VirtualServerBuilder.Head.Group(name.text());
    } else {
      InetAddress address = AddressLiterals.host(args, word);
      if (address == null) {
        args.diagnostics()
            .error(
                word.at(),
                "not-an-address",
                "'" + word.text() + "' is not an IP address",
                "the whole virtual_server is skipped",
                "virtual_server ADDRESS PORT, fwmark N, or group NAME");
        args.takeRemaining();
        return null;
      }
      Integer port =
          PortAndRangeParser.parseOptionalPort(args, "the whole virtual_server is skipped");
      head = port == null ? null : new VirtualServerBuilder.Head.Address(address, port);
    }
    return head == null ? null : new VirtualServerBuilder(global, head, inCluster, args);
  }

  private static @Nullable RealServerBuilder openReal(VirtualServerBuilder b, LineArguments args) {
    if (!b.budget.admits(args.line())) {
      return null;
    }
    ConfigToken word = args.require("an address");
    if (word == null) {
      return null;
    }
    ServerSource.Kind source = ServerDiscoveryParser.KINDS.get(word.text());
    if (source != null && args.context().reader().isUntrusted()) {
      args.context()
          .reader()
          .refuse(
              word.at(),
              "'real_server " + word.text() + "' is only allowed in the configuration file",
              "list each server as real_server ADDRESS PORT");
      return null;
    }
    if (source != null) {
      return ServerDiscoveryParser.open(b, word, source, args);
    }
    InetAddress address = AddressLiterals.host(args, word);
    if (address == null) {
      args.diagnostics()
          .error(
              word.at(),
              "not-an-address",
              "'" + word.text() + "' is not an IP address",
              "the whole real_server is skipped",
              ServerDiscoveryParser.remedy(word.text()));
      args.takeRemaining();
      return null;
    }
    Integer port = PortAndRangeParser.parseOptionalPort(args, "the whole real_server is skipped");
    return port == null
        ? null
        : new RealServerBuilder(b, args.context().intern(address), port, args.line().compact());
  }

  /**
   * Declares keywords of forks and old versions of keepalived, so that a diagnostic can explain why
   * they are ignored.
   */
  private static void declareForeignKeywords() {
    String alibaba = "a keyword of Alibaba's LVS and DPVS; sluice ignores it, as keepalived does";
    for (String keyword :
        List.of(
            "vip_bind_dev",
            "quic",
            "hash_target",
            "expire_quiescent_conn",
            "bps",
            "limit_proportion",
            "src-range",
            "dst-range",
            "iif",
            "oif",
            "tunnel_group")) {
      TABLE.dialect(keyword, alibaba);
    }
    TABLE.dialect(
        "nat_mask",
        "a keyword of keepalived before 2.0, without effect even then: remove the line");
  }
}
