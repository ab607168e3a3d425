package dev.sluice.config.read.address;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RuleSpec;
import dev.sluice.config.model.address.RuleSpec.Action;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Word;
import java.net.Inet6Address;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A line of virtual_rules or static_rules. */
public final class RuleLine {
  private final Args args;

  private final @Nullable Set<String> trackGroups;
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
  private int protocol = 18;
  private @Nullable Long preference;
  private @Nullable Action action;
  private @Nullable String realms;
  private @Nullable Long suppressLength;
  private @Nullable String suppressGroup;
  private boolean tracked = true;
  private @Nullable String trackGroup;
  private boolean broken;

  private RuleLine(Args args, @Nullable Set<String> trackGroups) {

    this.args = args;
    this.trackGroups = trackGroups;
  }

  /** Like {@link RouteLine#read}. */
  public static @Nullable RuleSpec read(Args args, @Nullable Set<String> trackGroups) {
    return new RuleLine(args, trackGroups).parse();
  }

  private @Nullable RuleSpec parse() {
    Word word;
    while (!broken && (word = args.poll()) != null) {
      option(word);
    }
    args.rest();
    if (broken) {
      return null;
    }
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

  private void option(Word word) {
    switch (word.text()) {
      case "inet" -> family = 4;
      case "inet6" -> family = 6;
      case "not" -> not = true;
      case "from" -> from = prefix();
      case "to" -> to = prefix();
      case "tos", "dsfield" -> {
        Word value = args.require("a TOS");
        tos = value == null ? null : RouteNames.tos(args, value);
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
        Word value = args.require("a protocol");
        Integer found = value == null ? null : RouteNames.protocol(args, value);
        protocol = found == null ? protocol : found;
      }
      case "preference", "order", "priority" -> preference = based();
      case "type" -> {} // An action follows.
      case "table", "lookup" -> {
        Word value = args.require("a table");
        Integer table = value == null ? null : RouteNames.table(args, value);
        broken |= table == null;
        action = table == null ? null : new Action.Table(table);
      }
      case "goto" -> {
        Long target = number(word, 0, 0xffffffffL);
        action = target == null ? null : new Action.Goto(target);
      }
      case "nop", "blackhole", "unreachable", "prohibit" -> action = new Action.Plain(word.text());
      case "realms" -> {
        String written = text("realms");
        realms = written == null ? null : RouteNames.realms(args, written);
      }
      case "suppress_prefixlength", "sup_pl" -> suppressLength = number(word, 0, 128);
      case "suppress_ifgroup", "sup_group" -> {
        String written = text("a group");
        suppressGroup = written == null ? null : args.context().numbered("group", written);
      }
      case "no_track" -> tracked = false;
      case "track_group" -> {
        Word group = args.require("a track_group");
        trackGroup = group == null ? null : TrackGroups.named(args, group, trackGroups);
      }
      default -> {
        broken = true;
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
    Word word = args.require(what);
    return word == null ? null : word.text();
  }

  private @Nullable Long number(Word keyword, long least, long most) {
    Word word = args.require("a number");
    if (word == null) {
      return null;
    }
    Args named = new Args(args.context(), keyword.text(), "the rule is ignored", args.words(), 0);
    Long value = Types.integer(named, word, least, most);
    broken |= value == null;
    return value;
  }

  /** A number that may be hexadecimal or octal. */
  private @Nullable Long based() {
    Word word = args.require("a number");
    Long value = word == null ? null : mark(word.text());
    if (word != null && value == null) {
      broken = true;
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
    Word word = args.require("a mark");
    if (word == null) {
      return;
    }
    String[] parts = word.text().split("/", 2);
    Long value = mark(parts[0]);
    Long mask = parts.length == 2 ? mark(parts[1]) : null;
    mark = value == null ? null : new RuleSpec.Mark(value, mask);
    if (value == null || (parts.length == 2 && mask == null)) {
      broken = true;
      args.diagnostics()
          .error(
              word.at(),
              "not-a-number",
              "'" + word.text() + "' is not a mark",
              "the rule is ignored",
              "fwmark NUMBER[/MASK]");
    }
  }

  private static @Nullable Long mark(String text) {
    try {
      Long value = Long.decode(text);
      return value < 0 || value > 0xffffffffL ? null : value;
    } catch (NumberFormatException e) {
      return null;
    }
  }

  private @Nullable Prefix prefix() {
    Word word = args.require("an address");
    if (word == null
        || word.text().equals("all")
        || word.text().equals("any")
        || word.text().equals("default")) {
      return null;
    }
    Prefix prefix = RouteLine.prefix(args, word);
    if (prefix == null) {
      broken = true;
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
      broken = true;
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
    Word word = args.require("an interface");
    if (word == null) {
      return null;
    }
    InterfaceNames.check(args.context(), word);
    return word.text();
  }
}
