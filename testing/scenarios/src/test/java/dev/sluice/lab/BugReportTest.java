package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Gathers evidence from a daemon that runs, is frozen and is dead. The secrets are in the places
 * that no keyword declares secret; {@link SecretsTest} searches a report for the declared ones.
 */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class BugReportTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(45);

  private static final String MARKER = "zq7x";

  /** This password looks like any other number. */
  private static final String PIN = "739154";

  private static final String FILE =
      """
      # The old password was zq7xComment.
      $PIN=739154
      $TOKEN=zq7xVariable
      $UNUSED=zq7xUnused
      global_defs {
        script_user root
        smtp_password zq7xMail
        smtp_login me zq7xLogin
      }
      vrrp_script Probe_9 {
        script "FOLDER/script zq7xArgument $PIN ${_ENV PLANTED}"
        weight -1
      }
      vrrp_instance Web_7 {
        interface eth0
        virtual_router_id 51
        state MASTER ! zq7xTrailing
        priority zq7xNumber
        authentication {
          auth_type PASS
          auth_pass $PIN
        }
        virtual_ipaddress {
          10.94.1.100/24
        }
        track_script {
          Probe_9
        }
      }
      floating_address 10.94.1.101 {
        provider hetzner
        token_file zq7xPasted
        endpoint http://me:zq7xUserInfo@127.0.0.1:1/v1?key=zq7xQuery
        proxy http://me:zq7xProxy@127.0.0.1:1
      }
      zq7xStray
      include FOLDER/service.conf
      """;

  private static final String INCLUDED =
      """
      virtual_server 10.94.1.100 80 {
        protocol TCP
        lb_kind NAT
        lb_algo rr
        delay_loop 1
        warmup 0
        real_server 10.94.1.1 80 {
          MISC_CHECK {
            misc_path "FOLDER/script $PIN x"
          }
        }
        real_server 10.94.1.1 81 {
          HTTP_GET {
            url {
              path /hook/zq7xPath
              header "X-Key: $TOKEN"
              contains zq7xContains
              regex zq7xRegex(
            }
          }
          AGENT_CHECK {
            connect_port 82
            send "AUTH zq7xSend"
          }
        }
      }
      """;

  @Test
  void evidenceNeedsNoRestartAndHasNoSecret(Lab lab, @TempDir Path folder) throws IOException {
    Requirements.root();
    Path script =
        Files.writeString(folder.resolve("script"), "#!/bin/sh\necho zq7xPrinted \"$@\"\nexit 1\n");
    Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.writeString(
        folder.resolve("service.conf"), INCLUDED.replace("FOLDER", folder.toString()));
    LabDirector director =
        LabDirector.sluice(
                lab.segment("lan").join(lab.host("one"), "10.94.1.1/24"),
                Requirements.launcher(),
                FILE.replace("FOLDER", folder.toString()))
            .environment("PLANTED", "zq7xEnvironment")
            .start();
    director.awaitMaster("Web_7", "10.94.1.100");
    LabProcess daemon = director.process();
    // Without the report's own masking, the log would give these secrets away.
    daemon.awaitLog("zq7xPrinted *** " + PIN, TIMEOUT);
    assertThat(daemon.log()).contains("zq7xNumber", "zq7xStray");

    assertThat(director.runCommand("log-level", "debug", "--for", "1s").orThrow())
        .contains("the log level is debug, and returns to info in 1 s");
    daemon.awaitLog("the log level is info again", TIMEOUT);

    assertThat(report(director, folder.resolve("running")))
        .contains("included  status", "included  doctor", "included  events")
        .contains("vrrp_instance Web_7 {", "real_server 10.94.1.1 81 {", "auth_pass ***")
        .contains("the log level is debug for 1 s", "\"sluice-core\" ", "MASTER");

    daemon.signal("STOP");
    try {
      assertThat(report(director, folder.resolve("frozen")))
          .containsPattern("missing   status: .* it is stopped")
          .contains("included  events", "vrrp_instance Web_7 {", "T (stopped)");
      assertThat(director.runCommand("log-level", "error").err()).contains("is cancelled");
    } finally {
      daemon.signal("CONT");
    }
    daemon.awaitLog("a command is not executed", TIMEOUT);
    assertThat(director.runCommand("log-level").orThrow().strip())
        .isEqualTo("the log level is info");

    daemon.terminate(TIMEOUT);
    assertThat(report(director, folder.resolve("down")))
        .contains("missing   status: no daemon answers", "included  events", "included  doctor")
        .contains("vrrp_instance Web_7 {", "real_server 10.94.1.1 81 {");
  }

  private static String report(LabDirector director, Path file) throws IOException {
    String printed = director.runCommand("bug-report", file.toString()).orThrow();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file)))
        .isEqualTo("rw-------");
    String report = Files.readString(file);
    for (String text : List.of(printed, report)) {
      assertThat(text)
          .doesNotContainIgnoringCase(MARKER)
          .doesNotContainPattern("\\b" + PIN + "\\b");
    }
    return report;
  }
}
