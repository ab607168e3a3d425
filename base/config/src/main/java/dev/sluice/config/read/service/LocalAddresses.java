package dev.sluice.config.read.service;

import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.Args;
import dev.sluice.config.table.ValueType;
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
    InetAddress last = dash < 0 ? first : ServiceSyntax.rangeEnd(first, text.substring(dash + 1));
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
