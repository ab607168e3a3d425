package dev.sluice.config.read.service;

import dev.sluice.config.table.AddressLiterals;
import dev.sluice.config.table.LineArguments;
import dev.sluice.config.table.ValueType;
import dev.sluice.config.text.ConfigToken;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses a list of local addresses for full NAT, which are the source addresses toward the real
 * servers. Each token is an address or a range, as in {@code 192.0.2.5 192.0.2.8-11}.
 */
final class LocalAddressListType implements ValueType<List<InetAddress>> {
  /**
   * The maximum number of addresses in one range. The DPVS load balancer, from which this syntax
   * comes, has the same limit.
   */
  private static final int MAX_RANGE_SIZE = 255;

  @Override
  public String syntax() {
    return "ADDRESS|ADDRESS-LAST…";
  }

  @Override
  public @Nullable List<InetAddress> read(LineArguments args) {
    ConfigToken word = args.require("an address");
    List<InetAddress> all = new ArrayList<>();
    while (word != null) {
      List<InetAddress> some = parseRange(args, word);
      if (some == null) {
        // Discard the rest of the line.
        args.takeRemaining();
        return null;
      }
      all.addAll(some);
      word = args.poll();
    }
    return all.isEmpty() ? null : all;
  }

  /**
   * Parses one address or range, and returns all addresses in it. Returns null, after reporting an
   * error, if the token is invalid.
   */
  static @Nullable List<InetAddress> parseRange(LineArguments args, ConfigToken word) {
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
        dash < 0 ? first : PortAndRangeParser.parseRangeEnd(first, text.substring(dash + 1));
    List<InetAddress> all = last == null ? null : expandRange(first, last);
    if (all == null) {
      args.invalid(
          word,
          "not-a-range",
          "'" + text + "' is not a range of up to " + MAX_RANGE_SIZE + " addresses",
          "192.0.2.8-11 or 192.0.2.8-192.0.2.11; 2001:db8::8-b");
    }
    return all;
  }

  /**
   * Returns all addresses from {@code first} to {@code last}, or null if there are more than {@link
   * #MAX_RANGE_SIZE}.
   */
  static @Nullable List<InetAddress> expandRange(InetAddress first, InetAddress last) {
    var at = new BigInteger(1, first.getAddress());
    int distance =
        new BigInteger(1, last.getAddress())
            .subtract(at)
            .min(BigInteger.valueOf(MAX_RANGE_SIZE))
            .intValue();
    if (distance >= MAX_RANGE_SIZE) {
      return null;
    }
    List<InetAddress> all = new ArrayList<>();
    for (int i = 0; i <= distance; i++) {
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

  /** Returns examples of valid values, for tests. */
  @Override
  public List<String> validExamples() {
    return List.of("192.0.2.5", "192.0.2.5 2001:db8::5", "192.0.2.8-11");
  }

  /** Returns examples of invalid values, for tests. */
  @Override
  public List<String> invalidExamples() {
    return List.of("192.0.2.5/24", "192.0.2.8-7", "eth0", "0.0.0.0", "10.0.0.0-10.0.2.0");
  }
}
