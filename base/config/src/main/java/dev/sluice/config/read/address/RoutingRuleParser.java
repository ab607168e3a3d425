package dev.sluice.config.read.address;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.RuleSpec.Action;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.net.Inet6Address;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses one line of {@code virtual_rules} or {@code static_rules} into a {@link RuleSpec}, a
 * policy routing rule. The syntax is like that of {@code ip rule}. Each line is parsed by a new
 * instance, whose fields collect the options.
 */
public final class RoutingRuleParser {
  private final LineArguments args;

  private final @Nullable Set<String> trackGroups;

  /** The IP version, 4 or 6, or 0 until an option or an address determines it. */
  private int family;

  private boolean not;
  private @Nullable Prefix from;
  private @Nullable Prefix to;
  private @Nullable Integer tos;
  private RuleSpec.@Nullable Mark mark;
  private @Nullable String inInterface;
  private @Nullable String outInterface;
  private boolean l3mdev;
  private @Nullable String uidRange;
  private @Nullable String ipProtocol;
  private @Nullable String sourcePorts;
  private @Nullable String destinationPorts;
  private @Nullable Long tunnelId;

  /** The originator of the rule. The default, 18, is the kernel's RTPROT_KEEPALIVED. */
  private int protocol = 18;

  private @Nullable Long preference;
  private @Nullable Action action;
  private @Nullable String realms;
  private @Nullable Long suppressLength;
  private @Nullable String suppressGroup;
  private boolean tracked = true;
  private @Nullable String trackGroup;

  /** Whether the line has an error that causes the rule to be dropped. */
  private boolean invalid;

  private RoutingRuleParser(LineArguments args, @Nullable Set<String> trackGroups) {

    this.args = args;
    this.trackGroups = trackGroups;
  }

  /**
   * Parses one line. Returns null, after reporting an error, if the rule is dropped.
   *
   * @param trackGroups the track groups that a static rule may name, or null if the rule is not
   *     static
   */
  public static @Nullable RuleSpec read(LineArguments args, @Nullable Set<String> trackGroups) {
    return new RoutingRuleParser(args, trackGroups).parse();
  }

  private @Nullable RuleSpec parse() {
    ConfigToken word;
    while (!invalid && (word = args.poll()) != null) {
      parseOption(word);
    }
    args.takeRemaining();
    if (invalid) {
      return null;
    }
    // An l3mdev rule needs no action, so it defaults to the main table (254).
    if (action == null && l3mdev) {
      action = new Action.Table(254);
    }
    if (action == null) {
      args.diagnostics()
          .error(
              args.line(), "no-action", "the rule has no action", "it is ignored", "table NUMBER");
      return null;
    }
    long number;
    if (preference == null) {
      number = args.context().nextRulePreference();
      args.diagnostics()
          .warning(
              args.line(),
              "no-preference",
              "the rule has no preference",
              number + " is used",
              "preference NUMBER, to fix its position among the other rules");
    } else {
      number = preference;
    }
    return new RuleSpec(
        family == 6 ? 6 : 4,
        number,
        new RuleSpec.Selector(
            not,
            from,
            to,
            tos,
            mark,
            new RuleSpec.Devices(inInterface, outInterface, l3mdev),
            new RuleSpec.Ports(ipProtocol, sourcePorts, destinationPorts),
            tunnelId,
            uidRange),
        action,
        new RuleSpec.Suppression(suppressLength, suppressGroup),
        realms,
        protocol,
        tracked,
        trackGroup);
  }

