package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A file of DPVS runs as it is: its local addresses are put on the device, and servers see them.
 */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class LocalAddressTest {
  private static final String VIP = "10.94.1.100";

  @Test
  void serversSeeTheGroupsAddresses(Lab lab) {
    Requirements.root();
    Path launcher = Requirements.launcher();
    VirtualSwitch front = lab.segment("front");
    VirtualSwitch back = lab.segment("back");
    LabHost client = front.join(lab.host("client"), "10.94.1.9/24");
    LabHost machine = front.join(lab.host("director"), "10.94.1.1/24");
    back.join(machine, "eth1", "10.94.2.1/24");
    LabHost server = back.join(lab.host("web"), "10.94.2.11/24");
    LabThreads web = LabWebServer.start(server, 8080, 100);
    machine.address("eth0", VIP + "/32");
    machine.sysctl("net.ipv4.ip_forward", "1");
    LabDirector director =
        LabDirector.sluice(
                machine,
                launcher,
                """
                local_address_group laddr_g1 {
                    10.94.2.201-202 eth1
                }
                virtual_server_group web {
                    %s 80
                }
                virtual_server group web {
                    lb_algo rr
                    lb_kind FNAT
                    protocol TCP
                    establish_timeout 60
                    laddr_group_name laddr_g1
                    real_server 10.94.2.11 8080 {
                        TCP_CHECK { connect_timeout 1 }
                    }
                }
                """
                    .formatted(VIP))
            .start();
    director.awaitReal("10.94.2.11", "up");
    director.process().awaitLog("1 service added", Lab.AWAIT_TIMEOUT);
    lab.await("its addresses", () -> machine.holds("10.94.2.201") && machine.holds("10.94.2.202"));
    HttpTrafficProbe.Summary all = HttpTrafficProbe.runSequentially(client, VIP, 80, 20);
    assertThat(all.failures()).as("%s", lab.logs(30)).isEmpty();
    assertThat(web.log()).contains("request 10.94.2.201 ", "request 10.94.2.202 ");
  }
}
