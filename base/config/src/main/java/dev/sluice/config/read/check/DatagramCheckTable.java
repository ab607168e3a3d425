package dev.sluice.config.read.check;

import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.Word;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The keywords of DNS_CHECK and UDP_CHECK. */
final class DatagramCheckTable {
  private DatagramCheckTable() {}

  static void dns(Block<CheckerBuilder> table) {
    Map<String, String> types = new LinkedHashMap<>();
    for (String type : List.of("A", "NS", "CNAME", "SOA", "MX", "TXT", "AAAA", "RRSIG", "DNSKEY")) {
      types.put(type, type);
    }
    table
        .row("type", Types.oneOfAnyCase(types), (b, v) -> b.details().dnsType = v)
        .standard("SOA")
        .fromOutside()
        .meaning("Record type to ask for.");
    table
        .rowAt(
            "name",
            Types.text("NAME"),
            (b, v, a) -> {
              if (v.length() > 253 || v.contains("..") || (v.startsWith(".") && v.length() > 1)) {
                a.invalid(
                    a.words().get(1),
                    "not-a-name",
                    "'" + v + "' is not a domain name",
                    "an empty label, or longer than 253");
              } else {
                b.details().dnsName = v;
              }
            })
        .standard(".")
        .fromOutside()
        .meaning("Name to ask for; . is the root.");
  }

  static void udp(Block<CheckerBuilder> table) {
    table
        .row("payload", new Hex(false), (b, v) -> b.details().payload = v)
        .absentIsError()
        .standard("a text")
        .fromOutside()
        .secret(Secrecy.VALUE)
        .meaning("Payload to send, in hexadecimal.");
    table
        .row(
            "require_reply",
            Types.optional(new Hex(true), new Checker.Bytes("")),
            (b, v) -> {
              b.details().requireReply = true;
              b.details().reply = v.pattern().isEmpty() ? null : v;
            })
        .fromOutside()
        .meaning("Require a reply that starts with these bytes; X matches any digit.");
    table
        .row(
            "min_reply_length",
            Types.longInteger(0, 65535),
            (b, v) -> b.details().minReplyLength = v.intValue())
        .standard("0")
        .fromOutside()
        .meaning("Minimum length of the reply in bytes, if require_reply has a pattern.");
    table
        .row(
            "max_reply_length",
            Types.longInteger(0, 65535),
            (b, v) -> b.details().maxReplyLength = v.intValue())
        .standard("255")
        .fromOutside()
        .meaning("Maximum length of the reply in bytes, if require_reply has a pattern.");
    table
        .row("advisory", Types.optionalBool(), (b, v) -> b.advisory = v)
        .since("sluice")
        .standard("off")
        .fromOutside()
        .meaning(
            "Failures count only against a server that has passed before, and never against the"
                + " last one. Without payload, the datagram is empty.");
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
