package dev.sluice.config.read.service;

import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.Word;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Parts of lines that several keywords of services have. */
final class ServiceSyntax {
  private ServiceSyntax() {}

  /** An optional port, where 0 says as much as none; null when it is written and cannot be one. */
  static @Nullable Integer port(Args args, String consequence) {
    Word word = args.poll();
    if (word == null) {
      return 0;
    }
    Long number = Types.beginning(word.text());
    Integer port = number == null || number < 0 || number > 65535 ? null : number.intValue();
    if (port == null || !Types.isNumber(word.text())) {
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
   * The end of a range: a whole address, or the last byte (IPv4) or word (IPv6, hexadecimal) of
   * one; null when it is not behind the first.
   */
  static @Nullable InetAddress rangeEnd(InetAddress first, String text) {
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
