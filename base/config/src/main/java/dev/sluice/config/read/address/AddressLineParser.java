package dev.sluice.config.read.address;

import dev.sluice.config.model.address.Prefix;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Parses one line of {@code virtual_ipaddress}, {@code virtual_ipaddress_excluded} or {@code
 * static_ipaddress}. The syntax is {@code ADDRESS[/LENGTH] [options]}, with options like those of
 * {@code ip address}. An invalid option is reported, and the address is kept.
 */
public final class AddressLineParser {

  private AddressLineParser() {}

  /**
   * A parsed address line.
   *
   * @param word the token that contains the address, for diagnostics
   * @param disputed whether an option has an error for which keepalived would drop the address,
   *     although sluice keeps it
   */
  public record Parsed(VirtualAddress address, ConfigToken word, boolean disputed) {}

  /**
   * Parses one line. Returns null if it has no valid address.
   *
   * @param trackGroups the track groups that a static address may name, or null if the address is
   *     not static
   */
  public static @Nullable Parsed read(LineArguments args, @Nullable Set<String> trackGroups) {
    ConfigToken word = args.tolerant().poll();
    if (word == null) {
      return null;
    }
    String text = word.text();
    int slash = text.indexOf('/');
    InetAddress address = AddressLiterals.parse(slash < 0 ? text : text.substring(0, slash));
    if (address == null) {
      args.diagnostics()
          .error(
              word.at(),
              "not-an-address",
              "'" + text + "' is not an IP address",
              "the line is skipped",
              "write ADDRESS/LENGTH, for example 192.0.2.10/24");
      skip(args);
      return null;
    }
    boolean v4 = address instanceof Inet4Address;
    int full = v4 ? 32 : 128;
    int length = full;
    if (slash >= 0) {
      LineArguments lengthArgs =
          new LineArguments(args.context(), "prefix length", full + " is used", args.tokens(), 0);
      ConfigToken lengthWord =
          new ConfigToken(
              text.substring(slash + 1), word.line(), word.from() + slash + 1, word.to(), false);
      Long given = ValueTypes.integer(lengthArgs, lengthWord, 0, full);
      length = given == null ? full : given.intValue();
    }
    return parseOptions(args, word, address, length, trackGroups);
  }

  private static @Nullable Parsed parseOptions(
      LineArguments args,
      ConfigToken word,
      InetAddress address,
      int length,
      @Nullable Set<String> trackGroups) {
    boolean v4 = address instanceof Inet4Address;
    Prefix peer = null;
    boolean home = false;
    boolean noDad = false;
    boolean manageTemporary = false;
    boolean autoJoin = false;
    Duration preferred = null;
    boolean useVmac = false;
    String trackGroup = null;
    String device = null;
    String label = null;
    InetAddress broadcast = null;
    int scope = 0;
    boolean noPrefixRoute = false;
    boolean tracked = true;

    boolean keepalivedWouldDrop = false;
    ConfigToken option;
    while ((option = args.poll()) != null) {
      switch (option.text()) {
        case "dev" -> {
          ConfigToken value = args.require("an interface after dev");
          if (value != null && device != null) {
            args.diagnostics()
                .error(value.at(), "given-twice", "dev is given twice", "it is ignored", "");
            keepalivedWouldDrop = true;
          } else if (value == null) {
            keepalivedWouldDrop = true;
          } else {
            device = value.text();
            InterfaceNameValidator.check(args.context(), value);
          }
        }
        case "label" -> {
          ConfigToken value = args.require("a label");
          if (value != null && value.text().length() > 15) {
            args.diagnostics()
                .error(
                    value.at(),
                    "too-long",
                    "label '" + value.text() + "' is longer than 15 characters",
                    "it is ignored",
                    "");
          } else if (value != null) {
            label = value.text();
          }
          keepalivedWouldDrop |= label == null;
        }
        case "brd", "broadcast" -> {
          ConfigToken value = args.require("a broadcast address, + or -");
          broadcast = value == null ? null : parseBroadcast(args, value, address, length);
          keepalivedWouldDrop |= broadcast == null;
        }
        case "scope" -> {
          ConfigToken value = args.require("a scope");
          Integer found = value == null ? null : parseScope(args, value, v4);
          scope = found == null ? 0 : found;
          keepalivedWouldDrop |= value == null;
        }
        case "peer" -> {
          ConfigToken value = args.require("an address after peer");
          keepalivedWouldDrop |= value == null;
          peer = value == null ? null : RouteLineParser.prefix(args, value);
          if (value != null && peer == null) {
            args.diagnostics()
                .error(
                    value.at(),
                    "not-an-address",
                    "peer '" + value.text() + "' is not an IP address",
                    "it is ignored",
                    "");
          }
        }
        case "preferred_lft" -> {
          ConfigToken value = args.require("forever or seconds");
          keepalivedWouldDrop |= value == null;
          preferred = value == null ? null : parseLifetime(args, value);
        }
        case "track_group" -> {
          ConfigToken value = args.require("a track group");
          trackGroup = value == null ? null : TrackGroupOption.resolve(args, value, trackGroups);
        }
        case "noprefixroute" -> noPrefixRoute = true;
        case "no_track" -> tracked = false;
        case "home" -> home = true;
        case "-nodad" -> noDad = true;
        case "mngtmpaddr" -> manageTemporary = true;
        case "autojoin" -> autoJoin = true;
        case "use_vmac" -> useVmac = true;
        default ->
            args.diagnostics()
                .error(
                    option.at(),
                    "unknown-option",
                    "unknown word '" + option.text() + "' in an address line",
                    "it is skipped",
                    "options are dev, label, brd, scope, peer, noprefixroute, no_track …");
      }
    }
    if (label != null && !v4) {
      args.diagnostics()
          .error(
              word.at(),
              "label-ipv6",
              "an IPv6 address has no label",
              "the label is ignored",
              "leave it out");
      label = null;
    }
    VirtualAddress.Flags flags =
        new VirtualAddress.Flags(
            noPrefixRoute,
            home,
            noDad,
            manageTemporary,
            autoJoin,
            tracked,
            useVmac,
            false,
            /* permanent= */ false);
    return new Parsed(
        new VirtualAddress(
            address,
            length,
            peer == null
                ? VirtualAddress.Peer.none()
                : new VirtualAddress.Peer(peer.address(), peer.length()),
            device,
            label,
            broadcast,
            scope,
            flags.equals(VirtualAddress.Flags.defaults()) ? VirtualAddress.Flags.defaults() : flags,
            preferred,
            trackGroup),
        word,
        keepalivedWouldDrop);
  }

