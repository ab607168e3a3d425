package dev.sluice.config.table;

import dev.sluice.config.text.Word;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Literal addresses. */
public final class AddressLiterals {
  private AddressLiterals() {}

  /** A literal address; null for anything else. Names are never looked up. */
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
   * The address of a word that may have a length or the end of a range behind it, {@code
   * 10.0.0.2/24}: keepalived passes over that wherever one address stands ({@code
   * inet_stosockaddr}).
   */
  public static @Nullable InetAddress host(String text) {
    int dash = text.indexOf('-');
    int end = dash >= 0 ? dash : text.indexOf('/');
    return parse(end < 0 ? text : text.substring(0, end));
  }

  /** {@link #host(String)}, with a warning where the word names more than one address. */
  public static @Nullable InetAddress host(Args args, Word word) {
    InetAddress address = host(word.text());
    if (address != null && word.text().indexOf('-') >= 0) {
      args.diagnostics()
          .lint(
              word.at(),
              "range",
              "'" + word.text() + "' is a range, and one address is expected",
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

  /** An IPv4 or IPv6 address. */
  record Type() implements ValueType<InetAddress> {
    @Override
    public String syntax() {
      return "ADDRESS";
    }

    @Override
    public @Nullable InetAddress read(Args args) {
      Word word = args.require("an address");
      if (word == null) {
        return null;
      }
      InetAddress address = host(args, word);
      if (address == null) {
        args.invalid(
            word,
            "not-an-address",
            "'" + word.text() + "' is not an IP address",
            "write an IPv4 or IPv6 address, not a name");
      }
      return address;
    }

    @Override
    public List<String> accepted() {
      return List.of("10.0.0.1", "10.0.0.1/24", "2001:db8::1");
    }

    @Override
    public List<String> refused() {
      return List.of("10.0.0.300", "example", "10.0.0");
    }
  }
}
