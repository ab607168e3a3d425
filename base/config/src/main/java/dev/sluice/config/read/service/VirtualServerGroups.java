package dev.sluice.config.read.service;

import dev.sluice.config.model.service.VirtualServerGroup;
import dev.sluice.config.model.service.VirtualServerGroup.Entry;
import dev.sluice.config.read.ConfigurationBuilder;
import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Types;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Word;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The lines of {@code virtual_server_group}. */
public final class VirtualServerGroups {
  private VirtualServerGroups() {}

  /** A group while it is read. */
  public static final class Builder {
    final String name;
    final TextSpan at;
    final List<Entry> entries = new ArrayList<>();
    boolean written;

    Builder(String name, TextSpan at) {
      this.name = name;
      this.at = at;
    }

    public VirtualServerGroup build() {
      return new VirtualServerGroup(name, entries);
    }
  }

  /** The service's address; of a group that of its first entry, where it is checked. */
  public static @Nullable InetAddress firstAddress(
      ConfigurationBuilder config, VirtualServerBuilder of) {
    return switch (of.head) {
      case VirtualServerBuilder.Head.Address(InetAddress address, int _) -> address;
      case VirtualServerBuilder.Head.Mark _ -> null;
      case VirtualServerBuilder.Head.Group(String name) -> {
        Builder group = config.serverGroups.get(name);
        yield group != null
                && !group.entries.isEmpty()
                && group.entries.getFirst() instanceof Entry.Range(var first, var _, int _)
            ? first
            : null;
      }
    };
  }

  static void line(Builder group, Args args) {
    Word word = args.poll();
    if (word == null) {
      return;
    }
    group.written = true;
    if (word.text().equals("fwmark")) {
      mark(group, args);
      return;
    }
    Entry entry = range(group, args, word);
    if (entry != null) {
      group.entries.add(entry);
    }
  }

  private static void mark(Builder group, Args args) {
    Word number = args.require("a firewall mark");
    Long mark = number == null ? null : Types.integer(args, number, 0, 0xffffffffL);
    int family = args.take("inet") ? 4 : args.take("inet6") ? 6 : 0;
    if (mark != null) {
      group.entries.add(new Entry.Mark(mark, family));
    }
  }

  private static @Nullable Entry range(Builder group, Args args, Word word) {
    String text = word.text();
    InetAddress first = AddressLiterals.host(text);
    if (first == null) {
      return dropped(
          args,
          word,
          "'" + text + "' is not an address or range of a virtual_server_group",
          VirtualServerTable.TABLE.find(text) != null
              ? "'" + text + "' belongs into: virtual_server group " + group.name + " {"
              : "ADDRESS, ADDRESS-LAST or ADDRESS/LENGTH, then a port; or fwmark NUMBER");
    }
    int slash = text.indexOf('/');
    int dash = slash < 0 ? text.indexOf('-') : -1;
    InetAddress last = first;
    if (dash >= 0) {
      last = rangeEnd(first, text.substring(dash + 1));
      if (last == null) {
        return dropped(
            args,
            word,
            "the end of the range '" + text + "' is not after its first address",
            first instanceof Inet4Address
                ? "10.0.0.1-5 or 10.0.0.1-10.0.1.5"
                : "2001:db8::1-ff or 2001:db8::1-2001:db8::ff");
      }
    } else if (slash >= 0) {
      last = blockEnd(first, text.substring(slash + 1));
      if (last == null) {
        return dropped(
            args,
            word,
            "'" + text + "' is not how a network begins",
            "one address has no length here: "
                + text.substring(0, slash)
                + "; a network begins like 10.0.0.0/24");
      }
    }
    Integer port = VirtualServerTable.port(args, "the line is skipped");
    return port == null ? null : new Entry.Range(first, last, port);
  }

  private static @Nullable Entry dropped(Args args, Word word, String message, String remedy) {
    args.rest();
    args.diagnostics().error(word.at(), "not-an-address", message, "the line is skipped", remedy);
    return null;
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

  /** The last address of a network; null when the first one is not that of a network. */
  private static @Nullable InetAddress blockEnd(InetAddress first, String text) {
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
