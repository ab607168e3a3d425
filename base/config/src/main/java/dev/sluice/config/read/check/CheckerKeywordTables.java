package dev.sluice.config.read.check;

import dev.sluice.config.table.ActionKeyword;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ParsedValues;
import java.util.EnumMap;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Assembles the keyword table of each {@link CheckKind} from its own keywords and the shared
 * keywords for the connection and the timing. It also adds the check blocks to the tables of {@code
 * real_server} and {@code vrrp_track_program}.
 */
public final class CheckerKeywordTables {
  private static final Map<CheckKind, KeywordTable<CheckerBuilder>> TABLES =
      new EnumMap<>(CheckKind.class);

  static {
    for (CheckKind kind : CheckKind.values()) {
      TABLES.put(kind, table(kind));
    }
  }

  private CheckerKeywordTables() {}

  /**
   * Adds every kind of check block to the keyword table of {@code real_server}. Services that are
   * added through the API may use only the checks that send packets.
   */
  public static <B extends ParsedValues> void addToRealServer(
      KeywordTable<B> table, BiConsumer<B, CheckerBuilder> add) {
    TABLES.forEach((kind, rows) -> {
      ActionKeyword<B> row = declareBlock(table, kind, rows, add);
      if (kind.sendsPackets()) {
        row.allowUntrusted();
      }
    });
  }

  /**
   * Adds the checks that probe a tracked program over the network. Script, file and BFD checks are
   * omitted, because VRRP has separate trackers for them.
   */
  public static <B extends ParsedValues> void addToProgram(
      KeywordTable<B> table, BiConsumer<B, CheckerBuilder> add) {
    TABLES.forEach((kind, rows) -> {
      if (kind.sendsPackets() && kind.checksHealth()) {
        declareBlock(table, kind, rows, add);
      }
    });
  }

  private static <B extends ParsedValues> ActionKeyword<B> declareBlock(
      KeywordTable<B> table,
      CheckKind kind,
      KeywordTable<CheckerBuilder> rows,
      BiConsumer<B, CheckerBuilder> add) {
    return table
        .block(
            kind.keyword,
            "",
            rows,
            (b, args) -> new CheckerBuilder(b, kind, args.at().compact()),
            (b, check, _) -> add.accept(b, check))
        .since(kind.since)
        .meaning(kind.meaning);
  }

  private static KeywordTable<CheckerBuilder> table(CheckKind kind) {
    KeywordTable<CheckerBuilder> table = KeywordTable.named(kind.keyword);
    table.add(specificKeywords(kind));
    if (kind.sendsPackets()) {
      table.add(CheckConnectionKeywords.KEYWORDS);
    }
    if (kind.mechanism == CheckKind.Mechanism.TCP) {
      table.add(CheckConnectionKeywords.TCP_KEYWORDS);
    }
    return table.add(CheckTimingKeywords.keywordsFor(kind));
  }

  private static KeywordTable<? super CheckerBuilder> specificKeywords(CheckKind kind) {
    return switch (kind) {
      case TCP -> TcpCheckKeywords.KEYWORDS;
      case HTTP, SSL -> HttpCheckKeywords.keywordsFor(kind);
      case MISC -> LocalCheckKeywords.MISC;
      case SMTP -> HandshakeCheckKeywords.SMTP;
      case DNS -> DnsAndUdpCheckKeywords.DNS;
      case UDP -> DnsAndUdpCheckKeywords.UDP;
      case PING -> KeywordTable.<ParsedValues>part();
      case FILE -> LocalCheckKeywords.FILE;
      case BFD -> LocalCheckKeywords.BFD;
      case AGENT -> AgentCheckKeywords.KEYWORDS;
      case MYSQL, POSTGRESQL, REDIS, LDAP, MEMCACHED, SSH, GRPC ->
          HandshakeCheckKeywords.keywordsFor(kind);
    };
  }
}
