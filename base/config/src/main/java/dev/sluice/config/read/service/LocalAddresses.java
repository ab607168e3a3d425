package dev.sluice.config.read.service;

import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.LineReader;
import dev.sluice.config.text.Word;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Addresses that servers see, one or more in a line: {@code 192.0.2.5 192.0.2.8-11}. */
final class LocalAddresses implements ValueType<List<InetAddress>> {
  /** As many as DPVS takes in one range. */
  private static final int MOST = 255;

  /** Ranges are the one way in which a short text from outside can become a large service. */
  private static final int MOST_FROM_OUTSIDE = 1024;

  /** The keywords of a virtual_server that name them. */
  static void rows(Block<VirtualServerBuilder> table) {
    table
        .rowAt("local_address", new LocalAddresses(), LocalAddresses::add)
        .since("sluice")
        .standard("a virtual address on the way to the server, else the director's own")
        .fromOutside()
        .meaning(
            "With lb_kind FNAT: the source addresses of packets to the servers; may be"
                + " repeated. Each supports about 36,000 connections per server.");
    table
        .rowAt(
            "laddr_group_name",
            Types.samples(Types.text("NAME"), List.of(), List.of()),
            (b, v, a) -> b.localAddressGroups.add(a.words().get(1)))
        .since("sluice")
        .meaning("The same, by the name of a local_address_group.");
  }

  private static void add(VirtualServerBuilder b, List<InetAddress> addresses, Args args) {
    b.localAddresses.addAll(addresses);
    LineReader reader = args.context().reader();
    if (reader.isFromOutside() && b.localAddresses.size() > MOST_FROM_OUTSIDE) {
      reader.refuse(
          args.at(),
          "there are more than " + MOST_FROM_OUTSIDE + " local addresses",
          "write this service into the configuration file");
    }
  }

  @Override
  public String syntax() {
    return "ADDRESS|ADDRESS-LAST…";
  }

  @Override
  public @Nullable List<InetAddress> read(Args args) {
    Word word = args.require("an address");
    List<InetAddress> all = new ArrayList<>();
    while (word != null) {
      List<InetAddress> some = range(args, word);
      if (some == null) {
        args.rest();
        return null;
      }
      all.addAll(some);
      word = args.poll();
    }
    return all.isEmpty() ? null : all;
  }

  /** An address, or all from one to another; null: the word is neither, which is reported. */
  static @Nullable List<InetAddress> range(Args args, Word word) {
    String text = word.text();
    int dash = text.indexOf('-');
    InetAddress first = AddressLiterals.parse(dash < 0 ? text : text.substring(0, dash));
    if (first == null || first.isAnyLocalAddress() || first.isMulticastAddress()) {
      args.invalid(
          word,
          "not-an-address",
          "'" + text + "' is not an address that this machine can have",
          "ADDRESS or ADDRESS-LAST: 192.0.2.5, 192.0.2.8-11");
      return null;
    }
    InetAddress last =
        dash < 0 ? first : VirtualServerGroups.rangeEnd(first, text.substring(dash + 1));
    List<InetAddress> all = last == null ? null : between(first, last);
    if (all == null) {
      args.invalid(
          word,
          "not-a-range",
          "'" + text + "' is not a range of up to " + MOST + " addresses",
          "192.0.2.8-11 or 192.0.2.8-192.0.2.11; 2001:db8::8-b");
    }
    return all;
  }

  /** Null: there are too many. */
  static @Nullable List<InetAddress> between(InetAddress first, InetAddress last) {
    var at = new BigInteger(1, first.getAddress());
    int more =
        new BigInteger(1, last.getAddress()).subtract(at).min(BigInteger.valueOf(MOST)).intValue();
    if (more >= MOST) {
      return null;
    }
    List<InetAddress> all = new ArrayList<>();
    for (int i = 0; i <= more; i++) {
      all.add(address(at.add(BigInteger.valueOf(i)), first.getAddress().length));
    }
    return all;
  }

  private static InetAddress address(BigInteger number, int length) {
    byte[] digits = number.toByteArray();
    byte[] bytes = new byte[length];
    int used = Math.min(digits.length, length);
    System.arraycopy(digits, digits.length - used, bytes, length - used, used);
    try {
      return InetAddress.getByAddress(bytes);
    } catch (UnknownHostException e) {
      throw new IllegalStateException(Arrays.toString(bytes) + " are an address", e);
    }
  }

  @Override
  public List<String> accepted() {
    return List.of("192.0.2.5", "192.0.2.5 2001:db8::5", "192.0.2.8-11");
  }

  @Override
  public List<String> refused() {
    return List.of("192.0.2.5/24", "192.0.2.8-7", "eth0", "0.0.0.0", "10.0.0.0-10.0.2.0");
  }
}
