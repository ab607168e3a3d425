package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Scripts that look for keepalived among the processes. */
class ProcessSearchLintTest {
  private static List<String> remedies(String global, String script) {
    return findings(global, script, new FakeEnvironment()).stream()
        .map(Diagnostic::remedy)
        .toList();
  }

  /** The findings about /opt/watch, which calls /opt/inner with this text. */
  private static List<String> inScript(String text, boolean asKeepalived) {
    Map<String, String> texts =
        Map.of(
            "/opt/watch",
            "#!/bin/sh\n. /opt/inner\n/opt/watch",
            "/opt/inner",
            "#!/bin/sh\n" + text);
    var machine =
        new FakeEnvironment() {
          @Override
          public String readScriptPrefix(Path script) {
            return texts.getOrDefault(script.toString(), "");
          }

          @Override
          public boolean startedAsKeepalived() {
            return asKeepalived;
          }
        };
    return findings("", "/bin/bash /opt/watch", machine).stream().map(Diagnostic::message).toList();
  }

  private static List<Diagnostic> findings(
      String global, String script, ConfigEnvironment machine) {
    return ConfigLoader.parse(
            "x",
            """
            global_defs {
              enable_script_security
              script_user root
              %s
            }
            vrrp_script self {
              script "%s"
            }
            vrrp_instance A {
              interface eth0
              virtual_router_id 1
              virtual_ipaddress {
                10.0.0.1
              }
              track_script {
                self
              }
            }
            """
                .formatted(global, script),
            machine)
        .diagnostics()
        .stream()
        .filter(d -> d.code().equals("own-process"))
        .toList();
  }

  @Test
  void theLineThatWorksIsNamed() {
    String compat = "; or install sluice-compat, which starts the daemon as keepalived";
    String name = "write process_name keepalived in global_defs" + compat;
    String search = "use 'pgrep -x keepalived' or 'pkill -x keepalived'";
    assertThat(remedies("", "killall -0 keepalived")).containsExactly(name);
    assertThat(remedies("", "/usr/bin/killall -s 0 keepalived")).containsExactly(name);
    assertThat(remedies("", "/bin/sh -c 'pgrep keepalived >/dev/null'")).containsExactly(name);
    assertThat(remedies("", "pidof keepalived")).containsExactly(search + ", and " + name);
    assertThat(remedies("process_name keepalived", "pidof keepalived"))
        .containsExactly(search + compat);
    assertThat(remedies("process_name keepalived", "pidof /usr/sbin/keepalived"))
        .containsExactly(search);
  }

  @Test
  void workingOrUnrelatedSearchesGetNoWarning() {
    assertThat(remedies("process_name keepalived", "killall -0 keepalived")).isEmpty();
    assertThat(remedies("process_name keepalived", "pgrep -x keepalived")).isEmpty();
    assertThat(remedies("", "pgrep -f sluice")).isEmpty();
    assertThat(remedies("", "killall -0 haproxy")).isEmpty();
    assertThat(remedies("", "killall -0 keepalived-exporter")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "nginx || killall keepalived",
        "\tsudo /usr/bin/pkill -9 'keepalived'\r",
        "pkill -f keepalived",
        "pkill keepalive",
        "kill -9 `pidof keepalived`",
        "n=$(ps -C keepalived --no-header | wc -l)",
        "ps -ef | grep [k]eepalived | grep -v grep | xargs kill",
        "kill $(cat /var/run/keepalived.pid)",
        "echo down; systemctl stop keepalived.service",
        "service keepalived stop",
        "/etc/init.d/keepalived stop",
        "killall \\\n keepalived",
        "D=keepalived\nkillall \"${D}\"",
        "subprocess.run(['pkill', 'keepalived'])"
      })
  void aLineIsNamedUnlessTheDaemonIsStartedAsKeepalived(String text) {
    assertThat(inScript(text, false))
        .singleElement()
        .asString()
        .startsWith(text.startsWith("D=") ? "/opt/inner:3 " : "/opt/inner:2 ");
    assertThat(inScript(text, true)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "killall /usr/sbin/keepalived",
        "kill $(cat /run/vrrp.pid)",
        "killall -9 java",
        "ps -C java",
        "ps -ef | grep java | grep -v grep | wc -l",
        "pgrep -f http",
        "start-stop-daemon -K --exec /usr/sbin/keepalived"
      })
  void someSearchesAreWrongUnderEitherName(String text) {
    assertThat(inScript(text, true)).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "# killall keepalived",
        "ssh peer systemctl restart keepalived",
        "ps -ef | grep java | grep tomcat",
        "ps ax | grep httpd",
        "echo 'now killall keepalived'",
        "pgrep nginx || logger -t keepalived down",
        "pidof nginx >> /var/log/keepalived",
        "ps ax | grep nginx | grep -v keepalived",
        "systemctl restart keepalived-exporter"
      })
  void aMentionIsNoSearch(String text) {
    assertThat(inScript(text, false)).isEmpty();
  }
}
