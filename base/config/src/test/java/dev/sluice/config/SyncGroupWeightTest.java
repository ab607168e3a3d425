package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.track.TrackedScript;
import dev.sluice.config.model.vrrp.VrrpInstance;
import org.junit.jupiter.api.Test;

/**
 * Members of a group have weights of their own only where the group says so. What becomes of the
 * trackers is what keepalived 2.2.7 does with the same text.
 */
class SyncGroupWeightTest {
  private static LoadResult load(String more, int priority) {
    return ConfigLoader.parse(
        "test.conf",
        """
        vrrp_script hint {
          script "/usr/bin/false"
          weight -20
        }
        vrrp_script needed {
          script "/usr/bin/true"
        }
        track_file plain {
          file /run/plain
        }
        track_file heavy {
          file /run/heavy
          weight 2
        }
        vrrp_track_process helper {
          process helper
          weight 5
        }
        vrrp_sync_group both {
          group {
            A
          }
          %s
        }
        vrrp_instance A {
          interface eth0
          virtual_router_id 1
          priority %d
          virtual_ipaddress {
            10.0.0.1
          }
          track_interface {
            eth1 weight 20
          }
          track_script {
            hint
            needed
          }
          track_file {
            plain
            heavy
          }
          track_process {
            helper
          }
        }
        """
            .formatted(more, priority),
        new FakeEnvironment().script("/usr/bin/true").script("/usr/bin/false"));
  }

  private static VrrpInstance only(LoadResult result) {
    return result.configuration().vrrpInstances().getFirst();
  }

  @Test
  void whatOnlyLowersAPriorityIsNoFaultInAMember() {
    LoadResult result = load("", 100);
    VrrpInstance instance = only(result);
    assertThat(instance.tracking().scripts())
        .containsExactly(new TrackedScript("needed", 0, false));
    assertThat(instance.tracking().interfaces())
        .containsExactly(new TrackedInterface("eth1", 0, false));
    assertThat(instance.tracking().files()).containsExactly(new TrackedObject("plain", 0, false));
    assertThat(instance.tracking().processes())
        .containsExactly(new TrackedObject("helper", 5, false));
    assertThat(result.diagnostics())
        .filteredOn(diagnostic -> diagnostic.code().equals("weight-ignored"))
        .extracting(Diagnostic::consequence)
        .containsExactly(
            "interface eth1 is tracked without weight: its failure is a FAULT",
            "script hint is not tracked",
            "file plain is tracked without weight: a number other than 0 is a FAULT",
            "file heavy is not tracked");
    assertThat(result.configuration().trackers().scripts())
        .as("what nobody tracks is not run")
        .extracting(script -> script.name())
        .containsExactly("needed");
  }

  @Test
  void theGroupCanAllowWeights() {
    for (String word : new String[] {"sync_group_tracking_weight", "global_tracking"}) {
      LoadResult result = load(word, 100);
      VrrpInstance instance = only(result);
      assertThat(instance.tracking().interfaces().getFirst().weight()).isEqualTo(20);
      assertThat(instance.tracking().scripts()).hasSize(2);
      assertThat(instance.tracking().files()).hasSize(2);
      assertThat(result.diagnostics())
          .noneMatch(diagnostic -> diagnostic.code().equals("weight-ignored"));
    }
  }

  @Test
  void anOwnerTracksNothingThatHasAWeightButAPlainFile() {
    VrrpInstance instance = only(load("sync_group_tracking_weight", 255));
    assertThat(instance.tracking().interfaces()).isEmpty();
    assertThat(instance.tracking().scripts())
        .containsExactly(new TrackedScript("needed", 0, false));
    assertThat(instance.tracking().files()).containsExactly(new TrackedObject("plain", 0, false));
  }
}
