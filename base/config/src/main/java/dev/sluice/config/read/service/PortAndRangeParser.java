package dev.sluice.config.read.service;

import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Parses two kinds of arguments that several keywords of services share: an optional port, and the
 * end of an address range.
 */
final class PortAndRangeParser {
  private PortAndRangeParser() {}

  /**
   * Parses an optional port. Returns 0 if there is none, or null, after reporting an error, if the
   * token is not a valid port.
   *
   * @param consequence the part of the error message that says what happens, such as "the line is
   *     skipped"
   */
  static @Nullable Integer parseOptionalPort(LineArguments args, String consequence) {
    ConfigToken word = args.poll();
    if (word == null) {
      return 0;
    }
    String text = word.text();
    // A plain number needs no pattern, which would be slow for a hundred thousand servers.
    boolean plain =
        ValueTypes.isNumber(text)
            && text.length() <= 5
            && text.charAt(0) > ' '
            && text.charAt(0) <= '9';
    Long number = plain ? Long.valueOf(text) : ValueTypes.leadingNumber(text);
    Integer port = number == null || number < 0 || number > 65535 ? null : number.intValue();
    if (port == null || !ValueTypes.isNumber(word.text())) {
      args.diagnostics()
          .error(
              word.at(),
              "out-of-range",
              "'" + word.text() + "' is not a port",
              port == null ? consequence : port + " is used",
              port == null ? "a number from 1 to 65535 is expected" : "write " + port);
    }
    return port;
  }

  /**
   * Parses the part of an address range after the dash, and returns the last address. The text is
   * either a full address, or only the last byte (IPv4, decimal) or the last 16 bits (IPv6,
   * hexadecimal), as in {@code 192.0.2.8-11}.
   *
   * <p>Returns null if the text is invalid or the end is less than {@code first}. The short form
   * must also differ from {@code first}.
   */
  static @Nullable InetAddress parseRangeEnd(InetAddress first, String text) {
    byte[] bytes = first.getAddress();
    if (text.indexOf('.') >= 0 || text.indexOf(':') >= 0) {
      InetAddress last = AddressLiterals.parse(text);
      return last != null
              && last.getAddress().length == bytes.length
              && Arrays.compareUnsigned(last.getAddress(), bytes) >= 0
          ? last
          : null;
    }
    try {
      if (first instanceof Inet4Address) {
        int end = Integer.parseInt(text);
        if (end > 255 || end <= (bytes[3] & 255)) {
          return null;
        }
        bytes[3] = (byte) end;
      } else {
        int end = Integer.parseInt(text, 16);
        if (end > 0xffff || end <= ((bytes[14] & 255) << 8 | (bytes[15] & 255))) {
          return null;
        }
        bytes[14] = (byte) (end >> 8);
        bytes[15] = (byte) end;
      }
      return InetAddress.getByAddress(bytes);
    } catch (NumberFormatException | UnknownHostException e) {
      return null;
    }
  }
}
