package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.AdvertDroppingChain.Advert;
import dev.sluice.diagnose.firewall.FirewallRule.Network;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates one firewall rule against a VRRP advert: whether the rule matches the advert, and what
 * its verdict is. The rule is a line of {@code nft list ruleset} or {@code iptables-save}.
 *
 * <p>Matching has three values: yes, no and perhaps. A condition that this class does not
 * understand, or that depends on an unknown property of the advert, may match, which makes the
 * verdict uncertain. {@link AdvertDroppingChain} calls {@link #evaluate} for each rule of a chain;
 * an instance lives only for that call.
 */
final class AdvertRuleEvaluator {
  private static final Set<String> OTHER_PROTOCOLS =
      Set.of(
          "tcp", "udp", "udplite", "sctp", "dccp", "icmp", "icmpv6", "igmp", "ah", "esp", "comp");

  /** The nft keywords that are not conditions and that take one argument. */
  private static final Set<String> IGNORED_KEYWORDS =
      Set.of("comment", "prefix", "level", "group", "snaplen", "flags");

  /**
   * The names and numbers of the conntrack state "new". An advert has this state if no packet has
   * gone in the other direction.
   */
  private static final Set<String> NEW = Set.of("new", "0x8", "0x00000008", "8");

  private static final Set<String> ESTABLISHED = Set.of("established", "0x2", "0x00000002", "2");

  private final Advert advert;
  private final FirewallRuleTokenizer tokens;
  private Match match = Match.YES;

  private AdvertRuleEvaluator(String text, Advert advert) {
    this.advert = advert;
    this.tokens = new FirewallRuleTokenizer(text);
  }

  /** What a rule or a chain does with a packet. */
  enum Outcome {
    ACCEPTED,
    DROPPED,
    /** The packet returns to the calling chain, which continues. */
    RETURNED
  }

  /**
   * A rule's verdict on adverts.
   *
   * @param outcome what happens to the advert, or null if the advert goes to another chain
   * @param chain the target of a jump or goto, or empty
   * @param leavesChain whether the remaining rules of this chain are skipped; false for a jump,
   *     which may return
   * @param certain whether the rule matches for sure
   */
  record Verdict(@Nullable Outcome outcome, String chain, boolean leavesChain, boolean certain) {}

  private enum Match {
    YES,
    NO,
    PERHAPS;

    static Match of(boolean yes) {
      return yes ? YES : NO;
    }

    Match and(Match other) {
      return this == NO || other == NO ? NO : this == YES ? other : this;
    }

    Match or(Match other) {
      return this == YES || other == YES ? YES : this == NO ? other : this;
    }

    Match not() {
      return this == PERHAPS ? PERHAPS : of(this == NO);
    }
  }

  /**
   * Tests whether a value in a rule, such as an address or an interface name, matches the advert.
   */
  @FunctionalInterface
  private interface Property {
    Match is(String token);
  }

  /**
   * Returns the possible verdicts of a rule, of which the first certain one applies. The list is
   * empty if the rule does not match adverts.
   */
  static List<Verdict> evaluate(String text, boolean iptables, Advert advert) {
    var rule = new AdvertRuleEvaluator(text, advert);
    return iptables ? rule.evaluateIptables() : rule.evaluateNft();
  }

  // --- nft ------------------------------------------------------------------------------------

  private List<Verdict> evaluateNft() {
    while (tokens.hasNext() && match != Match.NO) {
      String token = tokens.next();
      switch (token) {
        case "accept", "drop", "reject", "return", "queue" -> {
          return verdict(token, "", match);
        }
        case "jump", "goto" -> {
          return verdict(token, tokens.next(), match);
        }
        default -> {
          Property property = property(token);
          if (property != null && tokens.take("vmap")) {
            return verdictMap(property);
          } else if (property != null) {
            matchCondition(property);
          } else if (token.equals("counter")) {
            boolean _ = tokens.take("packets") && tokens.skip(3);
          } else if (IGNORED_KEYWORDS.contains(token)) {
            boolean _ = tokens.skip(1);
          } else if (!token.equals("log")) {
            match = match.and(Match.PERHAPS);
          }
        }
      }
    }
    return List.of();
  }

  /** Returns the property that this token and the following ones name, or null if it is unknown. */
  private @Nullable Property property(String token) {
    return switch (token) {
      case "meta" -> tokens.hasNext() ? meta(tokens.next()) : null;
      case "iifname", "iif", "oifname", "oif", "pkttype" -> meta(token);
      case "ip", "ip6" -> {
        match = match.and(Match.of(token.equals("ip6") == advert.ipv6()));
        yield switch (tokens.next()) {
          case "protocol", "nexthdr" -> this::matchProtocol;
          case "saddr" -> a -> matchAddress(a, advert.sender());
          case "daddr" -> this::matchDestination;
          default -> _ -> Match.PERHAPS;
        };
      }
      case "ct" -> tokens.take("state") ? this::matchConntrackState : null;
      case "fib" -> tokens.take("daddr", "type") ? this::matchAddressType : null;
      default -> {
        if (OTHER_PROTOCOLS.contains(token)) {
          match = Match.NO;
        }
        yield null;
      }
    };
  }

  private @Nullable Property meta(String token) {
    return switch (token) {
      case "iifname", "iif" -> d -> advert.incoming() ? matchDevice(d) : Match.NO;
      case "oifname", "oif" -> d -> advert.incoming() ? Match.NO : matchDevice(d);
      case "l4proto" -> this::matchProtocol;
      case "nfproto", "protocol" -> p -> Match.of(p.endsWith("6") == advert.ipv6());
      case "pkttype" -> this::matchAddressType;
      default -> null;
    };
  }

  private void matchCondition(Property property) {
    boolean not = tokens.take("!=");
    boolean _ = tokens.take("==");
    Match one = Match.NO;
    for (String value : values(tokens.next())) {
      one = one.or(property.is(value));
    }
    match = match.and(not ? one.not() : one);
  }

  /** Evaluates a verdict map, such as {@code { established : accept, invalid : drop }}. */
  private List<Verdict> verdictMap(Property property) {
    var verdicts = new ArrayList<Verdict>();
    for (String entry : values(tokens.next())) {
      String[] sides = entry.split(" : ", 2);
      Match one = match.and(sides.length == 2 ? property.is(sides[0].strip()) : Match.PERHAPS);
      if (one != Match.NO) {
        String[] then = (sides.length == 2 ? sides[1].strip() : "queue").split(" ", 2);
        verdicts.addAll(verdict(then[0], then.length == 2 ? then[1] : "", one));
      }
    }
    return verdicts;
  }

  private static List<String> values(String token) {
    String inside = token.startsWith("{") ? token.substring(1, token.length() - 1) : token;
    var all = new ArrayList<String>();
    for (String one : inside.split(",", -1)) {
      all.add(one.strip().replace("\"", ""));
    }
    return all;
  }

  private static List<Verdict> verdict(String token, String chain, Match match) {
    boolean certain = match == Match.YES;
    return switch (token) {
      case "accept" -> List.of(new Verdict(Outcome.ACCEPTED, "", true, certain));
      case "drop", "reject" -> List.of(new Verdict(Outcome.DROPPED, "", true, certain));
      case "return" -> List.of(new Verdict(Outcome.RETURNED, "", true, certain));
      case "jump" -> List.of(new Verdict(null, chain, false, certain));
      case "goto" -> List.of(new Verdict(null, chain, true, certain));
      case "continue" -> List.of();
      // The verdict is "queue": a user-space program decides, so both outcomes are possible.
      default ->
          List.of(
              new Verdict(Outcome.ACCEPTED, "", /* leavesChain= */ true, /* certain= */ false),
              new Verdict(Outcome.DROPPED, "", /* leavesChain= */ true, /* certain= */ false));
    };
  }

  // --- iptables -------------------------------------------------------------------------------

  private List<Verdict> evaluateIptables() {
    boolean not = false;
    while (tokens.hasNext() && match != Match.NO) {
      String token = tokens.next();
      switch (token) {
        case "!" -> {
          not = true;
          continue;
        }
        case "-A", "-m", "--comment" -> {
          boolean _ = tokens.skip(1);
        }
        case "-j" -> {
          String target = tokens.next();
          String lower = target.toLowerCase(Locale.ROOT);
          return switch (target) {
            case "ACCEPT", "DROP", "REJECT", "RETURN" -> verdict(lower, "", match);
            case "QUEUE", "NFQUEUE" -> verdict("queue", "", match);
            default -> verdict("jump", target, match);
          };
        }
        case "-g" -> {
          return verdict("goto", tokens.next(), match);
        }
        default -> {
          Property property = option(token);
          if (property == null) {
            match = match.and(Match.PERHAPS);
          } else {
            Match one = Match.NO;
            for (String value : values(tokens.next())) {
              one = one.or(property.is(value));
            }
            match = match.and(not ? one.not() : one);
          }
        }
      }
      not = false;
    }
    return List.of();
  }

  private @Nullable Property option(String token) {
    return switch (token) {
      case "-i" -> d -> advert.incoming() ? matchDevice(d) : Match.NO;
      case "-o" -> d -> advert.incoming() ? Match.NO : matchDevice(d);
      case "-p" -> this::matchProtocol;
      case "-s" -> a -> matchAddress(a, advert.sender());
      case "-d" -> this::matchDestination;
      case "--ctstate", "--state" -> s -> matchConntrackState(s.toLowerCase(Locale.ROOT));
      case "--dst-type", "--pkt-type" -> t -> matchAddressType(t.toLowerCase(Locale.ROOT));
      default -> null;
    };
  }

  // --- the advert -----------------------------------------------------------------------------

  private Match matchProtocol(String token) {
    return Match.of(token.equals("112") || token.equals("vrrp") || token.equals("all"));
  }

  private Match matchDevice(String token) {
    String by = advert.device();
    if (by == null || token.matches("\\d+")) {
      return Match.PERHAPS;
    }
    boolean several = token.endsWith("*") || token.endsWith("+");
    return Match.of(
        several ? by.startsWith(token.substring(0, token.length() - 1)) : by.equals(token));
  }

  private Match matchDestination(String token) {
    return matchAddress(
        token,
        advert.unicast()
            ? advert.destination()
            : InetAddress.ofLiteral(advert.ipv6() ? "ff02::12" : "224.0.0.18"));
  }

  private static Match matchAddress(String token, @Nullable InetAddress address) {
    try {
      String[] parts = token.split("/", 2);
      InetAddress network = InetAddress.ofLiteral(parts[0]);
      int bits = parts.length == 2 ? Integer.parseInt(parts[1]) : network.getAddress().length * 8;
      return address == null ? Match.PERHAPS : Match.of(new Network(network, bits).holds(address));
    } catch (IllegalArgumentException e) {
      return Match.PERHAPS; // a set or a range
    }
  }

  /**
   * Returns whether the advert has this conntrack state. A unicast advert may belong to an
   * established flow; a multicast advert is always "new".
   */
  private Match matchConntrackState(String token) {
    boolean answered = advert.unicast() && !advert.unanswered();
    if (NEW.contains(token)) {
      return answered ? Match.PERHAPS : Match.YES;
    }
    return answered && ESTABLISHED.contains(token) ? Match.PERHAPS : Match.NO;
  }

  private Match matchAddressType(String token) {
    boolean group = !advert.unicast();
    return switch (token) {
      case "multicast", "5" -> Match.of(group);
      case "local", "unicast", "host" -> Match.of(!group);
      case "broadcast", "anycast" -> Match.NO;
      default -> Match.PERHAPS;
    };
  }
}
