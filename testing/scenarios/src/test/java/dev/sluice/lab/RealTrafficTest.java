package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Site.Way;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * A download of 100 MB through every forwarding method, byte for byte, while the daemon is killed,
 * started again and given another table, one server is drained and one dies; of short requests at
 * the same time none is lost.
 */
@Tag("netns")
@Tag("xdp")
@Tag("nginx")
@Isolated("it moves much data")
@ExtendWith(LabExtension.class)
@Tag("rest")
class RealTrafficTest {
  private static final int BIG = 100_000_000;

  @Test
  @Tag("long")
  void downloadsOutliveEverything(Lab lab) throws IOException {
    Requirements.nginx();
    Requirements.tool("curl", "curl");
    Site site = Site.build(lab);
    Path root = lab.folder("root");
    String sum = Site.bigFile(root.resolve("big"), BIG);
    List<LabNginx> servers = site.nginx(root);
    site.serve(services(1, 1));
    site.awaitServers();

    Map<Way, LabProcess> downloads = new EnumMap<>(Way.class);
    for (Way way : Way.values()) {
      downloads.put(way, Download.start(site, way, "7M", 90_000_000));
    }
    HttpTrafficProbe load = load(site);
    long start = System.nanoTime();

    site.director.process().kill();
    load.awaitResponses(100, Lab.AWAIT_TIMEOUT);
    site.director.start();
    site.awaitServers();
    site.serve(services(3, 2));
    load.awaitResponses(100, Lab.AWAIT_TIMEOUT);
    assertThat(servers(load, start)).isEqualTo(answers(0, 1));
    site.serve(services(0, 1));
    awaitServers(load, answers(1));
    assertThat(downloads.values()).as("%s", lab.logs(20)).allMatch(LabProcess::alive);
    Download.end(site, downloads, sum);
    site.serve(services(1, 1));
    awaitServers(load, answers(0, 1));
    assertThat(load.summary(start).failures()).as("%s", lab.logs(20)).isEmpty();

    servers.getFirst().process().kill();
    site.awaitServer(0, "down");
    long without = System.nanoTime();
    load.awaitResponses(100, Lab.AWAIT_TIMEOUT);
    assertThat(load.summary(without).failures()).isEmpty();
    assertThat(servers(load, without)).isEqualTo(answers(1));
  }

  private static String services(int first, int second) {
    return Site.services(Site.all(), "TCP", 80, "wrr", first, second);
  }

  private static HttpTrafficProbe load(Site site) {
    String vips = Site.all().stream().map(way -> way.vip).collect(Collectors.joining(","));
    HttpTrafficProbe load =
        HttpTrafficProbe.start(
            site.client, new HttpTrafficProbe.Plan(vips, 80, "/name", 10, 5_000, 0));
    load.awaitResponses(20, Lab.AWAIT_TIMEOUT);
    return load;
  }

  /** The answers of these servers by all ways. */
  private static Set<String> answers(int... webs) {
    Set<String> answers = new HashSet<>();
    for (int web : webs) {
      Site.all().forEach(way -> answers.add(way.answerOf(web)));
    }
    return answers;
  }

  private static Set<String> servers(HttpTrafficProbe load, long since) {
    return load.summary(since).perServer().keySet();
  }

  /** Waits until the latest answers are these and no others. */
  private static void awaitServers(HttpTrafficProbe load, Set<String> wanted) {
    List<Set<String>> seen = new ArrayList<>();
    Await.until(
        "answers of " + wanted,
        Lab.AWAIT_TIMEOUT,
        () -> {
          long now = System.nanoTime();
          load.awaitResponses(100, Lab.AWAIT_TIMEOUT);
          seen.add(servers(load, now));
          return seen.getLast().equals(wanted);
        },
        () -> String.valueOf(seen.getLast()));
  }
}
