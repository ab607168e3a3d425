package dev.sluice.config.read.service;

import dev.sluice.config.model.service.VirtualServerGroup.Entry;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueTypes;
import dev.sluice.config.text.ConfigToken;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;

/**
 * Parses the lines of a {@code virtual_server_group} block into a {@link ServiceGroupBuilder}. Each
 * line is a firewall mark, or an address, range or network with an optional port.
 */
final class ServiceGroupLineParser {
  private ServiceGroupLineParser() {}

  static void parseLine(ServiceGroupBuilder group, LineArguments args) {
    ConfigToken word = args.poll();
    if (word == null) {
      return;
    }
    group.hasLines = true;
    if (word.text().equals("fwmark")) {
      mark(group, args);
      return;
    }
    Entry entry = range(group, args, word);
    if (entry != null) {
      group.entries.add(entry);
    }
  }

  private static void mark(ServiceGroupBuilder group, LineArguments args) {
    ConfigToken number = args.require("a firewall mark");
    Long mark = number == null ? null : ValueTypes.integer(args, number, 0, 0xffffffffL);
    int family = args.take("inet") ? 4 : args.take("inet6") ? 6 : 0;
    if (mark != null) {
      group.entries.add(new Entry.Mark(mark, family));
    }
  }

  private static @Nullable Entry range(
      ServiceGroupBuilder group, LineArguments args, ConfigToken word) {
    String text = word.text();
    InetAddress first = AddressLiterals.host(text);
    if (first == null) {
      return skipLine(
          args,
          word,
          "'" + text + "' is not an address or range of a virtual_server_group",
          VirtualServerKeywordTable.TABLE.find(text) != null
              ? "'" + text + "' belongs in: virtual_server group " + group.name + " {"
              : "ADDRESS, ADDRESS-LAST or ADDRESS/LENGTH, then a port; or fwmark NUMBER");
    }
    int slash = text.indexOf('/');
    int dash = slash < 0 ? text.indexOf('-') : -1;
    InetAddress last = first;
    if (dash >= 0) {
      last = PortAndRangeParser.parseRangeEnd(first, text.substring(dash + 1));
      if (last == null) {
        return skipLine(
            args,
            word,
            "the end of the range '" + text + "' is not after its first address",
            first instanceof Inet4Address
                ? "10.0.0.1-5 or 10.0.0.1-10.0.1.5"
                : "2001:db8::1-ff or 2001:db8::1-2001:db8::ff");
      }
    } else if (slash >= 0) {
      last = lastAddressOfNetwork(first, text.substring(slash + 1));
      if (last == null) {
        return skipLine(
            args,
            word,
            "'" + text + "' is not a valid network address",
            "write a single address without a prefix length: "
                + text.substring(0, slash)
                + "; write a network like 10.0.0.0/24");
      }
    }
    Integer port = PortAndRangeParser.parseOptionalPort(args, "the line is skipped");
    return port == null ? null : new Entry.Range(first, last, port);
  }

  private static @Nullable Entry skipLine(
      LineArguments args, ConfigToken word, String message, String remedy) {
    args.takeRemaining();
    args.diagnostics().error(word.at(), "not-an-address", message, "the line is skipped", remedy);
    return null;
  }

  /**
   * Returns the last address of the network whose prefix length is {@code text}. Returns null if
   * the length is invalid, or if {@code first} has host bits set.
   */
  private static @Nullable InetAddress lastAddressOfNetwork(InetAddress first, String text) {
    byte[] bytes = first.getAddress();
    int bits = bytes.length * 8;
    if (!text.matches("\\d{1,3}") || text.matches("0+") || Integer.parseInt(text) > bits) {
      return null;
    }
    for (int bit = Integer.parseInt(text); bit < bits; bit++) {
      int mask = 0x80 >> (bit & 7);
      if ((bytes[bit >> 3] & mask) != 0) {
        return null;
      }
      bytes[bit >> 3] |= (byte) mask;
    }
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      return null;
    }
  }
}
