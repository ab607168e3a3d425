package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * A netfilter rule that sets a firewall mark, translated into equivalent {@code match} lines for a
 * virtual server. The eBPF data plane runs before netfilter and never sees its marks, so a service
 * by firewall mark needs such lines. {@code sluice doctor} suggests them.
 *
 * @param matches lines that together are equivalent to the rule; empty if {@code match} lines
 *     cannot express it
 */
public record FirewallMarkRule(FirewallRule rule, long mark, List<String> matches) {
  /** The maximum number of lines to suggest; more would not help the operator. */
  private static final int MAX_LINES = 32;

  /** The words of a {@code match} line, in this order. */
  private static final List<String> MATCH_KEYWORDS =
      List.of("device", "source", "destination", "protocol", "source_port", "port");

  private static final Pattern PROTOCOL = Pattern.compile("\\w+");
  private static final Pattern NETWORK = Pattern.compile("[0-9a-fA-F.:]+(/\\d{1,3})?");
  private static final Pattern PORTS = Pattern.compile("\\d{1,5}([-:]\\d{1,5})?");
  private static final Pattern DEVICE = Pattern.compile("[^\\s*+!@]{1,15}");
  private static final Pattern WHOLE_MASK = Pattern.compile("/0x[fF]{8}$");

  public FirewallMarkRule {
    matches = List.copyOf(matches);
  }

  /** Translates a firewall rule. The result is empty if the rule sets no mark. */
  public static Optional<FirewallMarkRule> of(FirewallRule rule) {
    var parser = new Parser();
    boolean iptables = rule.text().startsWith("-A ");
    boolean understood = iptables ? parser.iptables(rule.text()) : parser.nft(rule.text());
    if (parser.mark.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new FirewallMarkRule(
            rule, parser.mark.getAsLong(), understood ? parser.matches() : List.of()));
  }

  /**
   * Returns the destinations that the rule marks, for one IP version. A rule that cannot be
   * translated may mark any destination.
   */
  List<MarkRule> toMarkRules(boolean ipv6) {
    var all = new ArrayList<MarkRule>();
    for (String line : matches.isEmpty() ? List.of("match") : matches) {
      List<String> words = List.of(line.split(" ", -1));
      Function<String, String> value =
          keyword -> words.contains(keyword) ? words.get(words.indexOf(keyword) + 1) : "";
      String[] network = value.apply("destination").split("/", 2);
      String[] ports = value.apply("port").split("-", 2);
      String protocol = value.apply("protocol").toUpperCase(Locale.ROOT);
      if (network[0].isEmpty() || network[0].contains(":") == ipv6) {
        int bits = network.length == 2 ? Integer.parseInt(network[1]) : ipv6 ? 128 : 32;
        all.add(
            new MarkRule(
                mark,
                ipv6 ? 6 : 4,
                "",
                null,
                network[0].isEmpty() ? null : new Prefix(InetAddress.ofLiteral(network[0]), bits),
                protocol.isEmpty() ? null : Protocol.valueOf(protocol),
                Ports.ALL,
                ports[0].isEmpty()
                    ? Ports.ALL
                    : new Ports(
                        Integer.parseInt(ports[0]), Integer.parseInt(ports[ports.length - 1]))));
      }
    }
    return all;
  }

  /**
   * Collects the mark and the conditions of one rule. A rule with an unknown token cannot be
   * translated.
   */
  private static final class Parser {
    OptionalLong mark = OptionalLong.empty();

    /** The values of each condition, by its keyword in a {@code match} line. */
    private final Map<String, List<String>> conditions = new HashMap<>();

    /**
     * Parses a whole nft rule, and returns whether every token was understood. Parsing continues
     * after an unknown token, because the mark comes last.
     */
    boolean nft(String text) {
      var tokens = new FirewallRuleTokenizer(text);
      boolean known = true;
      while (tokens.hasNext()) {
        known &= nftToken(tokens);
      }
      return known;
    }

