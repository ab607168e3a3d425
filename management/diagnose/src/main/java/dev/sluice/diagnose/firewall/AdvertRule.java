package dev.sluice.diagnose.firewall;

import dev.sluice.diagnose.firewall.DroppingChain.Advert;
import dev.sluice.diagnose.firewall.FirewallRule.Network;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Reads one rule for an advert of VRRP: whether it matches, and the verdict. A rule that is not
 * understood may match.
 */
final class AdvertRule {
  private static final Set<String> OTHERS =
      Set.of(
          "tcp", "udp", "udplite", "sctp", "dccp", "icmp", "icmpv6", "igmp", "ah", "esp", "comp");

  /** Words of nft that are no condition, and take one argument. */
  private static final Set<String> NOTES =
      Set.of("comment", "prefix", "level", "group", "snaplen", "flags");

  /** Names and numbers of conntrack's state "new", which an advert without an answer has. */
  private static final Set<String> NEW = Set.of("new", "0x8", "0x00000008", "8");

  private static final Set<String> ESTABLISHED = Set.of("established", "0x2", "0x00000002", "2");

  private final Advert advert;
  private final RuleTokens words;
  private Fits fits = Fits.YES;

  private AdvertRule(String text, Advert advert) {
    this.advert = advert;
    this.words = new RuleTokens(text);
  }

  /** The fate of a packet. */
  enum Fate {
    ACCEPTED,
    DROPPED,
    /** The calling chain goes on. */
    BACK
  }

  /**
   * A rule's verdict on adverts.
   *
   * @param fate null: the advert goes to another chain
   * @param leaves whether this chain is left for good
   * @param certain whether the rule matches for sure
   */
  record Verdict(@Nullable Fate fate, String chain, boolean leaves, boolean certain) {}

  private enum Fits {
    YES,
    NO,
    PERHAPS;

    static Fits of(boolean yes) {
      return yes ? YES : NO;
    }

    Fits and(Fits other) {
      return this == NO || other == NO ? NO : this == YES ? other : this;
    }

    Fits or(Fits other) {
      return this == YES || other == YES ? YES : this == NO ? other : this;
    }

    Fits not() {
      return this == PERHAPS ? PERHAPS : of(this == NO);
    }
  }

  /** Whether a word names a property of the advert. */
  @FunctionalInterface
  private interface Property {
    Fits is(String word);
  }

  /**
   * The verdicts of a rule, of which the first certain one applies; none: it does not match
   * adverts.
   */
  static List<Verdict> read(String text, boolean iptables, Advert advert) {
    var rule = new AdvertRule(text, advert);
    return iptables ? rule.iptables() : rule.nft();
  }

  // --- nft ------------------------------------------------------------------------------------

  private List<Verdict> nft() {
    while (words.more() && fits != Fits.NO) {
      String word = words.next();
      switch (word) {
        case "accept", "drop", "reject", "return", "queue" -> {
          return verdict(word, "", fits);
        }
        case "jump", "goto" -> {
          return verdict(word, words.next(), fits);
        }
        default -> {
          Property property = property(word);
          if (property != null && words.take("vmap")) {
            return map(property);
          } else if (property != null) {
            ask(property);
          } else if (word.equals("counter")) {
            boolean _ = words.take("packets") && words.skip(3);
          } else if (NOTES.contains(word)) {
            boolean _ = words.skip(1);
          } else if (!word.equals("log")) {
            fits = fits.and(Fits.PERHAPS);
          }
        }
      }
    }
    return List.of();
  }

  /** The property that the next words name; null: unknown. */
  private @Nullable Property property(String word) {
    return switch (word) {
      case "meta" -> words.more() ? meta(words.next()) : null;
      case "iifname", "iif", "oifname", "oif", "pkttype" -> meta(word);
      case "ip", "ip6" -> {
        fits = fits.and(Fits.of(word.equals("ip6") == advert.ipv6()));
        yield switch (words.next()) {
          case "protocol", "nexthdr" -> this::protocol;
          case "saddr" -> a -> address(a, advert.sender());
          case "daddr" -> this::destination;
          default -> _ -> Fits.PERHAPS;
        };
      }
      case "ct" -> words.take("state") ? this::state : null;
      case "fib" -> words.take("daddr", "type") ? this::type : null;
      default -> {
        if (OTHERS.contains(word)) {
          fits = Fits.NO;
        }
        yield null;
      }
    };
  }

  private @Nullable Property meta(String word) {
    return switch (word) {
      case "iifname", "iif" -> d -> advert.incoming() ? device(d) : Fits.NO;
      case "oifname", "oif" -> d -> advert.incoming() ? Fits.NO : device(d);
      case "l4proto" -> this::protocol;
      case "nfproto", "protocol" -> p -> Fits.of(p.endsWith("6") == advert.ipv6());
      case "pkttype" -> this::type;
      default -> null;
    };
  }

  private void ask(Property property) {
    boolean not = words.take("!=");
    boolean _ = words.take("==");
    Fits one = Fits.NO;
    for (String value : values(words.next())) {
      one = one.or(property.is(value));
    }
    fits = fits.and(not ? one.not() : one);
  }

