package dev.sluice.config.read.check;

import dev.sluice.config.read.check.CheckerBuilder.Kind;
import dev.sluice.config.read.service.RealServerBuilder;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Keyword;
import dev.sluice.config.table.Types;

/** The checkers of a real server, and the keywords that they share. */
public final class CheckerTables {
  private static final String OWN = "sluice";

  private CheckerTables() {}

  public static void rows(Block<RealServerBuilder> table) {
    HttpCheckTable.url();
    checker(table, Kind.TCP, "Checks that a TCP connection can be opened.");
    checker(table, Kind.HTTP, "Checks that every URL returns the expected response.");
    checker(table, Kind.SSL, "Checks that every URL returns the expected response over TLS.");
    checker(table, Kind.MISC, "Checks that a command exits with status 0.");
    checker(table, Kind.SMTP, "Checks that a mail server sends its greeting.");
    checker(table, Kind.DNS, "Checks that a name server responds.");
    checker(
        table,
        Kind.UDP,
        "Checks that the server answers ARP and returns no ICMP error, or sends the"
            + " expected reply.");
    checker(table, Kind.PING, "Checks that the server answers a ping.");
    checker(table, Kind.FILE, "Adjusts the weight by a number in a file.");
    checker(table, Kind.BFD, "Checks that a BFD session is up.");
    own(table, Kind.MYSQL, "Checks that MySQL or MariaDB responds to a login.");
    own(table, Kind.POSTGRESQL, "Checks that PostgreSQL accepts connections.");
    own(table, Kind.REDIS, "Checks that Redis answers PING.");
    own(table, Kind.LDAP, "Checks that an LDAP server accepts an anonymous bind.");
    own(table, Kind.MEMCACHED, "Checks that memcached reports its version.");
    own(table, Kind.SSH, "Checks that an SSH-2 server sends its banner.");
    own(table, Kind.GRPC, "Checks that the gRPC health service reports SERVING.");
  }

  private static void own(Block<RealServerBuilder> table, Kind kind, String meaning) {
    checker(table, kind, meaning).since("sluice");
  }

  private static Keyword<RealServerBuilder> checker(
      Block<RealServerBuilder> table, Kind kind, String meaning) {
    Block<CheckerBuilder> block = Block.named(kind.keyword);
    switch (kind) {
      case HTTP, SSL -> HttpCheckTable.http(block, kind);
      case MISC -> LocalCheckTable.misc(block);
      case SMTP -> GreetingCheckTable.smtp(block);
      case DNS -> DatagramCheckTable.dns(block);
      case UDP -> DatagramCheckTable.udp(block);
      case FILE -> LocalCheckTable.file(block);
      case BFD -> LocalCheckTable.bfd(block);
      case TCP -> halfOpen(block);
      case PING -> {}
      case MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC ->
          GreetingCheckTable.greeting(block, kind);
    }
    if (kind != Kind.MISC && kind != Kind.FILE && kind != Kind.BFD) {
      connection(block);
    }
    switch (kind) {
      case TCP, HTTP, SSL, SMTP, MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC ->
          throughVip(block);
      case MISC, DNS, UDP, PING, FILE, BFD -> {}
    }
    if (kind == Kind.BFD || kind == Kind.FILE) {
      CheckSettings.alpha(block, CheckerBuilder::checkSettings, "the real server's");
    } else {
      CheckSettings.ofCheck(block, kind);
      block
          .row("log_all_failures", Types.optionalBool(), (b, v) -> b.logAllFailures = v)
          .standard("checker_log_all_failures")
          .fromOutside()
          .meaning("Log every failed attempt.");
    }
    Keyword<RealServerBuilder> row =
        table
            .block(
                kind.keyword,
                "",
                block,
                (b, args) -> new CheckerBuilder(kind, args.at().kept()),
                (b, child, context) -> {
                  b.add(child);
                })
            .meaning(meaning);
    return switch (kind) {
      case TCP, HTTP, SSL, SMTP, DNS, UDP, PING -> row.fromOutside();
      case MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC -> row.fromOutside();
      case MISC, FILE, BFD -> row;
    };
  }

  static void connection(Block<CheckerBuilder> table) {
    table
        .row("connect_ip", Types.address(), (b, v) -> b.connectAddress = v)
        .standard("the real server's")
        .fromOutside()
        .meaning("Address to connect to.");
    table
        .row("connect_port", Types.integer(1, 65535), (b, v) -> b.connectPort = v.intValue())
        .standard("the real server's")
        .fromOutside()
        .meaning("Port to connect to.");
    table
        .row("bindto", Types.address(), (b, v) -> b.bindAddress = v)
        .standard("the kernel's choice")
        .fromOutside()
        .meaning("Source address.");
    table
        .row("bind_port", Types.integer(1, 65535), (b, v) -> b.bindPort = v.intValue())
        .standard("the kernel's choice")
        .fromOutside()
        .meaning("Source port.");
    table
        .rowAt("bind_if", Types.text("INTERFACE"), (b, v, a) -> b.bindInterface = v)
        .standard("the kernel's choice")
        .fromOutside()
        .meaning("Interface to send from.");
    CheckSettings.connectTimeout(table, CheckerBuilder::checkSettings, "5");
    table
        .row("fwmark", Types.integer(0, 0xffffffffL), (b, v) -> b.fwmark = v.intValue())
        .standard("0")
        .fromOutside()
        .meaning("Firewall mark of the check's packets.");
  }

  private static void halfOpen(Block<CheckerBuilder> table) {
    table
        .row("half_open", Types.optionalBool(), (b, v) -> b.halfOpen = v)
        .since(OWN)
        .standard("off")
        .fromOutside()
        .meaning(
            "Answer the server's SYN-ACK with a reset, so that its program sees no connection.");
  }

  /** The keyword {@code through_vip}, for checks over TCP. */
  private static void throughVip(Block<CheckerBuilder> table) {
    table
        .row("through_vip", Types.optionalBool(), (b, v) -> b.throughVip = v)
        .since(OWN)
        .standard("the virtual server's")
        .fromOutside()
        .meaning(
            "Connect to the virtual address at this server, as forwarded packets do; with lb_kind"
                + " DR.");
  }
}
