package dev.sluice.diagnose.firewall;

import dev.sluice.config.model.forwarding.Protocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Pattern;

/**
 * A rule that gives packets a firewall mark, and the {@code match} lines of a virtual server that
 * do the same where netfilter comes too late.
 *
 * @param matches lines that together are equivalent to the rule; empty: they cannot express it
 */
public record MarkingRule(FirewallRule rule, long mark, List<String> matches) {
  /** Limit of lines that are still a help. */
  private static final int MOST_LINES = 32;

  /** The words of a {@code match} line, in this order. */
  private static final List<String> WORDS =
      List.of("device", "source", "destination", "protocol", "source_port", "port");

  private static final Pattern PROTOCOL = Pattern.compile("\\w+");
  private static final Pattern NETWORK = Pattern.compile("[0-9a-fA-F.:]+(/\\d{1,3})?");
  private static final Pattern PORTS = Pattern.compile("\\d{1,5}([-:]\\d{1,5})?");
  private static final Pattern DEVICE = Pattern.compile("[^\\s*+!@]{1,15}");
  private static final Pattern WHOLE_MASK = Pattern.compile("/0x[fF]{8}$");

  public MarkingRule {
    matches = List.copyOf(matches);
  }

  /** Reads a rule; empty: it marks nothing. */
  public static Optional<MarkingRule> of(FirewallRule rule) {
    var reading = new Reading();
    boolean iptables = rule.text().startsWith("-A ");
    boolean understood = iptables ? reading.iptables(rule.text()) : reading.nft(rule.text());
    if (reading.mark.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new MarkingRule(
            rule, reading.mark.getAsLong(), understood ? reading.matches() : List.of()));
  }

  /** The conditions of a rule. With any unknown word it cannot be expressed. */
  private static final class Reading {
    OptionalLong mark = OptionalLong.empty();

    /** The conditions by the words of {@code match}. */
    private final Map<String, List<String>> said = new HashMap<>();

    /** Reads a rule of nft to the end, where the mark is. */
    boolean nft(String text) {
      var words = new RuleTokens(text);
      boolean known = true;
      while (words.more()) {
        known &= nftWord(words);
      }
      return known;
    }

    private boolean nftWord(RuleTokens words) {
      if (words.take("meta", "mark", "set") || words.take("mark", "set")) {
        return mark(words.next()) && !words.more();
      }
      String word = words.next();
      return switch (word) {
        case "counter" -> {
          if (words.take("packets")) {
            words.skip(3); // so many, bytes, so many
          }
          yield true;
        }
        case "comment" -> words.skip(1);
        case "iifname", "iif" -> say("device", words.several(DEVICE));
        case "ip", "ip6" -> address(words);
        case "meta" -> words.take("l4proto") && protocols(words);
        case "tcp", "udp", "sctp" -> say("protocol", List.of(word)) && port(words);
        case "th" -> port(words);
        default -> false;
      };
    }

    private boolean address(RuleTokens words) {
      return switch (words.next()) {
        case "saddr" -> say("source", words.several(NETWORK));
        case "daddr" -> say("destination", words.several(NETWORK));
        case "protocol", "nexthdr" -> protocols(words);
        default -> false;
      };
    }

    private boolean port(RuleTokens words) {
      return switch (words.next()) {
        case "sport" -> say("source_port", words.several(PORTS));
        case "dport" -> say("port", words.several(PORTS));
        default -> false;
      };
    }

    private boolean protocols(RuleTokens words) {
      List<String> texts = words.several(PROTOCOL);
      List<String> named = new ArrayList<>();
      for (String text : texts) {
        for (Protocol p : Protocol.values()) {
          String name = p.name().toLowerCase(Locale.ROOT);
          if (text.equals(name) || text.equals(String.valueOf(p.number()))) {
            named.add(name);
          }
        }
      }
      return say("protocol", named) && named.size() == texts.size();
    }

    /** Reads a rule that iptables-save writes: {@code -A CHAIN …}. */
    boolean iptables(String text) {
      var words = new RuleTokens(text);
      boolean known = true;
      while (words.more()) {
        known &= iptablesWord(words);
      }
      return known;
    }

    private boolean iptablesWord(RuleTokens words) {
      return switch (words.next()) {
        // The conditions of a module have words of their own.
        case "-A", "-m", "--comment" -> words.skip(1);
        case "-j" -> words.next().equals("MARK");
        case "--set-xmark", "--set-mark" -> mark(WHOLE_MASK.matcher(words.next()).replaceFirst(""));
        case "-i" -> say("device", words.several(DEVICE));
        case "-s" -> say("source", words.several(NETWORK));
        case "-d" -> say("destination", words.several(NETWORK));
        case "-p" -> protocols(words);
        case "--sport", "--sports" -> say("source_port", words.several(PORTS));
        case "--dport", "--dports" -> say("port", words.several(PORTS));
        default -> false;
      };
    }

    /** Adds a condition; false: it has no values. */
    private boolean say(String word, List<String> values) {
      said.put(word, values);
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

    /** A line for each combination, because a line has one value of each kind. */
    List<String> matches() {
      if (said.isEmpty()) {
        return List.of();
      }
      List<String> lines = List.of("match");
      for (String word : WORDS) {
        List<String> longer = new ArrayList<>();
        for (String value : said.getOrDefault(word, List.of())) {
          String written = word.endsWith("port") ? value.replace(':', '-') : value;
          lines.forEach(line -> longer.add(line + " " + word + " " + written));
        }
        lines = longer.isEmpty() ? lines : longer;
      }
      return lines.size() <= MOST_LINES ? lines : List.of();
    }
  }
}
