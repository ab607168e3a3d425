package dev.sluice.config.read.address;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.RouteSpec;
import dev.sluice.config.model.address.RouteSpec.NextHop;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.math.BigDecimal;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Parses one line of {@code virtual_routes} or {@code static_routes} into a {@link RouteSpec}. The
 * syntax is {@code [TYPE] DESTINATION [options]}, like that of {@code ip route}. Each line is
 * parsed by a new instance, whose fields collect the options.
 */
public final class RouteLineParser {
  private static final Set<String> TYPES =
      Set.of(
          "unicast",
          "local",
          "nat",
          "broadcast",
          "anycast",
          "multicast",
          "prohibit",
          "unreachable",
          "blackhole",
          "throw",
          "xresolve");
  private static final Set<String> NUMERIC_METRICS =
      Set.of(
          "mtu",
          "hoplimit",
          "advmss",
          "reordering",
          "window",
          "cwnd",
          "ssthresh",
          "initcwnd",
          "initrwnd",
          "quickack",
          "expires");
  private static final Set<String> TIME_METRICS = Set.of("rtt", "rttvar", "rto_min");

  private static final Pattern TIME = Pattern.compile("(\\d{1,6}(?:\\.\\d+)?)(?i:(m?s|m?secs?))");

  private final LineArguments args;

  private final @Nullable Set<String> trackGroups;
  private String type = "unicast";

  /** The IP version, 4 or 6, or 0 until an option or an address determines it. */
  private int family;

  /** The destination network, or null for the default route. */
  private @Nullable Prefix destination;

  private boolean haveDestination;
  private @Nullable InetAddress source;
  private @Nullable Prefix from;
  private final List<NextHop> hops = new ArrayList<>();
  private @Nullable InetAddress gateway;
  private @Nullable String device;
  private boolean onLink;
  private @Nullable String realms;
  private String encapsulation = "";

  /** The routing table. The default, 254, is the kernel's main table. */
  private int table = 254;

  private @Nullable Integer protocol;
  private int scope;
  private @Nullable Long metric;
  private int tos;
  private final Map<String, String> metrics = new LinkedHashMap<>();
  private String insertion = "prepend";
  private boolean tracked = true;
  private @Nullable String trackGroup;

  /** Whether the line has an error that causes the route to be dropped. */
  private boolean invalid;

  private RouteLineParser(LineArguments args, @Nullable Set<String> trackGroups) {

    this.args = args;
    this.trackGroups = trackGroups;
  }

  /**
   * Parses one line. Returns null, after reporting an error, if the route is dropped.
   *
   * @param trackGroups the track groups that a static route may name, or null if the route is not
   *     static
   */
  public static @Nullable RouteSpec read(LineArguments args, @Nullable Set<String> trackGroups) {
    return new RouteLineParser(args, trackGroups).parse();
  }

  private @Nullable RouteSpec parse() {
    ConfigToken word;
    while (!invalid && (word = args.poll()) != null) {
      if (!parseOption(word)) {
        parseDestination(word);
      }
    }
    args.takeRemaining();
    if (invalid) {
      return null;
    }
    if (!haveDestination) {
      args.diagnostics()
          .error(
              args.line(), "no-destination", "the route has no destination", "it is ignored", "");
      return null;
    }
    if (gateway != null || device != null || hops.isEmpty()) {
      hops.add(0, new NextHop(gateway, device, 1, onLink, realms, encapsulation));
    }
    // The default protocol, 18, is the kernel's RTPROT_KEEPALIVED.
    return new RouteSpec(
        type,
        new RouteSpec.Identity(family == 6 ? 6 : 4, table, destination, from, tos, metric),
        hops,
        source,
        protocol == null ? 18 : protocol,
        scope,
        metrics,
        insertion,
        tracked,
        trackGroup);
  }