    private boolean nftToken(FirewallRuleTokenizer tokens) {
      if (tokens.take("meta", "mark", "set") || tokens.take("mark", "set")) {
        return mark(tokens.next()) && !tokens.hasNext();
      }
      String token = tokens.next();
      return switch (token) {
        case "counter" -> {
          if (tokens.take("packets")) {
            tokens.skip(3); // the packet count, "bytes", the byte count
          }
          yield true;
        }
        case "comment" -> tokens.skip(1);
        case "iifname", "iif" -> addCondition("device", tokens.nextValues(DEVICE));
        case "ip", "ip6" -> address(tokens);
        case "meta" -> tokens.take("l4proto") && protocols(tokens);
        case "tcp", "udp", "sctp" -> addCondition("protocol", List.of(token)) && port(tokens);
        case "th" -> port(tokens);
        default -> false;
      };
    }

    private boolean address(FirewallRuleTokenizer tokens) {
      return switch (tokens.next()) {
        case "saddr" -> addCondition("source", tokens.nextValues(NETWORK));
        case "daddr" -> addCondition("destination", tokens.nextValues(NETWORK));
        case "protocol", "nexthdr" -> protocols(tokens);
        default -> false;
      };
    }

    private boolean port(FirewallRuleTokenizer tokens) {
      return switch (tokens.next()) {
        case "sport" -> addCondition("source_port", tokens.nextValues(PORTS));
        case "dport" -> addCondition("port", tokens.nextValues(PORTS));
        default -> false;
      };
    }

    private boolean protocols(FirewallRuleTokenizer tokens) {
      List<String> texts = tokens.nextValues(PROTOCOL);
      List<String> named = new ArrayList<>();
      for (String text : texts) {
        for (Protocol p : Protocol.values()) {
          String name = p.name().toLowerCase(Locale.ROOT);
          if (text.equals(name) || text.equals(String.valueOf(p.number()))) {
            named.add(name);
          }
        }
      }
      return addCondition("protocol", named) && named.size() == texts.size();
    }

    /** Reads a rule that iptables-save writes: {@code -A CHAIN …}. */
    boolean iptables(String text) {
      var tokens = new FirewallRuleTokenizer(text);
      boolean known = true;
      while (tokens.hasNext()) {
        known &= iptablesToken(tokens);
      }
      return known;
    }

    private boolean iptablesToken(FirewallRuleTokenizer tokens) {
      return switch (tokens.next()) {
        // A module's conditions follow as separate options, so its name can be skipped.
        case "-A", "-m", "--comment" -> tokens.skip(1);
        case "-j" -> tokens.next().equals("MARK");
        case "--set-xmark", "--set-mark" ->
            mark(WHOLE_MASK.matcher(tokens.next()).replaceFirst(""));
        case "-i" -> addCondition("device", tokens.nextValues(DEVICE));
        case "-s" -> addCondition("source", tokens.nextValues(NETWORK));
        case "-d" -> addCondition("destination", tokens.nextValues(NETWORK));
        case "-p" -> protocols(tokens);
        case "--sport", "--sports" -> addCondition("source_port", tokens.nextValues(PORTS));
        case "--dport", "--dports" -> addCondition("port", tokens.nextValues(PORTS));
        default -> false;
      };
    }

    /** Adds a condition, and returns whether it has any values. */
    private boolean addCondition(String keyword, List<String> values) {
      conditions.put(keyword, values);
      return !values.isEmpty();
    }

    private boolean mark(String text) {
      try {
        mark = OptionalLong.of(Long.decode(text));
        return true;
      } catch (NumberFormatException e) {
        return false;
      }
    }

    /**
     * Returns one {@code match} line for each combination of values, because a line takes only one
     * value per keyword.
     */
    List<String> matches() {
      if (conditions.isEmpty()) {
        return List.of();
      }
      List<String> lines = List.of("match");
      for (String keyword : MATCH_KEYWORDS) {
        List<String> longer = new ArrayList<>();
        for (String value : conditions.getOrDefault(keyword, List.of())) {
          String written = keyword.endsWith("port") ? value.replace(':', '-') : value;
          lines.forEach(line -> longer.add(line + " " + keyword + " " + written));
        }
        lines = longer.isEmpty() ? lines : longer;
      }
      return lines.size() <= MAX_LINES ? lines : List.of();
    }
  }
}
