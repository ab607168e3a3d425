package dev.sluice.discovery;

import dev.sluice.linux.Addresses;
import java.net.InetAddress;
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
 */
public record FoundServer(InetAddress address, int port, @Nullable Integer weight) {
  /** DNS rotates its records, which must not look like a change. */
  static final Comparator<FoundServer> ORDER =
      Comparator.comparing((FoundServer s) -> s.address.getAddress(), Arrays::compareUnsigned)
          .thenComparingInt(FoundServer::port)
          .thenComparing(FoundServer::weight, Comparator.nullsLast(Comparator.reverseOrder()));

  private static final Pattern LINE =
      Pattern.compile("([0-9.]+|[0-9a-fA-F:.]+)(?:\\s+(\\d{1,5}))?(?:\\s+weight\\s+(\\d{1,9}))?");

  /** Reads {@code ADDRESS [PORT] [weight N]}; null: it is something else. */
  public static @Nullable FoundServer parse(String line) {
    Matcher parts = LINE.matcher(line);
    if (!parts.matches() || !parts.group(1).matches("\\d+(\\.\\d+){3}|.*:.*")) {
      return null;
    }
    int port = parts.group(2) == null ? 0 : Integer.parseInt(parts.group(2));
    Integer weight = parts.group(3) == null ? null : Integer.valueOf(parts.group(3));
    try {
      return port > 65535
          ? null
          : new FoundServer(InetAddress.ofLiteral(parts.group(1)), port, weight);
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  /** As {@link #parse} reads it. */
  public String line() {
    return Addresses.text(address)
        + (port == 0 ? "" : " " + port)
        + (weight == null ? "" : " weight " + weight);
  }
}
