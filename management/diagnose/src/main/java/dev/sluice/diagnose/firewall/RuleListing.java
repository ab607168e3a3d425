package dev.sluice.diagnose.firewall;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The output of one tool that lists firewall rules, with its chains and sets. It is not
 * thread-safe.
 *
 * <p>An empty set counts as unreadable, because a program may fill it at any time.
 */
final class RuleListing {
  private static final Pattern HEAD = Pattern.compile("(table|set|map) (.+?) \\{.*");

  private final String tool;
  private final List<String> lines;
  private final Function<String, @Nullable List<String>> ipsetReader;
  private final Map<String, NetfilterChain> chains = new LinkedHashMap<>();
  private final Map<String, List<String>> sets = new HashMap<>();
  private final Map<String, Optional<Ipset>> ipsets = new HashMap<>();
  private final IdentityHashMap<List<String>, Match> sources4 = new IdentityHashMap<>();
  private final IdentityHashMap<List<String>, Match> sources6 = new IdentityHashMap<>();

  /**
   * A set of ipset(8).
   *
   * @param parts the types of an element's parts, such as {@code ip} and {@code port}
   * @param elements the elements, whose parts are separated by " . " as in nftables
   */
  record Ipset(List<String> parts, List<String> elements) {}

  /**
   * Parses a listing.
   *
   * @param tool the command that changes these rules, such as {@code ip6tables-legacy}; empty for
   *     nftables
   * @param ipsetReader returns the output of {@code ipset save NAME}, or null if that fails
   */
  RuleListing(
      String tool, List<String> lines, Function<String, @Nullable List<String>> ipsetReader) {
    this.tool = tool;
    this.lines = lines;
    this.ipsetReader = ipsetReader;
    NetfilterChain.parse(lines).forEach(c -> chains.put(c.table() + " " + c.name(), c));
    parseSets();
  }

  private void parseSets() {
    String table = "";
    String set = "";
    StringBuilder elements = null;
    for (String raw : lines) {
      String line = raw.strip();
      Matcher head = HEAD.matcher(line);
      if (line.startsWith("elements = {")) {
        elements = new StringBuilder();
      } else if (head.matches()) {
        table = head.group(1).equals("table") ? head.group(2) : table;
        set = head.group(2);
      }
      if (elements != null) {
        elements.append(line).append(' ');
        if (line.endsWith("}")) {
          String list = elements.substring(elements.indexOf("{")).strip();
          sets.put(table + " " + set, FirewallRuleTokenizer.split(list));
          elements = null;
        }
      }
    }
  }

  String tool() {
    return tool;
  }

  List<String> lines() {
    return lines;
  }

  boolean isEmpty() {
    return chains.values().stream().allMatch(NetfilterChain::belongsToSluice);
  }

  /** Returns the chains to which a hook passes this packet. */
  List<NetfilterChain> baseChains(Packet packet) {
    return !tool.isEmpty() && tool.startsWith("ip6") != packet.ipv6()
        ? List.of()
        : chains.values().stream().filter(chain -> chain.sees(packet)).toList();
  }

  @Nullable NetfilterChain chain(String table, String name) {
    return chains.get(table + " " + name);
  }

  /** Names a chain for a message, such as {@code table inet filter, chain input}. */
  String location(NetfilterChain chain) {
    return (chain.iptables() ? tool + " " : "")
        + "table "
        + chain.table()
        + ", chain "
        + chain.name();
  }

  /** Returns the elements of a set or a map of nftables, or null if they are unknown. */
  @Nullable List<String> set(String table, String name) {
    return sets.get(table + " " + name);
  }

  /** Returns the elements of all sets and maps of nftables. */
  Stream<String> setElements() {
    return sets.values().stream().flatMap(List::stream);
  }

  /** Returns an ipset, or null if its elements are unknown. */
  @Nullable Ipset ipset(String name) {
    return ipsets.computeIfAbsent(name, _ -> parseIpset(ipsetReader.apply(name))).orElse(null);
  }

  private static Optional<Ipset> parseIpset(@Nullable List<String> saved) {
    List<String> parts = List.of();
    var elements = new ArrayList<String>();
    for (String line : saved == null ? List.<String>of() : saved) {
      String[] words = line.split(" ", -1);
      if (words.length < 3 || line.contains(" nomatch") || line.contains(" netmask ")) {
        return Optional.empty();
      } else if (words[0].equals("create")) {
        parts = List.of(words[2].substring(words[2].indexOf(':') + 1).split(",", -1));
      } else {
        elements.add(words[2].replace(",", " . "));
      }
    }
    return elements.isEmpty() ? Optional.empty() : Optional.of(new Ipset(parts, elements));
  }

  /** Caches the source addresses that a large set stands for, because parsing them is slow. */
  Match sources(List<String> values, boolean ipv6, Supplier<Match> parse) {
    return values.size() < 64
        ? parse.get()
        : (ipv6 ? sources6 : sources4).computeIfAbsent(values, _ -> parse.get());
  }
}
