package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.diagnose.firewall.Rule.SetMark;
import dev.sluice.diagnose.firewall.Rule.Test;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A netfilter rule that sets a firewall mark, translated into equivalent {@code match} lines for a
 * virtual server. The eBPF data plane runs before netfilter and never sees its marks, so a service
 * by firewall mark needs such lines. {@code sluice doctor} suggests them.
 *
 * @param cause the chain and the rule
 * @param matches lines that together are equivalent to the rule; empty if {@code match} lines
 *     cannot express it
 */
public record FirewallMarkRule(String cause, List<String> matches) {
  /** The maximum number of lines to suggest; more would not help the operator. */
  private static final int MAX_LINES = 32;

  /** The fields of a {@code match} line, in the order of its keywords. */
  static final List<Field> FIELDS =
      List.of(
          Field.IN_DEVICE,
          Field.SOURCE,
          Field.DESTINATION,
          Field.PROTOCOL,
          Field.SOURCE_PORT,
          Field.DESTINATION_PORT);

  private static final List<String> KEYWORDS =
      List.of("device", "source", "destination", "protocol", "source_port", "port");

  /** Returns the rules that may give packets the mark of a service. */
  public static List<FirewallMarkRule> of(Firewall firewall, VirtualServer.Key service) {
    return firewall.marking(service).stream()
        .map(rule -> new FirewallMarkRule(rule.cause(), lines(rule, service.ipv6())))
        .toList();
  }

  /** Returns one line for each combination of values, because a keyword takes only one value. */
  private static List<String> lines(Rule rule, boolean ipv6) {
    boolean expressible =
        rule.all(SetMark.class).allMatch(set -> set.keep() == 0 && set.flip() != null)
            && rule.all(Test.class)
                .allMatch(test -> {
                  Field field = test.fields().getFirst();
                  return test.isPlain()
                      && (field == Field.FAMILY || FIELDS.contains(field))
                      && !test.rows().get().getFirst().getFirst().equals(Match.PERHAPS);
                });
    List<String> lines = List.of("match");
    for (Field field : FIELDS) {
      Ranges values = rule.selects(field);
      if (!values.equals(Ranges.ALL)) {
        String keyword = " " + KEYWORDS.get(FIELDS.indexOf(field)) + " ";
        List<String> shorter = lines;
        lines =
            words(field, values, ipv6).stream()
                .flatMap(word -> shorter.stream().map(line -> line + keyword + word))
                .limit(MAX_LINES + 1)
                .toList();
      }
    }
    return expressible && lines.size() <= MAX_LINES && !lines.contains("match") ? lines : List.of();
  }

  /** Returns the words for a field's values, or none if a {@code match} line cannot name them. */
  private static List<String> words(Field field, Ranges values, boolean ipv6) {
    if (field == Field.SOURCE || field == Field.DESTINATION) {
      return values.prefixes(ipv6, MAX_LINES + 1);
    }
    var words = new ArrayList<String>();
    for (int i = 0; i < values.bounds().size(); i += 2) {
      BigInteger first = values.bounds().get(i);
      BigInteger last = values.bounds().get(i + 1).subtract(BigInteger.ONE);
      if (field == Field.IN_DEVICE) {
        words.add(first.equals(last) ? Field.device(first) : "");
      } else if (field == Field.PROTOCOL) {
        words.add(
            Stream.of(Protocol.values())
                .filter(protocol -> first.equals(last) && protocol.number() == first.intValue())
                .map(protocol -> protocol.name().toLowerCase(Locale.ROOT))
                .collect(Collectors.joining()));
      } else {
        words.add(first.equals(last) ? first.toString() : first + "-" + last);
      }
    }
    return words.contains("") ? List.of() : words;
  }
}
