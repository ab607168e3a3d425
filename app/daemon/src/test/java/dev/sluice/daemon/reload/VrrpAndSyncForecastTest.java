package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.rollout.Links;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.Configuration;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.machine.EffectivePriority.Source;
import dev.sluice.vrrp.machine.TrackerReading;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What the director {@code b}, a backup with priority 140, foresees of a file. */
class VrrpAndSyncForecastTest {
  private static final String FILE =
      """
      cluster {
        director a 10.0.0.1
        director b 10.0.0.2
      }
      vrrp_track_process nginx {
        process nginx
        #weight
      }
      #file
      vrrp_instance web {
        virtual_router_id 1
        virtual_ipaddress { 10.0.0.9/24 }
        track_process { nginx }
        #instance
      }
      """;

  private boolean fault;
  private int masterPriority = 150;

  private static Configuration parse(String text) {
    return ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("b")).configuration();
  }

  private Links links(String next) {

    var instance =
        new VrrpSnapshot.Instance(
            "web",
            fault ? VrrpState.FAULT : VrrpState.BACKUP,
            1,
            3,
            "eth0",
            InetAddress.ofLiteral("10.0.0.2"),
            140,
            140,
            "",
            List.of(),
            List.of(),
            null,
            masterPriority,
            Duration.ZERO,
            Duration.ZERO,
            true,
            null,
            Instant.EPOCH,
            null,
            Map.of(),
            List.of(),
            List.of(
                new VrrpSnapshot.Tracker(
                    Source.PROCESS,
                    "nginx",
                    0,
                    false,
                    TrackerReading.of(!fault),
                    0,
                    "",
                    0,
                    fault,
                    false)),
            VrrpSnapshot.Election.none(),
            new VrrpSnapshot.Lease(0, false),
            new VrrpSnapshot.Adverts(true, 0, 0, VrrpSnapshot.Copies.NONE, Map.of()));
    return new VrrpAndSyncForecast(parse(FILE), parse(next), List.of(instance)).links(List.of());
  }

  private Links.Router after(String next) {
    return links(next).after().getFirst();
  }

  @Test
  void aWeightFollowsItsTrackersState() {
    assertThat(links(FILE).after()).isEqualTo(links(FILE).before()).hasSize(1);
    assertThat(after(FILE.replace("#weight", "weight 20")).priority()).isEqualTo(160);
    assertThat(after(FILE.replace("#weight", "weight -20")).priority()).isEqualTo(140);
    fault = true;
    assertThat(links(FILE).before()).isEmpty();
    assertThat(links(FILE).after()).isEmpty();
    assertThat(after(FILE.replace("#weight", "weight -20")).priority()).isEqualTo(120);
    assertThat(after(FILE.replace("#weight", "weight 20").replace("nginx", "new")).priority())
        .isEqualTo(160);
  }

  @Test
  void aNewTrackedFileIsRead(@TempDir Path folder) throws IOException {
    Path file = Files.writeString(folder.resolve("bonus"), "15\n");
    String next =
        FILE.replace("#file", "track_file bonus {\nfile " + file + "\nweight 2\n}")
            .replace("#instance", "track_file { bonus }");
    assertThat(after(next).priority()).isEqualTo(170);
  }

  @Test
  void aBackupThatIsHeldBackStaysSo() {
    assertThat(after(FILE).preempts()).isTrue();
    assertThat(after(FILE.replace("#instance", "nopreempt")).preempts()).isFalse();
    masterPriority = 100;
    assertThat(after(FILE).preempts()).isFalse();
    assertThat(after(FILE.replace("10.0.0.2", "10.0.0.4")).preempts()).isFalse();
  }

  @Test
  void anotherAddressRestartsTheInstance() {
    Links.Router moved = after(FILE.replace("10.0.0.2", "10.0.0.4"));
    assertThat(moved.role()).isEqualTo(Links.Role.NEW);
    assertThat(moved.source()).isEqualTo("10.0.0.4");
  }
}
