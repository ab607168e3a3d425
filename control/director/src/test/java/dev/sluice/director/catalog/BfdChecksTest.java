package dev.sluice.director.catalog;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import org.junit.jupiter.api.Test;

class BfdChecksTest {
  private static final VirtualServer SERVICE =
      ConfigLoader.parse(
              "test.conf",
              """
              bfd_instance left {
                neighbor_ip 10.0.0.2
              }
              virtual_server 10.0.0.1 80 {
                protocol TCP
                real_server 10.0.0.2 80 {
                  BFD_CHECK {
                    name left
                  }
                }
                real_server 10.0.0.3 80 {
                }
              }
              """,
              ConfigEnvironment.withEveryInterface("test"))
          .configuration()
          .virtualServers()
          .getFirst();

  private final BfdChecks checks = new BfdChecks();

  @Test
  void aServerIsLostWhileItsSessionIsDown() {
    assertThat(checks.downServers(SERVICE)).isEmpty();
    assertThat(checks.onSessionState("left", false, "silence")).isTrue();
    assertThat(checks.onSessionState("left", false, "silence")).isFalse();
    assertThat(checks.downServers(SERVICE).values())
        .containsExactly(Diagnosis.of("BFD session left is down: silence"));
    assertThat(checks.onSessionState("left", true, "up")).isTrue();
    assertThat(checks.downServers(SERVICE)).isEmpty();
  }

  @Test
  void aSessionThatCannotRunDoesNotAffectTheServer() {
    checks.onSessionState("left", false, "silence");
    checks.onSessionState("left", null, "another program has the port");
    assertThat(checks.downServers(SERVICE)).isEmpty();
  }
}
