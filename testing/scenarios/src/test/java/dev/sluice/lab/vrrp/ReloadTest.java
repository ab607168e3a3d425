package dev.sluice.lab.vrrp;

import static dev.sluice.lab.vrrp.Pairing.KEEPALIVED_SLUICE;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_KEEPALIVED;
import static dev.sluice.lab.vrrp.Pairing.SLUICE_SLUICE;

import dev.sluice.lab.Lab;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;

/** SIGHUP, and what a router tracks. */
@Tag("rest")
class ReloadTest {

  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE})
  void aReloadWithAnotherPriorityMovesTheAddress(Lab lab, Pairing pairing) {
    RouterConfig conf = RouterConfig.v3("0.3");
    RouterPair pair = RouterPair.of(lab, pairing, conf).start();
    pair.preferred.configure(conf.priority(50));
    pair.preferred.reload();
    pair.await("the other to preempt", pair::otherAlone);
    pair.preferred.configure(conf.priority(150));
    pair.preferred.reload();
    pair.await("the preferred one to come back", pair::preferredAlone);
  }

  @Scenario({SLUICE_KEEPALIVED, KEEPALIVED_SLUICE, SLUICE_SLUICE})
  void aTrackedScriptMovesTheAddress(Lab lab, Pairing pairing) {
    Path bad = lab.folder("script").resolve("bad");
    RouterConfig tracking =
        RouterConfig.v3("0.3")
            .block(
                """
                vrrp_script healthy {
                  script "/usr/bin/test ! -e %s"
                  interval 1
                  weight -60
                  rise 1
                  fall 1
                  user root
                }
                """
                    .formatted(bad))
            .line("track_script {\n    healthy\n  }");
    RouterPair pair =
        new RouterPair(lab, pairing, tracking.priority(150), RouterConfig.v3("0.3").priority(100))
            .start();
    write(bad);
    pair.await("the other to preempt: 150 - 60 < 100", pair::otherAlone);
    delete(bad);
    pair.await("the preferred one to come back", pair::preferredAlone);
  }

  private static void write(Path file) {
    try {
      Files.writeString(file, "");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void delete(Path file) {
    try {
      Files.delete(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
