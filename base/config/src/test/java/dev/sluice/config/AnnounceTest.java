package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.address.Announce;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The block {@code announce}, and what {@code check} says about it. */
class AnnounceTest {
  private static final String SLOPPY = "lvs_settings {\nsloppy_tcp 1\nschedule_icmp 1\n}\n";
  private static final String SERVICE =
"""
virtual_server 198.51.100.10 80 {
  lb_kind DR
  lb_algo maglev
  mh-port
  protocol TCP
  real_server 192.0.2.21 80 {
  }
}
""";

  private static LoadResult load(String addresses, String lines, String rest) {
    String text =
        "announce {\nvirtual_ipaddress {\n%s\n}\n%s\n}\n%s".formatted(addresses, lines, rest);
    return ConfigLoader.parse("x", text, new FakeEnvironment());
  }

  private static List<String> codes(LoadResult result) {
    return result.diagnostics().stream()
        .filter(d -> d.severity() != Diagnostic.Severity.INFO)
        .map(Diagnostic::code)
        .toList();
  }

  @Test
  void whatIsWritten() {
    LoadResult result =
        load(
            "198.51.100.10/32 backup",
            "routing_daemon frr\nhold_up 0.5\nvip_lease 30\nquorum_of all",
            SLOPPY + SERVICE);
    assertThat(codes(result)).isEmpty();
    assertThat(result.configuration().announce())
        .isEqualTo(
            new Announce(
                List.of(new Announce.Address(InetAddress.ofLiteral("198.51.100.10"), true)),
                Announce.RoutingDaemon.FRR,
                Path.of("/run/frr/bgpd.vty"),
                Duration.ofMillis(500),
                30,
                true));
  }

  @Test
  void aFaultyLineCostsOnlyItself() {
    LoadResult result =
        load(
            "web\n224.0.0.1\n198.51.100.11/24\n198.51.100.12 dev eth0\n198.51.100.10",
            "",
            SLOPPY + SERVICE);
    assertThat(codes(result))
        .containsExactly("not-an-address", "not-an-address", "announced-network", "unknown-value");
    assertThat(Objects.requireNonNull(result.configuration().announce()).addresses()).hasSize(1);
  }

  @Test
  void whatWouldNotWork() {
    assertThat(codes(load("", "", ""))).contains("nothing-announced");
    assertThat(codes(load("198.51.100.11", "", SLOPPY + SERVICE)))
        .containsExactly("announced-without-service");
    assertThat(codes(load("198.51.100.10", "", SERVICE))).containsExactly("announced-connections");
    assertThat(codes(load("198.51.100.10", "", SLOPPY.replace("icmp 1", "icmp 0") + SERVICE)))
        .containsExactly("announced-icmp");
    assertThat(codes(load("198.51.100.10", "", SLOPPY + SERVICE.replace("DR", "NAT"))))
        .containsExactly("announced-nat");
  }
}
