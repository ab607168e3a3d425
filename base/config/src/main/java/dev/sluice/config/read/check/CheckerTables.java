package dev.sluice.config.read.check;

import dev.sluice.config.table.Action;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Values;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.BiConsumer;

/** The table of each kind of check: its own rows, and then those that it shares with others. */
public final class CheckerTables {
  private static final Map<CheckKind, Block<CheckerBuilder>> TABLES =
      new EnumMap<>(CheckKind.class);

  static {
    for (CheckKind kind : CheckKind.values()) {
      TABLES.put(kind, table(kind));
    }
  }

  private CheckerTables() {}

  /** Adds the checks of a real server. */
  public static <B extends Values> void ofServer(
      Block<B> table, BiConsumer<B, CheckerBuilder> add) {
    TABLES.forEach((kind, rows) -> {
      Action<B> row = row(table, kind, rows, add);
      if (kind.connects()) {
        row.fromOutside();
      }
    });
  }

  /** Adds the checks of a program. Scripts, files and BFD sessions have trackers of their own. */
  public static <B extends Values> void ofProgram(
      Block<B> table, BiConsumer<B, CheckerBuilder> add) {
    TABLES.forEach((kind, rows) -> {
      if (kind.connects() && kind.checksHealth()) {
        row(table, kind, rows, add);
      }
    });
  }

  private static <B extends Values> Action<B> row(
      Block<B> table,
      CheckKind kind,
      Block<CheckerBuilder> rows,
      BiConsumer<B, CheckerBuilder> add) {
    return table
        .block(
            kind.keyword,
            "",
            rows,
            (b, args) -> new CheckerBuilder(b, kind, args.at().kept()),
            (b, check, _) -> add.accept(b, check))
        .since(kind.since)
        .meaning(kind.meaning);
  }

  private static Block<CheckerBuilder> table(CheckKind kind) {
    Block<CheckerBuilder> table = Block.named(kind.keyword);
    table.add(ownRows(kind));
    if (kind.connects()) {
      table.add(ConnectionKeywords.ROWS);
    }
    if (kind.reach == CheckKind.Reach.TCP) {
      table.add(ConnectionKeywords.OVER_TCP);
    }
    return table.add(PaceKeywords.ofCheck(kind));
  }

  private static Block<? super CheckerBuilder> ownRows(CheckKind kind) {
    return switch (kind) {
      case TCP -> TcpCheckKeywords.ROWS;
      case HTTP, SSL -> HttpCheckKeywords.rows(kind);
      case MISC -> LocalCheckKeywords.MISC;
      case SMTP -> GreetingCheckKeywords.SMTP;
      case DNS -> DatagramCheckKeywords.DNS;
      case UDP -> DatagramCheckKeywords.UDP;
      case PING -> Block.<Values>part();
      case FILE -> LocalCheckKeywords.FILE;
      case BFD -> LocalCheckKeywords.BFD;
      case AGENT -> AgentCheckKeywords.ROWS;
      case MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC -> GreetingCheckKeywords.rows(kind);
    };
  }
}
