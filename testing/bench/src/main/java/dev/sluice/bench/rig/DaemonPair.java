package dev.sluice.bench.rig;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabDirector;
import dev.sluice.lab.LabHost;
import dev.sluice.scenarios.DirectorPair;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A benchmark fixture with its own lab: two real sluice daemons with VRRP and {@code
 * connection_sync}, a real server and a client. The daemons have their shipped JVM options and
 * write a garbage collection log. The fixture uses only features that every release has, so it can
 * measure older builds too. Its methods block the calling thread.
 */
public final class DaemonPair extends DirectorPair implements AutoCloseable {
  /** For {@link SyntheticClients}: the server drops their packets, which costs it nothing. */
  public static final String LOAD_VIP = SECOND_VIP;

  private static final int API_PORT = 9180;

  /** It has the addresses of both servers. */
  public final LabHost server =
      server("server", FIRST_SERVER).address("eth0", SECOND_SERVER + "/24");

  /**
   * A pair that is not started yet.
   *
   * @param javaOptions added to the shipped ones
   */
  public DaemonPair(BenchRun run, String... javaOptions) {
    super(Lab.open(), new LabDirector.Program.Sluice(run.launcher()));
    lab.enableFairShare();
    a.host().exec(run.launcher().toString(), "sync-key", key.toString());
    for (LabDirector director : both()) {
      director.environment(
          "SLUICE_JAVA_OPTS",
          String.join(
              " ",
              "-Xlog:gc:file=" + gcLog(director),
              String.join(" ", javaOptions),
              System.getenv().getOrDefault("SLUICE_JAVA_OPTS", "")));
    }
  }

  /**
   * A virtual server with direct routing to {@link #FIRST_SERVER}, and these lines in its block.
   */
  public static String service(String vip, int port, String protocol, String... lines) {
    return """
    virtual_server %s %d {
      lb_algo rr
      lb_kind DR
      protocol %s
      %s
      real_server %s %d {
      }
    }
    """
        .formatted(vip, port, protocol, String.join("\n", lines), FIRST_SERVER, port);
  }

  /** Writes both files, with these lines in the VRRP instance and these blocks after it. */
  public void configure(String instanceLines, String blocks) {
    configure(priority -> head(priority, instanceLines) + blocks);
  }

  private String head(int priority, String instanceLines) {
    return """
    vrrp_instance web {
      interface eth0
      virtual_router_id 51
      priority %d
      %s
      %s
      virtual_ipaddress {
        %s/24
        %s/24
      }
    }
    connection_sync {
      key %s
    }
    api {
      listen 127.0.0.1:%d
    }
    """
        .formatted(priority, unicast(priority), instanceLines, VIP, LOAD_VIP, key, API_PORT);
  }

  /** Writes the README's file on both, with this network's addresses. */
  public void configureAsInReadme(String vip) {
    configure(_ -> readmeFile(key, A, B, vip, List.of(FIRST_SERVER, SECOND_SERVER)));
  }

  /** The README's file with these addresses. */
  public static String readmeFile(Path key, String a, String b, String vip, List<String> servers) {
    return """
    cluster {
      key %1$s
      director lb1 %2$s
      director lb2 %3$s
    }
    vrrp_instance web {
      virtual_router_id 51
      virtual_ipaddress {
        %4$s/24
      }
    }
    virtual_server %4$s 80 {
      lb_kind DR
    %5$s}
    """
        .formatted(
            key,
            a,
            b,
            vip,
            servers.stream()
                .map(server -> "  real_server " + server + " 80 { }\n")
                .collect(Collectors.joining()));
  }

  /** Configures and starts both, and waits until a is the master and they are in sync. */
  public void start(String instanceLines, String blocks) {
    configure(instanceLines, blocks);
    both().forEach(LabDirector::start);
    awaitInSync();
  }

  /** The answer of the HTTP API for a path. */
  public static String get(LabDirector director, String path) {
    return director
        .host()
        .exec("curl", "-sSf", "--noproxy", "*", "http://127.0.0.1:" + API_PORT + path);
  }

  /** The sum of the samples of a metric, scraped by HTTP: {@code sluice_plane_connections}. */
  public static double metric(LabDirector director, String name) {
    return metric(get(director, "/metrics"), name);
  }

  /** The same from the text of a scrape. */
  public static double metric(String scrape, String name) {
    return scrape
        .lines()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' ') + 1)))
        .sum();
  }

  /** The garbage collector's pauses since a daemon started, in milliseconds. */
  public static List<Double> pauses(LabDirector director) {
    try (Stream<String> lines = Files.lines(gcLog(director))) {
      return lines
          .filter(line -> line.contains("Pause") && line.endsWith("ms"))
          .map(line -> Double.valueOf(line.substring(line.lastIndexOf(' ') + 1, line.length() - 2)))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static Path gcLog(LabDirector director) {
    return director.configurationFile().resolveSibling("gc.log");
  }

  @Override
  public void close() {
    lab.close();
  }
}
