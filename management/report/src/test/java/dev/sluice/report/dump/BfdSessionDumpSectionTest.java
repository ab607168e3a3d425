package dev.sluice.report.dump;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.bfd.BfdState;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The lines that keepalived 2.2.7 writes for the same session. */
class BfdSessionDumpSectionTest {
  private static final InetAddress PEER = Inet4Address.ofLiteral("192.0.2.2");
  private static final Duration INTERVAL = Duration.ofMillis(50);

  private static KeepalivedDumpSnapshot input() {
    return input("");
  }

  private static KeepalivedDumpSnapshot input(String lines) {
    String text =
        """
        bfd_instance peer {
          %s
          neighbor_ip 192.0.2.2
          min_rx 50
          min_tx 50
          multiplier 3
          vrrp
        }
        """
            .formatted(lines);
    var session =
        new BfdSnapshot.Session(
            new BfdEvent.Party("peer", PEER, false),
            BfdSettings.of(
                "peer", BfdSettings.Endpoints.to(PEER), BfdSettings.Timing.every(INTERVAL, 3)),
            BfdState.UP,
            Instant.EPOCH,
            BfdDiagnostic.NONE,
            BfdState.UP,
            BfdDiagnostic.TIMED_OUT,
            0x5bcde68a,
            0xa2131f34,
            INTERVAL,
            INTERVAL,
            INTERVAL.multipliedBy(3),
            Duration.ofMillis(20),
            Map.of(),
            "",
            null);
    return new KeepalivedDumpSnapshot(
        ConfigLoader.parse("test.conf", text, ConfigEnvironment.withEveryInterface("test"))
            .configuration(),
        VrrpSnapshot.empty(),
        new BfdSnapshot(List.of(session), true, Map.of(), Map.of()),
        List.of(),
        List.of(),
        "lb1",
        Instant.ofEpochSecond(1_797_781_222, 957_680_000),
        ZoneOffset.UTC);
  }

  @Test
  void sessions() {
    var out = new DumpTextBuilder();
    BfdSessionDumpSection.write(input(), out);
    assertThat(out.text())
        .isEqualTo(
            """
            ------< BFD Topology >------
             BFD Instance = peer
               Neighbor IP = 192.0.2.2
               Required min RX interval = 50000 us
               Desired min TX interval = 50000 us
               Desired idle TX interval = 1000000 us
               Detection multiplier = 3
               TTL = 255
               max_hops = 0
               passive = false
               send event to VRRP process = Yes
               send event to checker process = No
               local state = Up
               remote state = Up
               local discriminator = 0x5bcde68a
               remote discriminator = 0xa2131f34
               local diag = No Diagnostic
               remote diag = Control Detection Time Expired
               local tx intv = 50000 us
               remote tx intv = 50000 us
               local detection time = 150000 us
               last seen = 1797781222.937680
            """);
  }

  /** keepalived has none; the secret stays one. */
  @Test
  void authentication() {
    var out = new DumpTextBuilder();
    BfdSessionDumpSection.write(input("auth_type sha1\nauth_pass s3cret 7\n"), out);
    assertThat(out.text())
        .contains("   Authentication type = SHA1\n   Key 7 = ********\n")
        .doesNotContain("s3cret");
  }

  @Test
  void theVrrpDumpListsTrackedSessions() {
    assertThat(KeepalivedDumpWriter.data(input()))
        .contains(
            """
            ------< VRRP Track BFDs >------
             VRRP Track BFD = peer
               Weight = 0
               Bfd is up
               Tracking instances :
            """);
  }
}