  /** {@code { established : accept, invalid : drop }}. */
  private List<Verdict> map(Property property) {
    var verdicts = new ArrayList<Verdict>();
    for (String entry : values(words.next())) {
      String[] sides = entry.split(" : ", 2);
      Fits one = fits.and(sides.length == 2 ? property.is(sides[0].strip()) : Fits.PERHAPS);
      if (one != Fits.NO) {
        String[] then = (sides.length == 2 ? sides[1].strip() : "queue").split(" ", 2);
        verdicts.addAll(verdict(then[0], then.length == 2 ? then[1] : "", one));
      }
    }
    return verdicts;
  }

  private static List<String> values(String word) {
    String inside = word.startsWith("{") ? word.substring(1, word.length() - 1) : word;
    var all = new ArrayList<String>();
    for (String one : inside.split(",", -1)) {
      all.add(one.strip().replace("\"", ""));
    }
    return all;
  }

  private static List<Verdict> verdict(String word, String chain, Fits fits) {
    boolean certain = fits == Fits.YES;
    return switch (word) {
      case "accept" -> List.of(new Verdict(Fate.ACCEPTED, "", true, certain));
      case "drop", "reject" -> List.of(new Verdict(Fate.DROPPED, "", true, certain));
      case "return" -> List.of(new Verdict(Fate.BACK, "", true, certain));
      case "jump" -> List.of(new Verdict(null, chain, false, certain));
      case "goto" -> List.of(new Verdict(null, chain, true, certain));
      case "continue" -> List.of();
      default -> // a program decides
          List.of(
              new Verdict(Fate.ACCEPTED, "", /* leaves= */ true, /* certain= */ false),
              new Verdict(Fate.DROPPED, "", /* leaves= */ true, /* certain= */ false));
    };
  }

  // --- iptables -------------------------------------------------------------------------------

  private List<Verdict> iptables() {
    boolean not = false;
    while (words.more() && fits != Fits.NO) {
      String word = words.next();
      switch (word) {
        case "!" -> {
          not = true;
          continue;
        }
        case "-A", "-m", "--comment" -> {
          boolean _ = words.skip(1);
        }
        case "-j" -> {
          String target = words.next();
          String lower = target.toLowerCase(Locale.ROOT);
          return switch (target) {
            case "ACCEPT", "DROP", "REJECT", "RETURN" -> verdict(lower, "", fits);
            case "QUEUE", "NFQUEUE" -> verdict("queue", "", fits);
            default -> verdict("jump", target, fits);
          };
        }
        case "-g" -> {
          return verdict("goto", words.next(), fits);
        }
        default -> {
          Property property = option(word);
          if (property == null) {
            fits = fits.and(Fits.PERHAPS);
          } else {
            Fits one = Fits.NO;
            for (String value : values(words.next())) {
              one = one.or(property.is(value));
            }
            fits = fits.and(not ? one.not() : one);
          }
        }
      }
      not = false;
    }
    return List.of();
  }

  private @Nullable Property option(String word) {
    return switch (word) {
      case "-i" -> d -> advert.incoming() ? device(d) : Fits.NO;
      case "-o" -> d -> advert.incoming() ? Fits.NO : device(d);
      case "-p" -> this::protocol;
      case "-s" -> a -> address(a, advert.sender());
      case "-d" -> this::destination;
      case "--ctstate", "--state" -> s -> state(s.toLowerCase(Locale.ROOT));
      case "--dst-type", "--pkt-type" -> t -> type(t.toLowerCase(Locale.ROOT));
      default -> null;
    };
  }

  // --- the advert -----------------------------------------------------------------------------

  private Fits protocol(String word) {
    return Fits.of(word.equals("112") || word.equals("vrrp") || word.equals("all"));
  }

  private Fits device(String word) {
    String by = advert.device();
    if (by == null || word.matches("\\d+")) {
      return Fits.PERHAPS;
    }
    boolean several = word.endsWith("*") || word.endsWith("+");
    return Fits.of(several ? by.startsWith(word.substring(0, word.length() - 1)) : by.equals(word));
  }

  private Fits destination(String word) {
    return address(
        word,
        advert.unicast()
            ? advert.destination()
            : InetAddress.ofLiteral(advert.ipv6() ? "ff02::12" : "224.0.0.18"));
  }

  private static Fits address(String word, @Nullable InetAddress address) {
    try {
      String[] parts = word.split("/", 2);
      InetAddress network = InetAddress.ofLiteral(parts[0]);
      int bits = parts.length == 2 ? Integer.parseInt(parts[1]) : network.getAddress().length * 8;
      return address == null ? Fits.PERHAPS : Fits.of(new Network(network, bits).holds(address));
    } catch (IllegalArgumentException e) {
      return Fits.PERHAPS; // a set, a range
    }
  }

  /**
   * Whether an advert has this conntrack state: to a unicast peer it may belong to an established
   * flow.
   */
  private Fits state(String word) {
    boolean answered = advert.unicast() && !advert.unanswered();
    if (NEW.contains(word)) {
      return answered ? Fits.PERHAPS : Fits.YES;
    }
    return answered && ESTABLISHED.contains(word) ? Fits.PERHAPS : Fits.NO;
  }

  private Fits type(String word) {
    boolean group = !advert.unicast();
    return switch (word) {
      case "multicast", "5" -> Fits.of(group);
      case "local", "unicast", "host" -> Fits.of(!group);
      case "broadcast", "anycast" -> Fits.NO;
      default -> Fits.PERHAPS;
    };
  }
}
