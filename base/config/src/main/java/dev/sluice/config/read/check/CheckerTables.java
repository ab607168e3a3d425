package dev.sluice.config.read.check;

import dev.sluice.config.read.check.CheckerBuilder.Kind;
import dev.sluice.config.read.service.RealServerBuilder;
import dev.sluice.config.table.Action;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** The checkers of a real server or a program, and the keywords that they share. */
public final class CheckerTables {
  private static final String OWN = "sluice";

  private static final Map<Kind, Block<CheckerBuilder>> BLOCKS = new ConcurrentHashMap<>();

  private CheckerTables() {}

  /** The rows of a real server. */
  public static void rows(Block<RealServerBuilder> table) {
    for (Kind kind : Kind.values()) {
      Action<RealServerBuilder> row = row(table, kind, RealServerBuilder::add);
      if (connects(kind)) {
        row.fromOutside();
      }
    }
  }

  /** The rows of a program. Scripts, files and BFD sessions have trackers of their own. */
  public static <B> void ofProgram(Block<B> table, BiConsumer<B, CheckerBuilder> add) {
    for (Kind kind : Kind.values()) {
      if (connects(kind)) {
        row(table, kind, add);
      }
    }
  }

  private static boolean connects(Kind kind) {
    return kind != Kind.MISC && kind != Kind.FILE && kind != Kind.BFD;
  }

  private static <B> Action<B> row(Block<B> table, Kind kind, BiConsumer<B, CheckerBuilder> add) {
    Action<B> row =
        table
            .block(
                kind.keyword,
                "",
                BLOCKS.computeIfAbsent(kind, CheckerTables::block),
                (b, args) -> new CheckerBuilder(kind, args.at().kept()),
                (b, child, context) -> add.accept(b, child))
            .meaning(meaning(kind));
    return kind.application == null ? row : row.since(OWN);
  }

  private static String meaning(Kind kind) {
    return switch (kind) {
      case TCP -> "Checks that a TCP connection can be opened.";
      case HTTP -> "Checks that every URL returns the expected response.";
      case SSL -> "Checks that every URL returns the expected response over TLS.";
      case MISC -> "Checks that a command exits with status 0.";
      case SMTP -> "Checks that a mail server sends its greeting.";
      case DNS -> "Checks that a name server responds.";
      case UDP ->
          "Checks that the server answers ARP and returns no ICMP error, or sends the expected reply.";
      case PING -> "Checks that the server answers a ping.";
      case FILE -> "Adjusts the weight by a number in a file.";
      case BFD -> "Checks that a BFD session is up.";
      case MYSQL -> "Checks that MySQL or MariaDB responds to a login.";
      case POSTGRESQL -> "Checks that PostgreSQL accepts connections.";
      case REDIS -> "Checks that Redis answers PING.";
      case LDAP -> "Checks that an LDAP server accepts an anonymous bind.";
      case MEMCACHED -> "Checks that memcached reports its version.";
      case SSH -> "Checks that an SSH-2 server sends its banner.";
      case GRPC -> "Checks that the gRPC health service reports SERVING.";
    };
  }

  private static Block<CheckerBuilder> block(Kind kind) {
    HttpCheckTable.url();
    Block<CheckerBuilder> block = Block.named(kind.keyword);
    switch (kind) {
      case HTTP, SSL -> HttpCheckTable.http(block, kind);
      case MISC -> LocalCheckTable.misc(block);
      case SMTP -> GreetingCheckTable.smtp(block);
      case DNS -> DatagramCheckTable.dns(block);
      case UDP -> DatagramCheckTable.udp(block);
      case FILE -> LocalCheckTable.file(block);
      case BFD -> LocalCheckTable.bfd(block);
      case TCP -> tcp(block);
      case PING -> {}
      case MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC ->
          GreetingCheckTable.greeting(block, kind);
    }
    if (connects(kind)) {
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
    return block;
  }

  static void connection(Block<CheckerBuilder> table) {
    table
        .row("connect_ip", Types.address(), (b, v) -> b.connectAddress = v)
        .standard("the real server's")
        .fromOutside()
        .meaning("Address to connect to.");
    table
        .row("connect_port", Types.longInteger(1, 65535), (b, v) -> b.connectPort = v.intValue())
        .standard("the real server's")
        .fromOutside()
        .meaning("Port to connect to.");
    table
        .row("bindto", Types.address(), (b, v) -> b.bindAddress = v)
        .standard("the kernel's choice")
        .fromOutside()
        .meaning("Source address.");
    table
        .row("bind_port", Types.longInteger(1, 65535), (b, v) -> b.bindPort = v.intValue())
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
        .row("fwmark", Types.longInteger(0, 0xffffffffL), (b, v) -> b.fwmark = v.intValue())
        .standard("0")
        .fromOutside()
        .meaning("Firewall mark of the check's packets.");
  }

  private static void tcp(Block<CheckerBuilder> table) {
    table
        .row("half_open", Types.optionalBool(), (b, v) -> b.halfOpen = v)
        .since(OWN)
        .standard("off")
        .fromOutside()
        .meaning(
            "Answer the server's SYN-ACK with a reset, so that its program sees no connection.");
    table
        .row("any_answer", Types.optionalBool(), (b, v) -> b.anyAnswer = v)
        .since(OWN)
        .standard("off")
        .fromOutside()
        .meaning(
            "Close our side without a request; the program must send something or close its side."
                + " Silence fails once it has answered twice in a row. Overrides half_open.");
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
