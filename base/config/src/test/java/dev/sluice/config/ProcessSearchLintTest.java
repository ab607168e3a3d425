package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Scripts that look for keepalived among the processes. */
class ProcessSearchLintTest {
  private static List<String> remedies(String global, String script) {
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
            new FakeEnvironment())
        .diagnostics()
        .stream()
        .filter(d -> d.code().equals("own-process"))
        .map(Diagnostic::remedy)
        .toList();
  }

  @Test
  void theLineThatWorksIsNamed() {
    String name = "process_name keepalived in global_defs";
    String search = "script \"pgrep -x keepalived\"";
    assertThat(remedies("", "killall -0 keepalived")).containsExactly(name);
    assertThat(remedies("", "/usr/bin/killall -s 0 keepalived")).containsExactly(name);
    assertThat(remedies("", "/bin/sh -c 'pgrep keepalived >/dev/null'")).containsExactly(name);
    assertThat(remedies("", "pidof keepalived")).containsExactly(search + ", and " + name);
    assertThat(remedies("process_name keepalived", "pidof keepalived")).containsExactly(search);
    assertThat(remedies("process_name keepalived", "pidof /usr/sbin/keepalived"))
        .containsExactly(search);
  }

  @Test
  void whatWorksOrLooksForOthersIsLeftAlone() {
    assertThat(remedies("process_name keepalived", "killall -0 keepalived")).isEmpty();
    assertThat(remedies("process_name keepalived", "pgrep -x keepalived")).isEmpty();
    assertThat(remedies("", "pgrep -f keepalived")).isEmpty();
    assertThat(remedies("", "killall -0 haproxy")).isEmpty();
    assertThat(remedies("", "killall -0 keepalived-exporter")).isEmpty();
  }
}