  /**
   * Parses the option that begins with this token. Returns false if the token is not the name of an
   * option.
   */
  private boolean parseOption(ConfigToken word) {
    String text = word.text();
    if (TYPES.contains(text)) {
      type = text;
      return true;
    }
    if (NUMERIC_METRICS.contains(text) || TIME_METRICS.contains(text)) {
      metric(word);
      return true;
    }
    switch (text) {
      case "inet" -> family = 4;
      case "inet6" -> family = 6;
      case "src" -> source = address();
      case "via", "gw" -> {
        if (text.equals("gw")) {
          warnDeprecated(word, "via");
        }
        gateway = viaAddress();
      }
      case "or" -> {
        warnDeprecated(word, "nexthop");
        InetAddress other = viaAddress();
        if (other != null) {
          hops.add(
              new NextHop(
                  other, /* device= */ null, 1, /* onLink= */ false, /* realms= */ null, ""));
        }
      }
      case "from" -> from = prefix(args.require("an address"));
      case "as" -> {
        args.take("to");
        args.require("an MPLS address");
      }
      case "dev", "oif" -> device = device();
      case "table" -> table = orElse(readNameOrNumber(Iproute2Names::table), table);
      case "protocol" -> protocol = readNameOrNumber(Iproute2Names::protocol);
      case "scope" -> scope = orElse(readNameOrNumber(Iproute2Names::scope), scope);
      case "tos", "dsfield" -> tos = orElse(readNameOrNumber(Iproute2Names::tos), tos);
      case "metric", "priority", "preference" -> metricNumber(word);
      case "realms" -> realms = Iproute2Names.realms(args, text(args.require("realms")));
      case "congctl" -> {
        boolean lock = args.take("lock");
        ConfigToken name = args.require("a congestion control");
        metrics.put("congctl", (lock ? "lock " : "") + text(name));
      }
      case "pref", "features" -> metrics.put(text, String.valueOf(text(args.require("a value"))));
      case "ttl-propagate" ->
          metrics.put(text, String.valueOf(text(args.require("enabled or disabled"))));
      case "fastopen_no_cookie" -> metrics.put(text, String.valueOf(text(args.require("0 or 1"))));
      case "onlink" -> onLink = true;
      case "encap" -> encapsulation = readUntilNextHop();
      case "nexthop" -> parseNextHop();
      case "add", "prepend", "append" -> insertion = text;
      case "no_track" -> tracked = false;
      case "track_group" -> {
        ConfigToken group = args.require("a track_group");
        trackGroup = group == null ? null : TrackGroupOption.resolve(args, group, trackGroups);
      }
      case "vrf" -> vrf(args.require("a VRF"));
      case "to" -> {
        ConfigToken target = args.require("a destination");
        if (target != null) {
          parseDestination(target);
        }
      }
      default -> {
        return false;
      }
    }
    return true;
  }

  private interface NameToNumber {
    @Nullable Integer of(LineArguments args, ConfigToken word);
  }

  private @Nullable Integer readNameOrNumber(NameToNumber names) {
    ConfigToken word = args.require("a name or a number");
    return word == null ? null : names.of(args, word);
  }

  private static int orElse(@Nullable Integer value, int otherwise) {
    return value == null ? otherwise : value;
  }

  /** Selects the routing table that the VRF has when the file is read, as keepalived does. */
  private void vrf(@Nullable ConfigToken name) {
    Integer found =
        name == null ? null : args.context().environment().vrfTable(name.text()).orElse(null);
    if (found != null) {
      table = found;
      return;
    }
    invalid = true;
    if (name != null) {
      args.diagnostics()
          .error(
              name.at(),
              "no-such-interface",
              "there is no VRF '" + name.text() + "'",
              "the route is ignored",
              "'ip vrf show' lists the VRFs; for one that comes later, write 'table NUMBER'");
    }
  }

  private static String text(@Nullable ConfigToken word) {
    return word == null ? "" : word.text();
  }

  private void warnDeprecated(ConfigToken word, String better) {
    args.diagnostics()
        .warning(
            word.at(),
            "deprecated",
            "'" + word.text() + "' is a deprecated route option",
            "it is accepted",
            "write '" + better + "'");
  }

  private String readUntilNextHop() {
    StringBuilder all = new StringBuilder();
    ConfigToken word;
    while ((word = args.peek()) != null && !word.text().equals("nexthop")) {
      args.poll();
      all.append(all.isEmpty() ? "" : " ").append(word.text());
    }
    return all.toString();
  }

  /** Parses the route's priority, which iproute2 calls its metric. */
  private void metricNumber(ConfigToken keyword) {
    ConfigToken word = args.require("a number");
    metric =
        word == null
            ? null
            : ValueTypes.integer(
                new LineArguments(args.context(), keyword.text(), "", args.tokens(), 0),
                word,
                0,
                0xffffffffL);
  }

  /**
   * Parses a per-route setting such as {@code mtu} or {@code rtt}, which the kernel also calls a
   * metric.
   */
  private void metric(ConfigToken keyword) {
    boolean lock = args.take("lock");
    ConfigToken word = args.require("a number");
    if (word == null) {
      return;
    }
    Matcher time = TIME.matcher(word.text());
    if (TIME_METRICS.contains(keyword.text()) && time.matches()) {
      boolean seconds = !time.group(2).toLowerCase(Locale.ROOT).startsWith("m");
      long millis = new BigDecimal(time.group(1)).movePointRight(seconds ? 3 : 0).longValue();
      metrics.put(keyword.text(), (lock ? "lock " : "") + Math.min(millis, 120_000) + "ms");
      return;
    }
    LineArguments named = new LineArguments(args.context(), keyword.text(), "", args.tokens(), 0);
    Long number = ValueTypes.integer(named, word, 0, 0xffffffffL);
    if (number != null) {
      metrics.put(keyword.text(), (lock ? "lock " : "") + number);
    }
  }

