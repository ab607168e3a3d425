package dev.sluice.bench.fleet;

import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Ten anycast sites, each with four directors and four servers. Both are numbered from 0. */
final class FleetLayout {
  static final int PER_SITE = 4;
  static final int DIRECTORS = 10 * PER_SITE;
  static final String VIP = "198.51.100.10";
  static final int PORT = 80;
  static final int SYNC_PORT = 8849;

  /** Shorter than the default, so that the table reaches its steady size within a short run. */
  static final int FIN_SECONDS = 10;

  private FleetLayout() {}

  static String name(int director) {
    return "d" + director;
  }

  static String site(int director) {
    return "s" + director / PER_SITE;
  }

  static String address(int director) {
    return host(director, 11);
  }

  static String server(int server) {
    return host(server, 21);
  }

  private static String host(int number, int first) {
    return "10.%d.0.%d".formatted(1 + number / PER_SITE, first + number % PER_SITE);
  }

  static String file(Path key) {
    return """
    cluster {
      key %1$s
    %2$s}
    global_defs {
      lvs_timeouts tcpfin %3$d
    }
    lvs_settings {
      connections 4194304
    }
    announce {
      virtual_ipaddress {
        %4$s
      }
    }
    virtual_server %4$s %5$d {
    %6$s}
    """
        .formatted(
            key,
            IntStream.range(0, DIRECTORS)
                .mapToObj(d -> "  director %s %s site %s\n".formatted(name(d), address(d), site(d)))
                .collect(Collectors.joining()),
            FIN_SECONDS,
            VIP,
            PORT,
            IntStream.range(0, DIRECTORS)
                .mapToObj(s -> "  real_server %s %d { }\n".formatted(server(s), PORT))
                .collect(Collectors.joining()));
  }
}
