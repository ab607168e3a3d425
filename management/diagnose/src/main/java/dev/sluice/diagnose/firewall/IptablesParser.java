package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.Chain.Table;
import dev.sluice.diagnose.firewall.Rule.Change;
import dev.sluice.diagnose.firewall.Rule.Effect;
import dev.sluice.diagnose.firewall.Rule.Notrack;
import dev.sluice.diagnose.firewall.Rule.SetMark;
import dev.sluice.diagnose.firewall.Rule.Step;
import dev.sluice.diagnose.firewall.Rule.Test;
import dev.sluice.diagnose.firewall.Rule.Verdict;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Turns the output of iptables-save(8) into tables. An instance reads one listing, and is not
 * thread-safe.
 */
final class IptablesParser {
  private static final Pattern WORD = Pattern.compile("\"(?:\\\\.|[^\"\\\\])*+\"|\\S+");
  private static final Map<String, Integer> PRIORITIES =
      Map.of("raw", -300, "mangle", -150, "security", 50);

  /** The modules whose options say everything. Any other module may fail by itself. */
  private static final String PLAIN_MODULES =
      "tcp|udp|sctp|multiport|iprange|conntrack|state|addrtype|pkttype|mark|comment|set|rpfilter";

  private static final String WITHOUT_EFFECT = "LOG|NFLOG|TRACE|AUDIT|IDLETIMER|RATEEST";

  private final String tool;
  private final boolean ipv6;
  private final Firewall.Tools tools;
  private final SetCache sets;

  /** The remaining words and the steps of the rule that is being read. */
  private Deque<String> words = new ArrayDeque<>();

  private List<Step> steps = new ArrayList<>();

  /**
   * Prepares a parser.
   *
   * @param tool the command that changes these rules, such as {@code ip6tables-legacy}
   */
  IptablesParser(String tool, Firewall.Tools tools, SetCache sets) {
    this.tool = tool;
    this.ipv6 = tool.startsWith("ip6");
    this.tools = tools;
    this.sets = sets;
  }

  List<Table> parse(String saved) {
    var tables = new ArrayList<Table>();
    for (String line : saved.split("\n", -1)) {
      words = new ArrayDeque<>(WORD.matcher(line).results().map(MatchResult::group).toList());
      String first = next();
      if (first.startsWith("*")) {
        tables.add(new Table(tool, ipv6 ? "ip6" : "ip", first.substring(1)));
      } else if (first.startsWith(":") && !tables.isEmpty()) {
        addChain(tables.getLast(), first.substring(1), next());
      } else if (first.equals("-A") && !tables.isEmpty()) {
        Chain chain = Objects.requireNonNull(tables.getLast().chains.get(next()));
        steps = new ArrayList<>();
        rule(chain.table());
        chain.rules().add(new Rule(chain.location(), () -> line, steps));
      }
    }
    return tables;
  }

  private static void addChain(Table table, String name, String policy) {
    table.chains.put(
        name,
        new Chain(
            table,
            name,
            policy.equals("-") ? "" : name.toLowerCase(Locale.ROOT),
            PRIORITIES.getOrDefault(table.name, 0),
            table.name.equals("nat"),
            policy.equals("DROP"),
            new ArrayList<>()));
  }

  private String next() {
    return words.isEmpty() ? "" : words.removeFirst();
  }

  private void rule(Table table) {
    String module = "";
    while (!words.isEmpty()) {
      String option = next();
      boolean not = option.equals("!");
      option = not ? next() : option;
      if (option.equals("-m")) {
        module = next();
        module(module);
      } else if (option.equals("-j") || option.equals("-g")) {
        String name = next();
        Verdict.Kind call = option.equals("-j") ? Verdict.Kind.JUMP : Verdict.Kind.GOTO;
        steps.add(table.chains.containsKey(name) ? new Verdict(call, name) : target(name));
        return;
      } else if (!option.equals("--comment") || next().isEmpty()) {
        steps.add(test(module + option, not));
      }
    }
  }

