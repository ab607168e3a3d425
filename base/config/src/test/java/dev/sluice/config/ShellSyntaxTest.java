package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A command written for a shell is reported when it is read, with the line that works. */
final class ShellSyntaxTest {
  /** Every place that takes a command; {@code @} stands for it. */
  private static final String ALL =
      """
      global_defs {
        startup_script "@"
        shutdown_script "@"
        notify_fifo /tmp/f
        notify_fifo_script "@"
      }
      vrrp_script s {
        script "@"
      }
      vrrp_sync_group g {
        group {
          v
        }
        notify_master "@"
      }
      vrrp_instance v {
        interface eth0
        virtual_router_id 1
        virtual_ipaddress {
          192.0.2.1
        }
        track_script {
          s
        }
        notify "@"
        notify_backup "@"
      }
      virtual_server 192.0.2.1 80 {
        protocol TCP
        quorum_up "@"
        quorum_down "@"
        real_server 192.0.2.2 80 {
          notify_up "@"
          notify_down "@"
          MISC_CHECK {
            misc_path "@"
          }
        }
      }
      """;

  private static List<Diagnostic> told(String command) {
    return in(ALL.replace("@", command));
  }

  private static List<Diagnostic> in(String text) {
    LoadResult result = ConfigLoader.parse("x", text, new FakeEnvironment());
    return result.diagnostics().stream().filter(d -> d.code().equals("shell-syntax")).toList();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/bin/true a | /bin/grep b",
        "/bin/true >/dev/null",
        "/bin/true a>/dev/null",
        "/bin/true 2>&1",
        "/bin/true &>/dev/null",
        "/bin/true && /bin/false",
        "/bin/true a&&/bin/false",
        "/bin/true a |grep b",
        "/bin/true a|wc",
        "/bin/true $(pidof x)",
        "/bin/true a`date`",
        "/bin/true; /bin/false",
        "/bin/true ~/x",
        "/bin/true /run/*.pid",
        "/bin/true -c x | wc",
        "/bin/sh -c /bin/true && /bin/false",
        "/bin/true &"
      })
  void shellSyntaxIsReportedEverywhere(String command) {
    List<Diagnostic> told = told(command);
    assertThat(told).hasSize(12);
    assertThat(told).extracting(Diagnostic::remedy).allMatch(r -> r.contains("\"/bin/sh -c '"));
    assertThat(told(told.getFirst().remedy().replaceAll("^\\S+ \"|\"$", ""))).isEmpty();
  }

  /** Without quotes only the first word is the command, and the next one a user. */
  @Test
  void aCommandWithoutQuotes() {
    List<Diagnostic> told = in(ALL.replace("\"@\"", "/bin/true a > /tmp/x"));
    assertThat(told).hasSize(12);
    assertThat(told)
        .extracting(Diagnostic::remedy)
        .contains("notify_up \"/bin/sh -c '/bin/true ***'\"");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "/bin/true",
        "/bin/sh -c 'a | b > c && d'",
        "/bin/bash -ec 'a; b'",
        "/bin/true nginx|haproxy",
        "/bin/true 'a | b' '$(x)'",
        "/bin/true http://a/?b=1&c=2",
        "/bin/true *.log",
        "/usr/bin/find /tmp -name x -exec rm {} ;",
        "/usr/bin/ssh host a | b"
      })
  void aWorkingCommandIsNotReported(String command) {
    assertThat(told(command)).isEmpty();
  }
}
