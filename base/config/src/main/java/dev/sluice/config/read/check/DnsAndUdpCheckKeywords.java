package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ParsedValues;
import dev.sluice.config.table.Setting;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Declares the keywords of DNS_CHECK and UDP_CHECK, and builds the models of these two health
 * checks.
 */
final class DnsAndUdpCheckKeywords {
  private static final List<String> RECORD_TYPES =
      List.of("A", "NS", "CNAME", "SOA", "MX", "TXT", "AAAA", "RRSIG", "DNSKEY");

  static final KeywordTable<ParsedValues> DNS = KeywordTable.part();
  static final KeywordTable<ParsedValues> UDP = KeywordTable.part();

  private static final Setting<String> DNS_TYPE =
      DNS.value("type", ValueTypes.oneOfAnyCase(ValueTypes.identityMap(RECORD_TYPES)))
          .byDefault("SOA")
          .allowUntrusted()
          .meaning("Record type to ask for.");

  private static final Setting<String> DNS_NAME =
      DNS.value("name", ValueTypes.text("NAME"), DnsAndUdpCheckKeywords::validateDomainName)
          .byDefault(".")
          .allowUntrusted()
          .meaning("Name to ask for; . is the root.");

  private static final Setting<Checker.Bytes> PAYLOAD =
      UDP.value("payload", new HexBytesType(false))
          .defaultText("32 bytes of text")
          .absentIsError()
          .allowUntrusted()
          .secret(Secrecy.VALUE)
          .meaning("Payload to send, in hexadecimal.");

  private static final Setting<Checker.Bytes> REQUIRE_REPLY =
      UDP.value("require_reply", ValueTypes.optional(new HexBytesType(true), new Checker.Bytes("")))
          .allowUntrusted()
          .meaning("Require a reply that starts with these bytes; X matches any digit.");

  private static final Setting<Integer> MIN_REPLY_LENGTH =
      UDP.value("min_reply_length", ValueTypes.integer(0, 65535))
          .byDefault(0)
          .allowUntrusted()
          .meaning("Minimum length of the reply in bytes, if require_reply has a pattern.");

  private static final Setting<Integer> MAX_REPLY_LENGTH =
      UDP.value("max_reply_length", ValueTypes.integer(0, 65535))
          .byDefault(255)
          .allowUntrusted()
          .meaning("Maximum length of the reply in bytes, if require_reply has a pattern.");

  static final Setting<Boolean> ADVISORY =
      UDP.value("advisory", ValueTypes.optionalBool())
          .byDefault(false)
          .since("sluice")
          .allowUntrusted()
          .meaning(
              "A failure takes a server down only if the server has passed this check before, and never takes down the last server that is up. Without payload, the datagram is empty.");

  private DnsAndUdpCheckKeywords() {}

  static Checker dns(ParsedValues c, Checker.Connection connection, Checker.Pace pace) {
    return new Checker.Dns(connection, c.get(DNS_TYPE), c.get(DNS_NAME), pace);
  }

  /**
   * Builds a UDP_CHECK.
   *
   * @param direct whether packets are forwarded without NAT, so that the server may listen only on
   *     the VIP
   */
  static Checker udp(
      ParsedValues c, Checker.Connection connection, Checker.Pace pace, boolean direct) {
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

  private static @Nullable String validateDomainName(
      ParsedValues c, String name, LineArguments args) {
    if (name.length() > 253 || name.contains("..") || (name.startsWith(".") && name.length() > 1)) {
      args.invalid(
          args.tokens().get(1),
          "not-a-name",
          "'" + name + "' is not a domain name",
          "an empty label, or longer than 253");
      return null;
    }
    return name;
  }

  /**
   * Parses bytes that are written as hexadecimal digits, with optional spaces between bytes.
   *
   * @param wildcards whether X is allowed in place of a digit, to match any digit
   */
  private record HexBytesType(boolean wildcards) implements ValueType<Checker.Bytes> {
    @Override
    public String syntax() {
      return "HEX";
    }

    @Override
    public Checker.@Nullable Bytes read(LineArguments args) {
      if (!args.hasNext()) {
        args.missing("hexadecimal digits");
        return null;
      }
      StringBuilder digits = new StringBuilder();
      ConfigToken first = args.peek();
      for (ConfigToken word : args.takeRemaining()) {
        for (String part : word.text().strip().split("[ \\t]+", -1)) {
          // An unpaired digit at the end of a group is a whole byte, so "f" means 0x0f.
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
    public List<String> validExamples() {
      return wildcards ? List.of("00ff", "0XX1") : List.of("00ff", "00 f f");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("zz");
    }
  }
}
