package dev.sluice.config.read.service;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;
import dev.sluice.linux.SpellingSuggestions;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses the forwarding method in {@code lb_kind} and {@code lvs_method}: {@code NAT}, {@code DR},
 * {@code FNAT}, or {@code TUN} with its tunnel options.
 */
final class ForwardingMethodType implements ValueType<ForwardingMethodType.Value> {
  /** A forwarding method, and the encapsulation that applies if the method is TUN. */
  record Value(ForwardingMethod method, Tunnel tunnel) {
    static Value of(ForwardingMethod method) {
      return new Value(method, Tunnel.ipip());
    }

    @Override
    public String toString() {
      return method.keyword();
    }
  }

  private static final List<String> NAMES = List.of("NAT", "DR", "TUN", "FNAT");

  @Override
  public String syntax() {
    return "NAT|DR|FNAT|TUN [type ipip|gue port N|gre] [nocsum|csum|remcsum]";
  }

  @Override
  public @Nullable Value read(LineArguments args) {
    ConfigToken word = args.require("NAT, DR, FNAT or TUN");
    if (word == null) {
      return null;
    }
    ConfigToken surplus = args.peek();
    if (surplus != null && List.of("NAT", "DR", "FNAT").contains(word.text())) {
      args.takeRemaining();
      args.diagnostics()
          .error(
              surplus.at(),
              "unknown-option",
              word.text() + " does not take '" + surplus.text() + "'",
              "it is ignored; " + word.text() + " is used",
              "only TUN has options");
    }
    return switch (word.text()) {
      case "NAT" -> Value.of(ForwardingMethod.NAT);
      case "DR" -> Value.of(ForwardingMethod.DR);
      case "FNAT" -> Value.of(ForwardingMethod.FULLNAT);
      case "TUN" -> parseTunnel(args);
      default -> {
        args.invalid(
            word,
            "unknown-value",
            "unknown forwarding method '" + word.text() + "'",
            SpellingSuggestions.forConfigKeyword(word.text(), NAMES)
                .map(near -> "did you mean '" + near + "'?")
                .orElse("NAT, DR, FNAT or TUN, in upper case"));
        yield null;
      }
    };
  }

  private static final Value IPIP = Value.of(ForwardingMethod.TUN);

  /**
   * Parses the options of TUN. As in keepalived, an invalid option results in a plain IPIP tunnel,
   * and not in the default method NAT.
   */
  private static Value parseTunnel(LineArguments args) {
    Tunnel.Type type = Tunnel.Type.IPIP;
    Tunnel.Checksum checksum = Tunnel.Checksum.NONE;
    int port = 0;
    ConfigToken word;
    while ((word = args.poll()) != null) {
      switch (word.text()) {
        case "type" -> {
          ConfigToken name = args.poll();
          switch (name == null ? "" : name.text()) {
            case "ipip" -> type = Tunnel.Type.IPIP;
            case "gue" -> type = Tunnel.Type.GUE;
            case "gre" -> type = Tunnel.Type.GRE;
            default -> {
              return reportAndUseIpip(
                  args,
                  name == null ? word.at() : name.at(),
                  "unknown-value",
                  name == null ? "a tunnel type is missing" : "unknown tunnel type '" + name + "'",
                  "ipip, gue or gre");
            }
          }
        }
        case "port" -> {
          ConfigToken number = args.poll();
          Long value = number == null ? null : ValueTypes.leadingNumber(number.text());
          if (value == null || value < 1 || value > 65535) {
            return reportAndUseIpip(
                args,
                number == null ? word.at() : number.at(),
                "out-of-range",
                number == null ? "a port is missing" : "'" + number + "' is not a port",
                "a number from 1 to 65535 is expected");
          }
          port = value.intValue();
        }
        case "nocsum" -> checksum = Tunnel.Checksum.NONE;
        case "csum" -> checksum = Tunnel.Checksum.CSUM;
        case "remcsum" -> checksum = Tunnel.Checksum.REMCSUM;
        default -> {
          return reportAndUseIpip(
              args,
              word.at(),
              "unknown-option",
              "unknown word '" + word.text() + "' of a tunnel",
              "type, port, csum");
        }
      }
    }
    if ((type == Tunnel.Type.GUE) != (port != 0)) {
      return reportAndUseIpip(
          args,
          args.line(),
          "tunnel-port",
          "a gue tunnel needs a port, and only that",
          "TUN type gue port NUMBER");
    }
    return new Value(ForwardingMethod.TUN, new Tunnel(type, port, checksum));
  }

  private static Value reportAndUseIpip(
      LineArguments args, TextSpan at, String code, String message, String remedy) {
    args.takeRemaining();
    args.diagnostics().error(at, code, message, "TUN type ipip is used", remedy);
    return IPIP;
  }

  @Override
  public List<String> validExamples() {
    return List.of("NAT", "DR", "FNAT", "TUN", "TUN type gue port 6080", "TUN type gre csum");
  }

  @Override
  public List<String> invalidExamples() {
    return List.of("dr", "FULLNAT", "DR x", "TUN type gue");
  }

  @Override
  public List<String> choices() {
    return NAMES;
  }
}
