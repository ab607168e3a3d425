package dev.sluice.linux;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The default routes for IPv6 in the calling thread's network namespace.
 *
 * @param present there is one
 * @param learned devices on which the kernel has one from router advertisements (RFC 4861)
 */
public record Ipv6DefaultRoutes(boolean present, List<String> learned) {
  private static final Path TABLE = Path.of("/proc/thread-self/net/ipv6_route");
  private static final Pattern BLANKS = Pattern.compile("\\s+");
  private static final String ANYWHERE = "0".repeat(32) + " 00 ";
  private static final int FLAGS = 8;
  private static final int DEVICE = 9;

  /** RTF_REJECT: it leads nowhere. */
  private static final long REJECT = 0x0200;

  /** RTF_ADDRCONF. */
  private static final long LEARNED = 0x40000;

  public Ipv6DefaultRoutes {
    learned = List.copyOf(learned);
  }

  /** Reads the present routes; none where there is no IPv6. */
  public static Ipv6DefaultRoutes read() {
    try (var lines = Files.lines(TABLE, StandardCharsets.ISO_8859_1)) {
      return of(lines.filter(line -> line.startsWith(ANYWHERE)).toList());
    } catch (IOException | java.io.UncheckedIOException e) {
      return new Ipv6DefaultRoutes(false, List.of());
    }
  }

  /** Lines of {@code /proc/net/ipv6_route}. */
  static Ipv6DefaultRoutes of(List<String> lines) {
    List<String[]> routes =
        lines.stream()
            .filter(line -> line.startsWith(ANYWHERE))
            .map(line -> BLANKS.split(line.strip(), -1))
            .filter(words -> words.length > DEVICE && (flags(words) & REJECT) == 0)
            .toList();
    return new Ipv6DefaultRoutes(
        !routes.isEmpty(),
        routes.stream()
            .filter(words -> (flags(words) & LEARNED) != 0)
            .map(words -> words[DEVICE])
            .distinct()
            .toList());
  }

  private static long flags(String[] words) {
    return Long.parseLong(words[FLAGS], 16);
  }
}