  private void module(String name) {
    if (name.equals("rpfilter")) {
      boolean not = false;
      while (!words.isEmpty() && words.getFirst().startsWith("--")) {
        not |= next().equals("--invert");
      }
      steps.add(Test.of(Field.REVERSE_PATH, Ranges.of(1), not));
    } else if (name.equals("rt")) {
      steps.add(Test.NEVER); // Ordinary packets have no routing header.
    } else if (!name.matches(PLAIN_MODULES)) {
      steps.add(Test.PERHAPS);
    }
  }

  /** Reads an option, which is named together with its module. Unknown words are tests, too. */
  private Test test(String option, boolean not) {
    return switch (option) {
      case "-i" -> Test.of(Field.IN_DEVICE, devices(next()), not);
      case "-o" -> Test.of(Field.OUT_DEVICE, devices(next()), not);
      case "-p" -> anyOf(Field.PROTOCOL, not);
      case "-f" -> Test.masked(Field.FRAGMENT, 0x1fff, Ranges.of(0), !not);
      case "-s", "iprange--src-range" -> anyOf(Field.SOURCE, not);
      case "-d", "iprange--dst-range" -> anyOf(Field.DESTINATION, not);
      case "tcp--sport", "udp--sport", "sctp--sport", "multiport--sports" ->
          anyOf(Field.SOURCE_PORT, not);
      case "tcp--dport", "udp--dport", "sctp--dport", "multiport--dports" ->
          anyOf(Field.DESTINATION_PORT, not);
      case "conntrack--ctstate", "state--state" -> anyOf(Field.STATE, not);
      case "addrtype--src-type" -> addressType(Field.SOURCE_TYPE, not);
      case "addrtype--dst-type" -> addressType(Field.DESTINATION_TYPE, not);
      case "pkttype--pkt-type" -> anyOf(Field.PACKET_TYPE, not);
      case "ipvs--vaddr" -> anyOf(Field.SERVICE_ADDRESS, not);
      case "ipvs--vport" -> anyOf(Field.SERVICE_PORT, not);
      case "tcp--tcp-flags" -> Test.masked(Field.TCP_FLAGS, flags(), Ranges.of(flags()), not);
      case "mark--mark" -> {
        long[] mark = markAndMask(next());
        yield Test.masked(Field.MARK, mark[1], Ranges.of(mark[0]), not);
      }
      case "set--match-set" -> ipset(next(), next(), not);
      default -> Test.PERHAPS;
    };
  }

  private static @Nullable Ranges devices(String name) {
    return name.contains("*") ? null : Field.IN_DEVICE.parse(name.replaceFirst("\\+$", "*"));
  }

  private Test anyOf(Field field, boolean not) {
    return Test.of(field, values(field, next()), not);
  }

  /** Parses a list such as {@code 80,8000:8010}. Returns null if a member is not understood. */
  private static @Nullable Ranges values(Field field, String list) {
    Ranges all = Ranges.NONE;
    for (String member : list.split(",", -1)) {
      boolean named = field.number(member) != null; // as the protocol ipv6-icmp
      String[] ends = member.split(member.matches("\\d+:\\d+") ? ":" : "-", named ? 1 : 2);
      Ranges first = field.parse(ends[0]);
      Ranges last = field.parse(ends[ends.length - 1]);
      if (first == null || last == null) {
        return null;
      }
      all = all.or(first.upTo(last));
    }
    return all;
  }

  /**
   * With IPv6 a local address is also unicast, a list has another meaning, and so has an option.
   */
  private Test addressType(Field field, boolean not) {
    String types = next();
    boolean plain =
        !(ipv6 && types.matches("UNICAST|.*,.*"))
            && words.stream().noneMatch(word -> word.startsWith("--limit-iface"));
    return Test.of(field, plain ? values(field, types) : null, not);
  }