  private void parseOption(ConfigToken word) {
    switch (word.text()) {
      case "inet" -> family = 4;
      case "inet6" -> family = 6;
      case "not" -> not = true;
      case "from" -> from = prefix();
      case "to" -> to = prefix();
      case "tos", "dsfield" -> {
        ConfigToken value = args.require("a TOS");
        tos = value == null ? null : Iproute2Names.tos(args, value);
      }
      case "fwmark" -> fwmark();
      case "iif", "dev" -> inInterface = device();
      case "oif" -> outInterface = device();
      case "uidrange" -> uidRange = text("a range of users");
      case "l3mdev" -> l3mdev = true;
      case "ipproto" -> ipProtocol = text("a protocol");
      case "sport" -> sourcePorts = text("a port or a range");
      case "dport" -> destinationPorts = text("a port or a range");
      case "tunnel-id" -> tunnelId = number(word, 0, 0xffffffffL);
      case "protocol" -> {
        ConfigToken value = args.require("a protocol");
        Integer found = value == null ? null : Iproute2Names.protocol(args, value);
        protocol = found == null ? protocol : found;
      }
      case "preference", "order", "priority" -> preference = readPreference();
      case "type" -> {} // The next token names the action.
      case "table", "lookup" -> {
        ConfigToken value = args.require("a table");
        Integer table = value == null ? null : Iproute2Names.table(args, value);
        invalid |= table == null;
        action = table == null ? null : new Action.Table(table);
      }
      case "goto" -> {
        Long target = number(word, 0, 0xffffffffL);
        action = target == null ? null : new Action.Goto(target);
      }
      case "nop", "blackhole", "unreachable", "prohibit" -> action = new Action.Plain(word.text());
      case "realms" -> {
        String written = text("realms");
        realms = written == null ? null : Iproute2Names.realms(args, written);
      }
      case "suppress_prefixlength", "sup_pl" -> suppressLength = number(word, 0, 128);
      case "suppress_ifgroup", "sup_group" -> {
        String written = text("a group");
        suppressGroup = written == null ? null : args.context().routeNumberOrName("group", written);
      }
      case "no_track" -> tracked = false;
      case "track_group" -> {
        ConfigToken group = args.require("a track_group");
        trackGroup = group == null ? null : TrackGroupOption.resolve(args, group, trackGroups);
      }
      default -> {
        invalid = true;
        args.diagnostics()
            .error(
                word.at(),
                "unknown-option",
                "unknown word '" + word.text() + "' in a rule",
                "the rule is ignored",
                "from, to, fwmark, iif, oif … table NUMBER preference NUMBER");
      }
    }
  }

  private @Nullable String text(String what) {
    ConfigToken word = args.require(what);
    return word == null ? null : word.text();
  }

  private @Nullable Long number(ConfigToken keyword, long min, long max) {
    ConfigToken word = args.require("a number");
    if (word == null) {
      return null;
    }
    LineArguments named =
        new LineArguments(args.context(), keyword.text(), "the rule is ignored", args.tokens(), 0);
    Long value = ValueTypes.integer(named, word, min, max);
    invalid |= value == null;
    return value;
  }

  /** Parses the rule's preference, which may be decimal, hexadecimal or octal. */
  private @Nullable Long readPreference() {
    ConfigToken word = args.require("a number");
    Long value = word == null ? null : mark(word.text());
    if (word != null && value == null) {
      invalid = true;
      args.diagnostics()
          .error(
              word.at(),
              "not-a-number",
              "'" + word.text() + "' is not a preference",
              "the rule is ignored",
              "a number from 0 to 4294967295 is expected");
    }
    return value;
  }

  private void fwmark() {
    ConfigToken word = args.require("a mark");
    if (word == null) {
      return;
    }
    String[] parts = word.text().split("/", 2);
    Long value = mark(parts[0]);
    Long mask = parts.length == 2 ? mark(parts[1]) : null;
    mark = value == null ? null : new RuleSpec.Mark(value, mask);
    if (value == null || (parts.length == 2 && mask == null)) {
      invalid = true;
      args.diagnostics()
          .error(
              word.at(),
              "not-a-number",
              "'" + word.text() + "' is not a mark",
              "the rule is ignored",
              "fwmark NUMBER[/MASK]");
    }
  }

  /** Parses an unsigned 32-bit number in C syntax. Returns null if the text is invalid. */
  private static @Nullable Long mark(String text) {
    try {
      Long value = Long.decode(text);
      return value < 0 || value > 0xffffffffL ? null : value;
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private @Nullable Prefix prefix() {
    ConfigToken word = args.require("an address");
    if (word == null
        || word.text().equals("all")
        || word.text().equals("any")
        || word.text().equals("default")) {
      return null;
    }
    Prefix prefix = RouteLineParser.prefix(args, word);
    if (prefix == null) {
      invalid = true;
      args.diagnostics()
          .error(
              word.at(),
              "not-an-address",
              "'" + word.text() + "' is not an IP address",
              "the rule is ignored",
              "");
      return null;
    }
    int found = prefix.address() instanceof Inet6Address ? 6 : 4;
    if (family != 0 && family != found) {
      invalid = true;
      args.diagnostics()
          .error(
              word.at(),
              "address-family",
              word.text() + " has a different address family from the rule",
              "the rule is ignored",
              "");
    }
    family = found;
    return prefix;
  }

  private @Nullable String device() {
    ConfigToken word = args.require("an interface");
    if (word == null) {
      return null;
    }
    InterfaceNameValidator.check(args.context(), word);
    return word.text();
  }
}
