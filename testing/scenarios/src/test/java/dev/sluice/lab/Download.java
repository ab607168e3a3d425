package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Site.Way;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Downloads of the servers' file {@code big} that last as long as the scenario wants. */
final class Download {
  private Download() {}

  /**
   * Starts one; all of them stop short of the end until {@link #end}.
   *
   * @param rate at most so much a second, as curl has it
   * @param bytes so many are taken before the end is waited for
   */
  static LabProcess start(Site site, Way way, String rate, int bytes) {
    return site.client.start(
        "curl-" + way,
        List.of(
            "sh",
            "-c",
            """
            curl -gsS --limit-rate %s http://%s/big |
            { head -c %d; while [ ! -e %s ]; do sleep 0.1; done; cat; } | sha256sum >%s
            """
                .formatted(rate, way.inUrl(), bytes, gate(site), sum(site, way))));
  }

  /** Lets them come to their end: each must have brought the file with this sha256. */
  static void end(Site site, Map<Way, LabProcess> downloads, String sum) throws IOException {
    Files.createFile(gate(site));
    for (Map.Entry<Way, LabProcess> each : downloads.entrySet()) {
      Way way = each.getKey();
      LabProcess download = each.getValue();
      site.lab.await("the download by " + way, () -> !download.alive());
      assertThat(Files.readString(sum(site, way)))
          .as("%s: %s", way, download.log())
          .startsWith(sum);
    }
  }

  private static Path gate(Site site) {
    return site.lab.folder("out").resolve("gate");
  }

  private static Path sum(Site site, Way way) {
    return site.lab.folder("out").resolve(way.name());
  }
}
