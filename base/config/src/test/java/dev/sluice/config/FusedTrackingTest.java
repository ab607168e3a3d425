package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.track.TrackedObject;
import org.junit.jupiter.api.Test;

/** {@code track_bfd { NAME fused }}. */
class FusedTrackingTest {
  private static LoadResult load(String blocks) {
    return ConfigLoader.parse(
        "test.conf",
        """
        global_defs {
          dynamic_interfaces
        }
        bfd_instance peer {
          neighbor_ip 192.0.2.2
        }
        vrrp_script chk {
          script /usr/bin/true
        }
        vrrp_instance web {
          interface eth0
          virtual_router_id 51
          %s
          virtual_ipaddress {
            192.0.2.100
          }
        }
        """
            .formatted(blocks),
        ConfigEnvironment.ofThisHost("test"));
  }

  @Test
  void theWordStandsBesideAWeightOrAlone() {
    assertThat(load("track_bfd {\npeer fused\n}").configuration().vrrpInstances().getFirst())
        .satisfies(instance ->
            assertThat(instance.tracking().bfds())
                .containsExactly(new TrackedObject("peer", 0, false, true)));
    assertThat(
            load("track_bfd {\npeer weight 5 fused\n}").configuration().vrrpInstances().getFirst())
        .satisfies(instance ->
            assertThat(instance.tracking().bfds())
                .containsExactly(new TrackedObject("peer", 5, false, true)));
  }

  @Test
  void onlyBfdSessionsKnowIt() {
    assertThat(load("track_script {\nchk fused\n}").diagnostics())
        .extracting(Diagnostic::message)
        .anyMatch(message -> message.startsWith("unknown word 'fused'"));
  }
}