  private @Nullable InetAddress address() {
    ConfigToken word = args.require("an address");
    return word == null ? null : address(word);
  }

  private @Nullable InetAddress address(ConfigToken word) {
    InetAddress address = AddressLiterals.parse(word.text());
    if (address == null) {
      reportNotAnAddress(word);
    } else if (family == 0) {
      family = address instanceof Inet6Address ? 6 : 4;
    } else if ((family == 6) != address instanceof Inet6Address) {
      args.diagnostics()
          .error(
              word.at(),
              "address-family",
              word.text() + " has a different address family from the route",
              "the route is ignored",
              "");
      invalid = true;
    }
    return address;
  }

  private @Nullable InetAddress viaAddress() {
    boolean forced = args.take("inet") || args.take("inet6");
    ConfigToken word = args.require("an address after via");
    if (word == null) {
      return null;
    }
    if (forced) {
      InetAddress address = AddressLiterals.parse(word.text());
      if (address == null) {
        reportNotAnAddress(word);
      }
      return address;
    }
    return address(word);
  }

  private void reportNotAnAddress(ConfigToken word) {
    invalid = true;
    args.diagnostics()
        .error(
            word.at(),
            "not-an-address",
            "'" + word.text() + "' is not an IP address",
            "the route is ignored",
            "");
  }

  private @Nullable Prefix prefix(@Nullable ConfigToken word) {
    if (word == null) {
      return null;
    }
    Prefix prefix = prefix(args, word);
    if (prefix == null) {
      reportNotAnAddress(word);
    } else if (family == 0) {
      family = prefix.address() instanceof Inet4Address ? 4 : 6;
    }
    return prefix;
  }

  /**
   * Parses {@code ADDRESS[/LENGTH]}, and returns null if the address is invalid. An invalid length
   * is reported and replaced by 32 or 128.
   */
  static @Nullable Prefix prefix(LineArguments args, ConfigToken word) {
    String text = word.text();
    int slash = text.indexOf('/');
    InetAddress address = AddressLiterals.parse(slash < 0 ? text : text.substring(0, slash));
    if (address == null) {
      return null;
    }
    int full = address instanceof Inet4Address ? 32 : 128;
    if (slash < 0) {
      return new Prefix(address, full);
    }
    LineArguments named =
        new LineArguments(args.context(), "prefix length", full + " is used", args.tokens(), 0);
    Long length =
        ValueTypes.integer(
            named,
            new ConfigToken(
                text.substring(slash + 1), word.line(), word.from() + slash + 1, word.to(), false),
            0,
            full);
    return new Prefix(address, length == null ? full : length.intValue());
  }

  private @Nullable String device() {
    ConfigToken word = args.require("an interface");
    if (word == null) {
      return null;
    }
    InterfaceNameValidator.check(args.context(), word);
    return word.text();
  }

  private void parseDestination(ConfigToken word) {
    String text = word.text();
    if (!haveDestination && Set.of("default", "any", "all", "default6").contains(text)) {
      if (text.equals("default6")) {
        warnDeprecated(word, "inet6 default");
        family = 6;
      }
      haveDestination = true;
      return;
    }
    Prefix prefix = haveDestination ? null : prefix(args, word);
    if (prefix == null) {
      invalid = true;
      args.diagnostics()
          .error(
              word.at(),
              "unknown-option",
              "'" + text + "' is neither an address nor a route option",
              "the route is ignored",
              "DESTINATION via ADDRESS dev INTERFACE …");
      return;
    }
    haveDestination = true;
    if (family == 0) {
      family = prefix.address() instanceof Inet4Address ? 4 : 6;
    }
    destination = prefix.length() == 0 ? null : prefix;
  }

  private void parseNextHop() {
    InetAddress via = null;
    String hopDevice = null;
    int weight = 1;
    boolean link = false;
    String hopRealms = null;
    String encap = "";
    ConfigToken word;
    while ((word = args.peek()) != null && !word.text().equals("nexthop")) {
      args.poll();
      switch (word.text()) {
        case "via" -> via = viaAddress();
        case "dev" -> hopDevice = device();
        case "weight" -> {
          ConfigToken number = args.require("a weight 1..256");
          Long value = number == null ? null : ValueTypes.integer(args, number, 1, 256);
          weight = value == null ? 1 : value.intValue();
        }
        case "onlink" -> link = true;
        case "realms" -> hopRealms = Iproute2Names.realms(args, text(args.require("realms")));
        case "encap" -> encap = readUntilNextHop();
        default -> {
          args.diagnostics()
              .error(
                  word.at(),
                  "unknown-option",
                  "unknown word '" + word.text() + "' after nexthop",
                  "the route is ignored",
                  "via, dev, weight, onlink, realms, encap");
          invalid = true;
          return;
        }
      }
    }
    hops.add(new NextHop(via, hopDevice, weight, link, hopRealms, encap));
  }
}
