package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A master that is alive, but has a fault that it cannot repair, hands its VIP to its peer. */
@Tag("netns")
@Tag("long")
@ExtendWith(LabExtension.class)
class ImpairedPairTest {
  private static final String VIP = DemoNetwork.VIP;
  private static final String VIP6 = "2001:db8::10";

  @Test
  void aMasterWithoutDescriptorsOrWithoutAnAddressStepsDown(Lab lab) {
    var network = new DemoNetwork(lab);
    Path key = lab.folder("key").resolve("sync.key");
    LabDirector lb1 = director(network.director1, key);
    LabDirector lb2 = director(network.director2, key);
    lb1.runCommand("sync-key", key.toString()).orThrow();
    lb1.start().awaitMaster("web", VIP);
    lb2.start();
    lb1.awaitSuccessor();

    String pid = Long.toString(lb1.process().pid());
    String limit =
        lb1.host().exec("prlimit", "-p", pid, "-n", "-o", "SOFT", "--noheadings").strip();
    lb1.host().exec("prlimit", "-p", pid, "-n3:");
    lb2.awaitMaster("web", VIP);
    lab.await("lb1 to release the VIP", () -> !lb1.holds(VIP));
    lb1.host().exec("prlimit", "-p", pid, "-n" + limit + ":");
    assertThat(lb1.process().log()).contains("it is unknown whether app works");
    lb2.awaitSuccessor();

    lb2.host().exec("sysctl", "-w", "net.ipv6.conf.all.disable_ipv6=1");
    lb1.awaitMaster("web", VIP);
    lab.await("lb1 to add the IPv6 address", () -> lb1.holds(VIP6));
    assertThat(lb1.runCommand("switchover", "web").toString()).contains("could not restore");
    assertThat(lb1.holds(VIP)).isTrue();
  }

  private static LabDirector director(LabHost host, Path key) {
    LabWebServer.start(host, 80, 0);
    return LabDirector.sluice(
        host,
        Requirements.launcher(),
        """
        cluster {
          key %s
          director lb1 %s
          director lb2 %s
        }
        vrrp_track_program app {
          port 80
        }
        vrrp_instance web {
          virtual_router_id 51
          virtual_ipaddress {
            %s/24
          }
          virtual_ipaddress_excluded {
            %s/64
          }
          track_program {
            app
          }
        }
        """
            .formatted(key, DemoNetwork.DIRECTOR1, DemoNetwork.DIRECTOR2, VIP, VIP6));
  }
}
