package dev.sluice.discovery;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Arrays;
import java.util.Comparator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A server as its source names it.
 *
 * @param port 0: the source does not say
 * @param weight null: the source does not say
 * @param priority 0, or for the fallbacks of SRV a higher number
 * @param name null: the source does not say
 */
public record FoundServer(
    InetAddress address, int port, @Nullable Integer weight, int priority, @Nullable String name) {

  /** Without a name. */
  public FoundServer(InetAddress address, int port, @Nullable Integer weight, int priority) {
    this(address, port, weight, priority, null);
  }

  /** DNS rotates its records, which must not look like a change. */
  static final Comparator<FoundServer> ORDER =
      Comparator.comparingInt(FoundServer::priority)
          .thenComparing(s -> s.address.getAddress(), Arrays::compareUnsigned)
          .thenComparingInt(FoundServer::port)
          .thenComparing(FoundServer::weight, Comparator.nullsLast(Comparator.reverseOrder()));

  private static final Pattern LINE =
      Pattern.compile(
          "(\\d+(?:\\.\\d+){3}|[0-9a-f.]*:[0-9a-f:.]+)(?: (\\d{1,5}))?(?: weight (\\d{1,9}))?"
              + "(?: priority (\\d{1,5}))?(?: name ([\\w./-]+))?");

  /**
   * Reads what {@link #line} wrote.
   *
   * @throws IllegalArgumentException it is something else
   */
  public static FoundServer parse(String line) {
    Matcher parts = LINE.matcher(line);
    if (!parts.matches() || number(parts.group(2)) > 65535) {
      throw new IllegalArgumentException("no server: " + line);
    }
    return new FoundServer(
        InetAddress.ofLiteral(parts.group(1)),
        number(parts.group(2)),
        parts.group(3) == null ? null : Integer.valueOf(parts.group(3)),
        number(parts.group(4)),
        parts.group(5));
  }

  private static int number(@Nullable String digits) {
    return digits == null ? 0 : Integer.parseInt(digits);
  }

  /** As it is stored. Older versions skip a line with a priority, as they know no fallbacks. */
  public String line() {
    return Addresses.text(address)
        + (port == 0 ? "" : " " + port)
        + (weight == null ? "" : " weight " + weight)
        + (priority == 0 ? "" : " priority " + priority)
        + (name == null ? "" : " name " + name);
  }

  InetSocketAddress endpoint() {
    return new InetSocketAddress(address, port);
  }

  FoundServer withPriority(int other) {
    return new FoundServer(address, port, weight, other, name);
  }
}
