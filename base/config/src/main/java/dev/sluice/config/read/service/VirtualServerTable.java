package dev.sluice.config.read.service;

import dev.sluice.config.model.service.ServerSource;
import dev.sluice.config.read.check.ConnectionKeywords;
import dev.sluice.config.read.check.PaceKeywords;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** {@code virtual_server}: its header, and its rows in the order of the reference. */
public final class VirtualServerTable {
  public static final Block<VirtualServerBuilder> TABLE = Block.named("virtual_server");

  static {
    TABLE
        .add(ServiceKeywords.METHODS)
        .add(FullNatKeywords.ROWS)
        .add(ServiceKeywords.TRANSPORT)
        .add(SchedulingKeywords.ROWS)
        .add(ServiceKeywords.SELECTION)
        .add(PoolKeywords.ROWS);
    TABLE
        .block(
            "real_server",
            "ADDRESS [PORT]",
            RealServerKeywords.TABLE,
            VirtualServerTable::openReal,
            (b, child, context) -> b.reals.add(child))
        .fromOutside()
        .meaning(
            "A backend server. To discover servers, write dns NAME [PORT], srv NAME [PORT]"
                + " or file PATH [PORT], optionally followed by nameserver ADDRESS [PORT] and"
                + " interval SECONDS.");
    TABLE
        .add(RealServerKeywords.OF_SERVICE)
        .add(PaceKeywords.OF_SERVICE)
        .add(ServiceKeywords.ROWS)
        .add(ConnectionKeywords.OF_SERVICE)
        .add(PoolPolicyKeywords.ROWS)
        .add(LimitKeywords.ROWS);
    dialects();
  }

  private VirtualServerTable() {}

  /** The words behind virtual_server; null when they name nothing. */
  static @Nullable VirtualServerBuilder open(Values global, Args args) {
    Word word = args.require("an address, fwmark or group");
    if (word == null) {
      return null;
    }
    VirtualServerBuilder.Head head = null;
    if (word.text().equals("fwmark")) {
      Word number = args.require("a firewall mark");
      Long mark = number == null ? null : Types.integer(args, number, 1, 0xffffffffL);
      head = mark == null ? null : new VirtualServerBuilder.Head.Mark(mark);
    } else if (word.text().equals("group")) {
      Word name = args.require("a virtual_server_group");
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
        args.rest();
        return null;
      }
      Integer port = ServiceSyntax.port(args, "the whole virtual_server is skipped");
      head = port == null ? null : new VirtualServerBuilder.Head.Address(address, port);
    }
    return head == null ? null : new VirtualServerBuilder(global, head, args.line());
  }

  private static @Nullable RealServerBuilder openReal(VirtualServerBuilder b, Args args) {
    Word word = args.require("an address");
    if (word == null) {
      return null;
    }
    ServerSource.Kind source = SourceLine.KINDS.get(word.text());
    if (source != null && args.context().reader().isFromOutside()) {
      args.context()
          .reader()
          .refuse(
              word.at(),
              "'real_server " + word.text() + "' is only allowed in the configuration file",
              "list each server as real_server ADDRESS PORT");
      return null;
    }
    if (source != null) {
      return SourceLine.open(b, word, source, args);
    }
    InetAddress address = AddressLiterals.host(args, word);
    if (address == null) {
      args.diagnostics()
          .error(
              word.at(),
              "not-an-address",
              "'" + word.text() + "' is not an IP address",
              "the whole real_server is skipped",
              SourceLine.remedy(word.text()));
      args.rest();
      return null;
    }
    Integer port = ServiceSyntax.port(args, "the whole real_server is skipped");
    return port == null
        ? null
        : new RealServerBuilder(b, args.context().shared(address), port, args.line().kept());
  }

  private static void dialects() {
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
