package dev.sluice.config.table;

import dev.sluice.config.text.ConfigToken;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses IPv4 and IPv6 address literals in the configuration. It never resolves a host name. */
public final class AddressLiterals {
  private AddressLiterals() {}

  /** Parses an address literal, or returns null if the text is not one. */
  public static @Nullable InetAddress parse(String text) {
    if (text.indexOf(':') >= 0) {
      if (text.indexOf('%') >= 0 || text.indexOf('[') >= 0 || text.length() > 45) {
        return null;
      }
      try {
        return java.net.Inet6Address.ofLiteral(text);
      } catch (IllegalArgumentException e) {
        return null;
      }
    }
    int dots = 0;
    int digits = 0;
    int value = 0;
    int bits = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '.') {
        if (digits == 0) {
          return null;
        }
        bits = (bits << 8) | value;
        dots++;
        digits = 0;
        value = 0;
      } else if (c >= '0' && c <= '9' && digits < 3) {
        if (digits > 0 && value == 0) {
          return null; // A leading zero would mean octal to some and decimal to others.
        }
        value = value * 10 + (c - '0');
        digits++;
        if (value > 255) {
          return null;
        }
      } else {
        return null;
      }
    }
    return dots == 3 && digits > 0 ? ofBytes((bits << 8) | value) : null;
  }

  /**
   * Parses an address and ignores a trailing prefix length or range end, as in {@code 10.0.0.2/24}.
   * keepalived does the same wherever it expects a single address ({@code inet_stosockaddr}).
   */
  public static @Nullable InetAddress host(String text) {
    int dash = text.indexOf('-');
    int end = dash >= 0 ? dash : text.indexOf('/');
    return parse(end < 0 ? text : text.substring(0, end));
  }

  /** Like {@link #host(String)}, but warns if the token is an address range. */
  public static @Nullable InetAddress host(LineArguments args, ConfigToken token) {
    InetAddress address = host(token.text());
    if (address != null && token.text().indexOf('-') >= 0) {
      args.diagnostics()
          .lint(
              token.at(),
              "range",
              "'" + token.text() + "' is a range, and one address is expected",
              "only the first one is used, as by keepalived",
              "ranges belong into a virtual_server_group");
    }
    return address;
  }

  private static InetAddress ofBytes(int bits) {
    byte[] bytes = {(byte) (bits >> 24), (byte) (bits >> 16), (byte) (bits >> 8), (byte) bits};
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalStateException("four bytes are an address", e);
    }
  }

  /** The value type of a keyword that takes an IPv4 or IPv6 address. */
  record Type() implements ValueType<InetAddress> {
    @Override
    public String syntax() {
      return "ADDRESS";
    }

    @Override
    public @Nullable InetAddress read(LineArguments args) {
      ConfigToken token = args.require("an address");
      if (token == null) {
        return null;
      }
      InetAddress address = host(args, token);
      if (address == null) {
        args.invalid(
            token,
            "not-an-address",
            "'" + token.text() + "' is not an IP address",
            "write an IPv4 or IPv6 address, not a name");
      }
      return address;
    }

    @Override
    public List<String> validExamples() {
      return List.of("10.0.0.1", "10.0.0.1/24", "2001:db8::1");
    }

    @Override
    public List<String> invalidExamples() {
      return List.of("10.0.0.300", "example", "10.0.0");
    }
  }
}
