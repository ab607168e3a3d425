package dev.sluice.diagnose.firewall;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates one firewall rule against a {@link Packet}: for which sources the rule matches, and
 * what its verdict is. The rule is a line of {@code nft list ruleset} or {@code iptables-save}.
 *
 * <p>A condition that this class does not understand, or that depends on an unknown property of the
 * packet, may match, which makes the verdict uncertain. An instance lives only for one call of
 * {@link #evaluate}.
 */
final class RuleEvaluator {
  private static final Set<String> OTHER_PROTOCOLS =
      Set.of("udplite", "dccp", "icmp", "icmpv6", "igmp", "ah", "esp", "comp", "arp");

  /** The nft keywords that are not conditions and that take one argument. */
  private static final Set<String> IGNORED_KEYWORDS =
      Set.of("comment", "prefix", "level", "group", "snaplen", "flags");

  private static final Pattern TCP_FLAGS_PART =
      Pattern.compile("(?:[&|/(),!=]|0x\\p{XDigit}+|fin|syn|rst|psh|ack|urg|ecn|cwr)+");

  private final Packet packet;
  private final RuleListing listing;
  private final String table;
  private final FirewallRuleTokenizer tokens;
  private Match match = Match.YES;
  private boolean targeted;

  /** What a rule or a chain does with a packet. */
  enum Outcome {
    ACCEPTED,
    DROPPED,
    /** NAT changes the packet's source or destination. */
    TRANSLATED,
    /** The packet returns to the calling chain, which continues. */
    RETURNED
  }

  /**
   * A rule's verdict on packets from some sources.
   *
   * @param outcome what happens to the packet, or null if it goes to another chain
   * @param chain the target of a jump or goto, or empty
   * @param leavesChain whether the remaining rules of this chain are skipped; false for a jump,
   *     which may return
   * @param targeted whether the rule names the packet's destination address or port
   */
  record Verdict(
      @Nullable Outcome outcome,
      String chain,
      boolean leavesChain,
      Match match,
      boolean targeted) {}

  /** A field of the packet, with the test of a value from a rule against it. */
  private record Field(Role role, Function<String, Match> test) {
    static final Field UNKNOWN = of(_ -> Match.PERHAPS);

    static Field of(Function<String, Match> test) {
      return new Field(Role.OTHER, test);
    }
  }

  private enum Role {
    SOURCE,
    DESTINATION,
    OTHER
  }

  private RuleEvaluator(String text, RuleListing listing, String table, Packet packet) {
    this.packet = packet;
    this.listing = listing;
    this.table = table;
    this.tokens = new FirewallRuleTokenizer(text);
  }

  /**
   * Returns the possible verdicts of a rule, of which the first certain one applies. The list is
   * empty if the rule does not match the packet.
   */
  static List<Verdict> evaluate(
      String text, NetfilterChain chain, RuleListing listing, Packet packet) {
    var rule = new RuleEvaluator(text, listing, chain.table(), packet);
    return chain.iptables() ? rule.evaluateIptables() : rule.evaluateNft();
  }

  private Field source() {
    return new Field(Role.SOURCE, packet::hasSource);
  }

  private Field destination() {
    return new Field(Role.DESTINATION, packet::hasDestination);
  }

  private Field port() {
    return new Field(Role.DESTINATION, packet::hasPort);
  }

  private void require(Match condition, boolean not) {
    match = match.and(not ? condition.not() : condition);
  }

  /** Requires the fields to equal one of the values, whose parts are separated by " . ". */
  private void require(List<Field> fields, @Nullable List<String> values, boolean not) {
    targeted |= !not && fields.stream().anyMatch(field -> field.role == Role.DESTINATION);
    if (values == null) {
      require(Match.PERHAPS, not);
    } else if (values.size() > 1 && fields.size() == 1 && fields.getFirst().role == Role.SOURCE) {
      require(listing.sources(values, packet.ipv6(), () -> matchAny(fields, values)), not);
    } else {
      require(matchAny(fields, values), not);
    }
  }

  private static Match matchAny(List<Field> fields, List<String> values) {
    return Match.any(values.stream().map(value -> matchAll(fields, value)).toList());
  }

  private static Match matchAll(List<Field> fields, String value) {
    String[] parts = fields.size() == 1 ? new String[] {value} : value.split(" \\. ", -1);
    Match all = parts.length == fields.size() ? Match.YES : Match.PERHAPS;
    for (int i = 0; i < Math.min(parts.length, fields.size()); i++) {
      // An element of a set may go on with its timeout or its counter.
      all = all.and(fields.get(i).test.apply(parts[i].split(" ", 2)[0]));
    }
    return all;
  }

  private List<Verdict> verdict(String word, String chain, Match when) {
    return switch (word) {
      case "accept" -> List.of(new Verdict(Outcome.ACCEPTED, "", true, when, targeted));
      case "drop", "reject" -> List.of(new Verdict(Outcome.DROPPED, "", true, when, targeted));
      case "masquerade", "snat", "dnat", "redirect", "tproxy", "netmap" ->
          List.of(new Verdict(Outcome.TRANSLATED, "", true, when, targeted));
      case "return" -> List.of(new Verdict(Outcome.RETURNED, "", true, when, targeted));
      case "jump" -> List.of(new Verdict(null, chain, false, when, targeted));
      case "goto" -> List.of(new Verdict(null, chain, true, when, targeted));
      case "continue" -> List.of();
      // A user-space program or the SYN proxy decides, so both outcomes are possible.
      default ->
          List.of(
              new Verdict(Outcome.ACCEPTED, "", true, when.and(Match.PERHAPS), targeted),
              new Verdict(Outcome.DROPPED, "", true, when.and(Match.PERHAPS), targeted));
    };
  }

  /** Returns the verdict of an iptables target, which may be a chain. */
  private List<Verdict> target(String name) {
    return switch (name) {
      case "ACCEPT", "DROP", "REJECT", "RETURN", "QUEUE", "NFQUEUE", "SYNPROXY", "TARPIT" ->
          verdict(name.toLowerCase(Locale.ROOT), "", match);
      case "MASQUERADE", "SNAT", "DNAT", "REDIRECT", "TPROXY", "NETMAP" ->
          verdict("snat", "", match);
      default -> verdict("jump", name, match);
    };
  }

  // --- nft ------------------------------------------------------------------------------------

  private List<Verdict> evaluateNft() {
    while (tokens.hasNext() && !match.isNever()) {
      String token = tokens.next();
      switch (token) {
        case "accept", "drop", "reject", "return", "queue", "synproxy" -> {
          return verdict(token, "", match);
        }
        case "masquerade", "snat", "dnat", "redirect", "tproxy" -> {
          return verdict(token, "", match);
        }
        case "jump", "goto" -> {
          return verdict(token, tokens.next(), match);
        }
        case "counter" -> {
          boolean _ =
              (tokens.take("packets") && tokens.skip(3)) || (tokens.take("name") && tokens.skip(1));
        }
        case "log", "notrack" -> {}
        default -> {
          if (token.equals("xt") && tokens.take("target")) {
            return target(tokens.next());
          } else if (IGNORED_KEYWORDS.contains(token)) {
            boolean _ = tokens.skip(1);
          } else if (token.equals("tcp") && tokens.take("flags")) {
            require(packet.hasProtocol("tcp").and(tcpFlags()), false);
          } else {
            List<Field> fields = fields(token);
            if (fields.isEmpty()) {
              require(Match.PERHAPS, false);
            } else if (tokens.take("vmap")) {
              return verdictMap(fields);
            } else {
              condition(fields);
            }
          }
        }
      }
    }
    return List.of();
  }

  /** Reads a field or a concatenation of fields. The list is empty if the token starts neither. */
  private List<Field> fields(String token) {
    Field first = field(token);
    if (first == null) {
      return List.of();
    }
    var all = new ArrayList<>(List.of(first));
    while (tokens.take(".")) {
      Field next = field(tokens.next());
      all.add(next == null ? Field.UNKNOWN : next);
    }
    return all;
  }

  private @Nullable Field field(String token) {
    return switch (token) {
      case "meta" -> meta(tokens.next());
      case "iifname", "iif", "oifname", "oif", "pkttype" -> meta(token);
      case "ip", "ip6" -> {
        require(packet.hasFamily(token), false);
        yield switch (tokens.next()) {
          case "protocol", "nexthdr" -> Field.of(packet::hasProtocol);
          case "saddr" -> source();
          case "daddr" -> destination();
          default -> Field.UNKNOWN;
        };
      }
      case "tcp", "udp", "sctp", "th" -> {
        require(
            token.equals("th") ? Match.of(packet.port() != 0) : packet.hasProtocol(token), false);
        yield switch (tokens.next()) {
          case "dport" -> port();
          case "sport" -> Field.of(packet::hasSourcePort);
          default -> Field.UNKNOWN;
        };
      }
      case "ct" ->
          switch (tokens.next()) {
            case "state" -> Field.of(packet::hasConntrackState);
            case "status" -> Field.of(packet::hasConntrackStatus);
            default -> Field.UNKNOWN;
          };
      case "fib" -> fib();
      case "rt" -> {
        // "rt type" tests a routing header of IPv6, which ordinary packets do not have.
        require(Match.of(!tokens.take("type")), false);
        yield null;
      }
      default -> {
        require(Match.of(!OTHER_PROTOCOLS.contains(token)), false);
        yield null;
      }
    };
  }

  private Field meta(String token) {
    return switch (token) {
      case "iifname", "iif" -> Field.of(packet::arrivesOn);
      case "oifname", "oif" -> Field.of(packet::leavesOn);
      case "l4proto" -> Field.of(packet::hasProtocol);
      case "nfproto", "protocol" -> Field.of(packet::hasFamily);
      case "pkttype" -> Field.of(packet::hasPacketType);
      case "mark" -> Field.of(packet::hasMark);
      default -> Field.UNKNOWN;
    };
  }

  private Field fib() {
    boolean ofSource = tokens.next().equals("saddr");
    while (tokens.take(".")) {
      boolean _ = tokens.skip(1);
    }
    if (tokens.next().equals("type")) {
      return ofSource ? Field.UNKNOWN : Field.of(packet::hasAddressType);
    }
    // A reverse path filter drops only forged sources, so the route is taken to exist.
    return Field.of(result -> Match.of(!result.equals("0") && !result.equals("missing")));
  }

  private void condition(List<Field> fields) {
    if (tokens.take("set")) {
      boolean _ = tokens.skip(1); // a statement, such as "meta mark set 7"
      return;
    }
    String mask = tokens.take("&") ? "/" + tokens.next() : "";
    boolean not = tokens.take("!=") || tokens.take("!");
    boolean _ = tokens.take("==");
    String value = tokens.next();
    if (!mask.isEmpty()) {
      require(fields, mask.startsWith("/0x") ? List.of(value + mask) : null, not);
    } else if (value.matches("[<>]=?")) {
      require(fields, comparison(value, tokens.next()), not);
    } else {
      require(fields, values(value), not);
    }
  }

  /** Converts a comparison such as {@code > 1024} to a range of ports, or returns null. */
  private static @Nullable List<String> comparison(String operator, String number) {
    if (!number.matches("\\d{1,5}")) {
      return null;
    }
    int limit = Integer.parseInt(number);
    int gap = operator.endsWith("=") ? 0 : 1;
    return List.of(operator.startsWith(">") ? (limit + gap) + "-65535" : "0-" + (limit - gap));
  }

  /**
   * Evaluates the forms {@code SET / MASK}, {@code & MASK == SET}, {@code == SET} and {@code ANY}.
   */
  private Match tcpFlags() {
    var text = new StringBuilder();
    while (TCP_FLAGS_PART.matcher(tokens.peek()).matches()) {
      text.append(tokens.next());
    }
    String test = text.toString();
    boolean not = test.contains("!");
    String[] parts = test.replaceFirst("^[&!=]+", "").split("/|[!=]=", 2);
    Match equal;
    if (parts[0].isEmpty()) {
      equal = Match.PERHAPS;
    } else if (parts.length == 2) {
      int mask = test.startsWith("&") ? 0 : 1;
      equal = Packet.hasTcpFlags(parts[mask], parts[1 - mask]);
    } else if (test.contains("=")) {
      equal = Packet.hasTcpFlags("all", parts[0]);
    } else {
      equal = Packet.hasTcpFlags(parts[0], "none").not();
    }
    return not ? equal.not() : equal;
  }

  /** Evaluates a verdict map, such as {@code { established : accept, invalid : drop }}. */
  private List<Verdict> verdictMap(List<Field> fields) {
    targeted |= fields.stream().anyMatch(field -> field.role == Role.DESTINATION);
    List<String> entries = values(tokens.next());
    var verdicts = new ArrayList<Verdict>();
    for (String entry : entries == null ? List.of("") : entries) {
      String[] sides = entry.split(" : ", 2);
      Match one = match.and(sides.length == 2 ? matchAll(fields, sides[0]) : Match.PERHAPS);
      if (!one.isNever()) {
        String[] then = (sides.length == 2 ? sides[1].strip() : "queue").split(" ", 2);
        verdicts.addAll(verdict(then[0], then.length == 2 ? then[1] : "", one));
      }
    }
    return verdicts;
  }

  /** Returns the values that a token lists or names, or null for a set that cannot be read. */
  private @Nullable List<String> values(String token) {
    return token.startsWith("@")
        ? listing.set(table, token.substring(1))
        : FirewallRuleTokenizer.split(token);
  }

  // --- iptables -------------------------------------------------------------------------------

  private List<Verdict> evaluateIptables() {
    while (tokens.hasNext() && !match.isNever()) {
      boolean not = tokens.take("!");
      String token = tokens.next();
      switch (token) {
        case "-A", "--comment", "--vproto", "--vdir", "--vmethod" -> {
          boolean _ = tokens.skip(1);
        }
        case "-m" -> module(tokens.next());
        case "-j" -> {
          return target(tokens.next());
        }
        case "-g" -> {
          return verdict("goto", tokens.next(), match);
        }
        case "-f" -> require(Match.NO, not);
        case "--rt-type" -> require(Match.NO, false); // Ordinary packets have no routing header.
        case "--ipvs" -> require(Match.of(packet.service() != null), not);
        case "--tcp-flags" -> require(Packet.hasTcpFlags(tokens.next(), tokens.next()), not);
        case "--match-set" -> matchIpset(tokens.next(), tokens.next().split(",", -1), not);
        default -> {
          Field field = option(token);
          if (field == null) {
            require(Match.PERHAPS, false);
          } else {
            require(List.of(field), FirewallRuleTokenizer.split(tokens.next()), not);
          }
        }
      }
    }
    return List.of();
  }

  /** Evaluates the modules that are conditions even without options. */
  private void module(String name) {
    switch (name) {
      case "rpfilter" -> {
        // A reverse path filter drops only forged sources, so the route is taken to exist.
        boolean _ = tokens.take("--loose");
        boolean _ = tokens.take("--validmark");
        boolean _ = tokens.take("--accept-local");
        require(Match.YES, tokens.take("--invert"));
      }
      case "socket" -> require(Match.PERHAPS, false);
      case "ipvs" -> targeted = true;
      default -> {}
    }
  }

  private @Nullable Field option(String token) {
    return switch (token) {
      case "-i" -> Field.of(packet::arrivesOn);
      case "-o" -> Field.of(packet::leavesOn);
      case "-p" -> Field.of(packet::hasProtocol);
      case "-s", "--src-range" -> source();
      case "-d", "--dst-range" -> destination();
      case "--dport", "--dports", "--ports" -> port();
      case "--sport", "--sports" -> Field.of(packet::hasSourcePort);
      case "--ctstate", "--state" -> Field.of(packet::hasConntrackState);
      case "--dst-type" -> Field.of(packet::hasAddressType);
      case "--src-type" ->
          Field.of(type -> packet.port() == 0 ? Match.PERHAPS : Match.of(type.equals("UNICAST")));
      case "--pkt-type" -> Field.of(packet::hasPacketType);
      case "--mark" -> Field.of(packet::hasMark);
      case "--vaddr" -> Field.of(packet::hasServiceAddress);
      case "--vport" -> Field.of(packet::hasServicePort);
      default -> null;
    };
  }

  /**
   * Tests the packet against an ipset.
   *
   * @param directions {@code src} or {@code dst} for each part of the set's elements
   */
  private void matchIpset(String name, String[] directions, boolean not) {
    RuleListing.Ipset set = listing.ipset(name);
    if (set == null || set.parts().size() > directions.length) {
      require(Match.PERHAPS, false);
      return;
    }
    var fields = new ArrayList<Field>();
    for (int i = 0; i < set.parts().size(); i++) {
      boolean ofSource = directions[i].equals("src");
      fields.add(
          switch (set.parts().get(i)) {
            case "ip", "net" -> ofSource ? source() : destination();
            case "port" -> ofSource ? Field.UNKNOWN : new Field(Role.DESTINATION, this::ipsetPort);
            default -> Field.UNKNOWN;
          });
    }
    require(fields, set.elements(), not);
  }

  /** Tests a port of an ipset, such as {@code tcp:80}. */
  private Match ipsetPort(String value) {
    String[] parts = value.split(":", 2);
    return parts.length == 1
        ? packet.hasPort(value)
        : packet.hasProtocol(parts[0]).and(packet.hasPort(parts[1]));
  }
}
