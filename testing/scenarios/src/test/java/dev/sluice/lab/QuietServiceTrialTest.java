package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** {@code sluice edit} on a director whose service has never had a client. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("long")
class QuietServiceTrialTest {
  private static final String FILE =
      """
      static_ipaddress {
        10.97.1.100/32 dev eth0
        10.97.9.1/32 dev eth0
      }
      virtual_server 10.97.1.100 80 {
        lb_algo rr
        lb_kind NAT
        protocol TCP
        real_server 10.97.1.21 80 {
          TCP_CHECK {
            connect_port 80
          }
        }
      }
      """;

  private LabDirector director;
  private Path edits;

  @Test
  void theTrialProbesEachChangedWay(Lab lab) {
    VirtualSwitch lan = lab.segment("lan");
    LabHost server = lan.join(lab.host("web"), "10.97.1.21/24");
    LabWebServer.start(server, 80, 0);
    LabWebServer.start(server, 8080, 0);
    LabHost host = lan.join(lab.host("director"), "10.97.1.1/24");
    host.sysctl("net.ipv4.ip_forward", "1");
    director = LabDirector.sluice(host, Requirements.launcher(), FILE).start();
    edits = lab.folder("edits");
    director.awaitReal("10.97.1.21", "up");

    assertThat(edit("sed -i 's/21 80 /21 81 /'", 3)).contains("refuses connections to port 81");
    assertThat(edit("sed -i 's/21 80 /21 8080 /'", 0))
        .contains("not verified", "its default route", "an earlier edit is kept");
    String fullNat = "sed -i 's/kind NAT/kind FNAT\\nlocal_address 10.97.9.1/'";
    assertThat(edit(fullNat, 3)).contains("but not a local address");
    server.ip("route", "add", "default", "via", "10.97.1.1");
    assertThat(edit(fullNat, 0)).doesNotContain("not verified that");
    assertThat(edit("sed -i 's/21 8080 /21 81 /'", 3)).contains("refuses connections to port 81");

    // The terminal sends Ctrl-C to the whole process group, and this editor catches it.
    String interrupted =
        "sh -c 'trap : INT; kill -INT 0; sed -i /local_address/d\\;s/FNAT/NAT/ $0'";
    assertThat(edit(interrupted, 0)).doesNotContain("not verified that");
    assertThat(director.configurationFile()).content().doesNotContain("FNAT");
  }

  private String edit(String editor, int status) {
    List<String> command =
        List.of(
            "setsid",
            "--wait",
            "env",
            "--default-signal=INT",
            "VISUAL=" + editor,
            "XDG_STATE_HOME=" + edits,
            Requirements.launcher().toString(),
            "--runtime-dir=" + director.runtimeDirectory(),
            "edit");
    var result = ExternalCommand.run(director.host().inside(command), "", Lab.AWAIT_TIMEOUT);
    assertThat(result.status()).as(result.out() + result.err()).isEqualTo(status);
    return result.out() + result.err();
  }
}