  private long flags() {
    return Stream.of(next().split(",", -1))
        .mapToLong(flag -> Objects.requireNonNullElse(Field.TCP_FLAGS.number(flag), 0x3fL))
        .reduce(0, (a, b) -> a | b);
  }

  private static long[] markAndMask(String text) {
    String[] parts = text.split("/", 2);
    return new long[] {Long.decode(parts[0]), parts.length == 2 ? Long.decode(parts[1]) : -1};
  }

  /** Returns a test of an ipset. Only sets of plain addresses are understood. */
  private Test ipset(String name, String directions, boolean not) {
    List<Field> field = List.of(directions.startsWith("src") ? Field.SOURCE : Field.DESTINATION);
    Supplier<List<List<Match>>> rows = () -> sets.rows("ipset " + name, field, () -> read(name));
    // Further options of the match, such as a limit for an element's counter, may invert it.
    boolean plain = words.isEmpty() || !words.getFirst().matches("--.*|!");
    return plain ? new Test(field, -1, not, rows, true) : Test.PERHAPS;
  }

  private @Nullable List<List<Match>> read(String name) {
    String saved = Objects.requireNonNullElse(tools.run(List.of("ipset", "save", name)), "");
    if (!Pattern.compile("create \\S+ (hash:ip|hash:net|bitmap:ip) ").matcher(saved).lookingAt()
        || Pattern.compile(" (nomatch|netmask|bitmask)").matcher(saved).find()) {
      return null;
    }
    return saved
        .lines()
        .skip(1)
        .map(line -> List.of(Match.of(Ranges.parse(line.split(" ", -1)[2]))))
        .toList();
  }

  private Step target(String name) {
    return switch (name) {
      case "ACCEPT" -> Verdict.ACCEPT;
      case "DROP", "REJECT" -> Verdict.DROP;
      case "RETURN" -> new Verdict(Verdict.Kind.RETURN, "");
      case "NOTRACK" -> new Notrack();
      case "CT" -> next().equals("--notrack") ? new Notrack() : Change.UNKNOWN;
      case "MARK" -> {
        long[] mark = markAndMask(words.getLast());
        yield new SetMark(~mark[1] & 0xffffffffL, mark[0]);
      }
      case "CONNMARK" -> words.contains("--restore-mark") ? SetMark.UNKNOWN : Test.NEVER;
      case "SET" -> {
        words.forEach(word -> sets.markFilledByRules("ipset " + word));
        yield words.contains("--map-set") ? Change.UNKNOWN : Test.NEVER;
      }
      case "SNAT", "MASQUERADE" -> nat(Effect.SOURCE_NAT);
      case "DNAT", "REDIRECT" -> nat(Effect.DESTINATION_NAT);
      case "NETMAP" -> new Change(Effect.REWRITE, Ranges.ALL, Ranges.ALL);
      case "TCPMSS", "TCPOPTSTRIP", "TTL", "HL", "TOS", "DSCP", "ECN" -> Change.OTHER;
      default -> name.matches(WITHOUT_EFFECT) ? Test.NEVER : Change.UNKNOWN;
    };
  }

  /** Reads a target such as {@code --to-destination [2001:db8::1]:80} or {@code --to-ports 80}. */
  private Change nat(Effect effect) {
    String option = next();
    String to = option.equals("--to-ports") ? "[]:" + next() : next();
    int colon = ipv6 || to.startsWith("[") ? to.indexOf("]:") + 1 : Math.max(0, to.indexOf(':'));
    boolean keepsPort = !to.startsWith(":", colon) || (colon == 0 && ipv6);
    String address = (keepsPort ? to : to.substring(0, colon)).replaceAll("[\\[\\]]", "");
    Ranges port = keepsPort ? Ranges.NONE : values(Field.DESTINATION_PORT, to.substring(colon + 1));
    return new Change(
        effect,
        Objects.requireNonNullElse(values(Field.DESTINATION, address), Ranges.ALL),
        Objects.requireNonNullElse(port, Ranges.ALL));
  }
}
