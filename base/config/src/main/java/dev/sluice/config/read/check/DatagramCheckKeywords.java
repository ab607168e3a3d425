package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Word;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The keywords of DNS_CHECK and UDP_CHECK. */
final class DatagramCheckKeywords {
  private static final List<String> RECORD_TYPES =
      List.of("A", "NS", "CNAME", "SOA", "MX", "TXT", "AAAA", "RRSIG", "DNSKEY");

  static final Block<Values> DNS = Block.part();
  static final Block<Values> UDP = Block.part();

  private static final Setting<String> DNS_TYPE =
      DNS.value("type", Types.oneOfAnyCase(Types.themselves(RECORD_TYPES)))
          .byDefault("SOA")
          .fromOutside()
          .meaning("Record type to ask for.");

  private static final Setting<String> DNS_NAME =
      DNS.value("name", Types.text("NAME"), DatagramCheckKeywords::domainName)
          .byDefault(".")
          .fromOutside()
          .meaning("Name to ask for; . is the root.");

  private static final Setting<Checker.Bytes> PAYLOAD =
      UDP.value("payload", new Hex(false))
          .standard("a text")
          .absentIsError()
          .fromOutside()
          .secret(Secrecy.VALUE)
          .meaning("Payload to send, in hexadecimal.");

  private static final Setting<Checker.Bytes> REQUIRE_REPLY =
      UDP.value("require_reply", Types.optional(new Hex(true), new Checker.Bytes("")))
          .fromOutside()
          .meaning("Require a reply that starts with these bytes; X matches any digit.");

  private static final Setting<Integer> MIN_REPLY_LENGTH =
      UDP.value("min_reply_length", Types.integer(0, 65535))
          .byDefault(0)
          .fromOutside()
          .meaning("Minimum length of the reply in bytes, if require_reply has a pattern.");

  private static final Setting<Integer> MAX_REPLY_LENGTH =
      UDP.value("max_reply_length", Types.integer(0, 65535))
          .byDefault(255)
          .fromOutside()
          .meaning("Maximum length of the reply in bytes, if require_reply has a pattern.");

  static final Setting<Boolean> ADVISORY =
      UDP.value("advisory", Types.optionalBool())
          .byDefault(false)
          .since("sluice")
          .fromOutside()
          .meaning(
              "A failure takes a server down only if the server has passed this check before, and never takes down the last server that is up. Without payload, the datagram is empty.");

  private DatagramCheckKeywords() {}

  static Checker dns(Values c, Checker.Connection connection, Checker.Pace pace) {
    return new Checker.Dns(connection, c.get(DNS_TYPE), c.get(DNS_NAME), pace);
  }

  /**
   * A UDP_CHECK.
   *
   * @param direct the server may listen on the virtual address alone
   */
  static Checker udp(Values c, Checker.Connection connection, Checker.Pace pace, boolean direct) {
    Checker.Bytes reply = c.find(REQUIRE_REPLY);
    Checker.Advisory advisory = direct ? Checker.Advisory.DIRECT : Checker.Advisory.ON;
    return new Checker.Udp(
        connection,
        c.find(PAYLOAD),
        reply != null,
        reply == null || reply.pattern().isEmpty() ? null : reply,
        c.get(MIN_REPLY_LENGTH),
        c.get(MAX_REPLY_LENGTH),
        c.get(ADVISORY) ? advisory : Checker.Advisory.OFF,
        pace);
  }

  private static @Nullable String domainName(Values c, String name, Args args) {
    if (name.length() > 253 || name.contains("..") || (name.startsWith(".") && name.length() > 1)) {
      args.invalid(
          args.words().get(1),
          "not-a-name",
          "'" + name + "' is not a domain name",
          "an empty label, or longer than 253");
      return null;
    }
    return name;
  }

  /** Hexadecimal digits, blanks between bytes allowed. */
  private record Hex(boolean wildcards) implements ValueType<Checker.Bytes> {
    @Override
    public String syntax() {
      return "HEX";
    }

    @Override
    public Checker.@Nullable Bytes read(Args args) {
      if (!args.hasNext()) {
        args.missing("hexadecimal digits");
        return null;
      }
      StringBuilder digits = new StringBuilder();
      Word first = args.peek();
      for (Word word : args.rest()) {
        for (String part : word.text().strip().split("[ \\t]+", -1)) {
          // A digit left over at the end of a word is a byte of its own.
          int pairs = part.length() & ~1;
          digits
              .append(part, 0, pairs)
              .append(pairs < part.length() ? "0" + part.substring(pairs) : "");
        }
      }
      String text = digits.toString();
      boolean good = text.matches(wildcards ? "([0-9a-fA-FxX]{2})+" : "([0-9a-fA-F]{2})+");
      if (!good && first != null) {
        args.invalid(
            first,
            "not-hex",
            (wildcards ? "'" + text + "'" : "the payload") + " is not a hexadecimal string",
            "two digits per byte");
      }
      return good ? new Checker.Bytes(text.replace('x', 'X')) : null;
    }

    @Override
    public List<String> accepted() {
      return wildcards ? List.of("00ff", "0XX1") : List.of("00ff", "00 f f");
    }

    @Override
    public List<String> refused() {
      return List.of("zz");
    }
  }
}
