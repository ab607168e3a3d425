package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Value;
import java.net.InetAddress;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The tunnel of a route, from iproute2's words behind {@code encap}: {@code ip id 7 dst 10.0.0.1}.
 */
record Encapsulation(List<String> words) {
  /** The nine columns that routes and their ways have for it, numbered from {@code first}. */
  static <R> void columns(Table<R> table, int first, Function<R, String> text) {
    Function<R, Encapsulation> of =
        row -> new Encapsulation(List.of(text.apply(row).strip().split("\\s+")));
    table
        .column(first, row -> of.apply(row).type())
        .column(first + 1, row -> of.apply(row).behind("mpls"))
        .column(first + 2, row -> of.apply(row).large("id"))
        .column(first + 3, row -> of.apply(row).address("dst"))
        .column(first + 4, row -> of.apply(row).address("src"))
        .column(first + 5, row -> of.apply(row).gauge("tos"))
        .column(first + 6, row -> of.apply(row).gauge("ttl"))
        .column(first + 7, row -> of.apply(row).gauge("flags"));
  }

  private @Nullable Value type() {
    return switch (words.getFirst()) {
      case "mpls" -> Values.number(1);
      case "ip" -> Values.number(2);
      case "ila" -> Values.number(3);
      case "ip6" -> Values.number(4);
      default -> null;
    };
  }

  private @Nullable String word(String name) {
    int at = words.indexOf(name);
    return at < 0 || at + 1 >= words.size() ? null : words.get(at + 1);
  }

  private @Nullable Value behind(String name) {
    return Values.text(word(name));
  }

  private @Nullable Long number(String name) {
    String word = word(name);
    try {
      return word == null ? null : Long.decode(word);
    } catch (NumberFormatException _) {
      return null;
    }
  }

  private @Nullable Value large(String name) {
    Long number = number(name);
    return number == null ? null : new Value.Counter64(number);
  }

  private @Nullable Value gauge(String name) {
    Long number = number(name);
    return number == null ? null : Values.gauge(number);
  }

  private @Nullable Value address(String name) {
    String word = word(name);
    try {
      return word == null ? null : Values.address(InetAddress.ofLiteral(word));
    } catch (IllegalArgumentException _) {
      return null;
    }
  }
}
