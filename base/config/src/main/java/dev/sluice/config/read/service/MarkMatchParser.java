package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.MarkMatch;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import java.net.InetAddress;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Parses a {@code match} line, which says which packets belong to a service that is selected by a
 * firewall mark. Netfilter sets real marks only after XDP has seen the packet, so the configuration
 * has to describe the packets itself.
 */
final class MarkMatchParser {
  private String device = "";
  private MarkMatch.@Nullable Net source;
  private MarkMatch.@Nullable Net destination;
  private @Nullable Protocol protocol;
  private final int[] sourcePorts = {0, 65535};
  private final int[] ports = {0, 65535};

  /** The value type of {@code match}. It parses each line with a new {@link MarkMatchParser}. */
  static final class Syntax implements ValueType<MarkMatch> {
    @Override
    public String syntax() {
      return SYNTAX;
    }

    @Override
    public @Nullable MarkMatch read(LineArguments args) {
      return new MarkMatchParser().read(args);
    }

    @Override
    public List<String> validExamples() {
      return List.of("port 80", "device eth0 source 198.51.100.0/24 protocol tcp port 80-443");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("port 65536", "source 10.0.0.0/33", "colour red");
    }
  }

  private static final String SYNTAX =
      "[device NAME] [source NET] [destination NET] [protocol tcp|udp|sctp] [source_port N[-N]]"
          + " [port N[-N]]";

  private @Nullable MarkMatch read(LineArguments args) {
    ConfigToken word = args.require("device, source, destination, protocol, source_port or port");
    if (word == null) {
      return null;
    }
    while (word != null) {
      ConfigToken value = args.require("a value for " + word.text());
      if (value == null) {
        return null;
      }
      if (!parseOption(word.text(), value.text())) {
        args.invalid(
            value, "match", "'" + word.text() + " " + value.text() + "' cannot be read", SYNTAX);
        args.takeRemaining();
        return null;
      }
      word = args.poll();
    }
    return new MarkMatch(
        device, source, destination, protocol, sourcePorts[0], sourcePorts[1], ports[0], ports[1]);
  }

  private boolean parseOption(String name, String value) {
    switch (name) {
      case "device" -> device = value;
      case "source" -> {
        source = parseNetwork(value);
        return source != null;
      }
      case "destination" -> {
        destination = parseNetwork(value);
        return destination != null;
      }
      case "protocol" -> {
        protocol =
            switch (value.toLowerCase(Locale.ROOT)) {
              case "tcp" -> Protocol.TCP;
              case "udp" -> Protocol.UDP;
              case "sctp" -> Protocol.SCTP;
              default -> null;
            };
        return protocol != null;
      }
      case "source_port" -> {
        return parsePortRange(value, sourcePorts);
      }
      case "port" -> {
        return parsePortRange(value, ports);
      }
      default -> {
        return false;
      }
    }
    return true;
  }

  private static boolean parsePortRange(String text, int[] into) {
    int dash = text.indexOf('-');
    try {
      into[0] = Integer.parseInt(dash < 0 ? text : text.substring(0, dash));
      into[1] = Integer.parseInt(dash < 0 ? text : text.substring(dash + 1));
    } catch (NumberFormatException e) {
      return false;
    }
    return into[0] >= 0 && into[0] <= into[1] && into[1] <= 65535;
  }

  static MarkMatch.@Nullable Net parseNetwork(String text) {
    int slash = text.indexOf('/');
    InetAddress address = AddressLiterals.parse(slash < 0 ? text : text.substring(0, slash));
    if (address == null) {
      return null;
    }
    int maxBits = address.getAddress().length * 8;
    try {
      int bits = slash < 0 ? maxBits : Integer.parseInt(text.substring(slash + 1));
      return bits < 0 || bits > maxBits ? null : new MarkMatch.Net(address, bits);
    } catch (NumberFormatException e) {
      return null;
    }
  }
}
