package dev.sluice.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * A summary of the IPv6 default routes in the calling thread's network namespace, read from /proc.
 * Diagnostics need it because the kernel removes routes that it has learned from router
 * advertisements when IPv6 forwarding is switched on.
 *
 * @param present whether there is a usable default route
 * @param learned the devices that have a default route from router advertisements (RFC 4861)
 */
public record Ipv6DefaultRoutes(boolean present, List<String> learned) {
  private static final Path TABLE = Path.of("/proc/thread-self/net/ipv6_route");
  private static final Pattern BLANKS = Pattern.compile("\\s+");
  private static final String DEFAULT_ROUTE_PREFIX = "0".repeat(32) + " 00 ";
  private static final int FLAGS_COLUMN = 8;
  private static final int DEVICE_COLUMN = 9;

  /** RTF_REJECT, which marks a route that rejects its packets. */
  private static final long REJECT = 0x0200;

  /** RTF_ADDRCONF, which marks a route that was learned from a router advertisement. */
  private static final long LEARNED = 0x40000;

  public Ipv6DefaultRoutes {
    learned = List.copyOf(learned);
  }

  /** Reads the current default routes. The result is empty on a host without IPv6. */
  public static Ipv6DefaultRoutes read() {
    try (var lines = Files.lines(TABLE, StandardCharsets.ISO_8859_1)) {
      return of(lines.filter(line -> line.startsWith(DEFAULT_ROUTE_PREFIX)).toList());
    } catch (IOException | java.io.UncheckedIOException e) {
      return new Ipv6DefaultRoutes(false, List.of());
    }
  }

  /** Parses lines of {@code /proc/net/ipv6_route}. */
  static Ipv6DefaultRoutes of(List<String> lines) {
    List<String[]> routes =
        lines.stream()
            .filter(line -> line.startsWith(DEFAULT_ROUTE_PREFIX))
            .map(line -> BLANKS.split(line.strip(), -1))
            .filter(columns -> columns.length > DEVICE_COLUMN && (flags(columns) & REJECT) == 0)
            .toList();
    return new Ipv6DefaultRoutes(
        !routes.isEmpty(),
        routes.stream()
            .filter(columns -> (flags(columns) & LEARNED) != 0)
            .map(columns -> columns[DEVICE_COLUMN])
            .distinct()
            .toList());
  }

  private static long flags(String[] columns) {
    return Long.parseLong(columns[FLAGS_COLUMN], 16);
  }
}