  private static @Nullable Duration parseLifetime(LineArguments args, ConfigToken word) {
    // The kernel represents an infinite lifetime as 0xffffffff seconds.
    if (word.text().equals("forever")) {
      return Duration.ofSeconds(0xffffffffL);
    }
    LineArguments named = new LineArguments(args.context(), "preferred_lft", "", args.tokens(), 0);
    Long seconds = ValueTypes.integer(named, word, 0, 0xffffffffL);
    return seconds == null ? null : Duration.ofSeconds(seconds);
  }

  private static void skip(LineArguments args) {
    args.takeRemaining();
  }

  private static @Nullable Integer parseScope(LineArguments args, ConfigToken word, boolean v4) {
    if (!v4) {
      args.diagnostics()
          .error(
              word.at(),
              "scope-ipv6",
              "the scope of an IPv6 address cannot be set",
              "the scope is ignored",
              "leave it out");
      return null;
    }
    Integer scope = Iproute2Names.SCOPES.get(word.text());
    if (scope == null) {
      scope = args.context().routeNumber("rt_scopes", word.text()).orElse(null);
    }
    if (scope == null && word.text().matches("\\d{1,3}") && Integer.parseInt(word.text()) < 256) {
      scope = Integer.valueOf(word.text());
    }
    if (scope == null) {
      args.diagnostics()
          .error(
              word.at(),
              "unknown-value",
              "unknown scope '" + word.text() + "'",
              "it is ignored",
              "global, site, link, host or a number");
    }
    return scope;
  }

  private static @Nullable InetAddress parseBroadcast(
      LineArguments args, ConfigToken word, InetAddress address, int length) {
    if (!(address instanceof Inet4Address)) {
      args.diagnostics()
          .error(word.at(), "brd-ipv6", "IPv6 has no broadcast", "it is ignored", "leave it out");
      return null;
    }
    // As in "ip address", + sets all host bits of the address, and - clears them.
    boolean ones = word.text().equals("+");
    if (ones || word.text().equals("-")) {
      byte[] bytes = address.getAddress();
      for (int bit = length; bit < 32; bit++) {
        int mask = 0x80 >> (bit & 7);
        bytes[bit >> 3] = (byte) (ones ? bytes[bit >> 3] | mask : bytes[bit >> 3] & ~mask);
      }
      try {
        return InetAddress.getByAddress(bytes);
      } catch (java.net.UnknownHostException e) {
        throw new IllegalStateException(e);
      }
    }
    InetAddress given = AddressLiterals.parse(word.text());
    if (!(given instanceof Inet4Address)) {
      args.invalid(word, "not-an-address", "'" + word.text() + "' is not an IPv4 address", "");
      return null;
    }
    return given;
  }
}
