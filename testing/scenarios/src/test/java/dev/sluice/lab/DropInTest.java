package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** People's scripts and tools, under the real keepalived and then under sluice in its place. */
@Tag("netns")
@Tag("keepalived")
@ExtendWith(LabExtension.class)
@Tag("rest")
class DropInTest {
  @ParameterizedTest
  @ValueSource(
      strings = {
        "stopped_by_name",
        "default_pid_file",
        "file_written_later",
        "leftovers_keep_writing",
        "two_daemons",
        "pcre_patterns",
        "odd_certificates",
        "script_without_interpreter"
      })
  void situation(String name) {
    runUnderBoth(name);
  }

  @Tag("long")
  @ParameterizedTest
  @ValueSource(
      strings = {
        "osixia_image",
        "neoassist_image",
        "kolla_container",
        "openshift_pod",
        "kube_keepalived_vip",
        "neutron_routers",
        "octavia_amphora",
        "haproxy_init_script",
        "haproxy_ps_and_grep",
        "mysql_pair",
        "named_instances"
      })
  void deployment(String name) {
    Requirements.tool("haproxy", "haproxy");
    runUnderBoth(name);
  }

  @Test
  void theApiKubernetesAndCloudsRefuseTheWeakTlsThatChecksAccept() {
    run("weak_tls_is_for_checks_only", "sluice");
  }

  private static void runUnderBoth(String name) {
    run(name, "keepalived", "sluice");
  }

  private static void run(String name, String... daemons) {
    Requirements.root();
    Requirements.nginx();
    Requirements.tool("killall", "psmisc");
    // Without it, each "no such process" of the cases would hold.
    Requirements.tool("pgrep", "procps");
    List.of("keepalived", "curl", "gcc", "openssl").forEach(tool -> Requirements.tool(tool, tool));
    Path script =
        Requirements.launcher().resolveSibling("testing/scenarios/src/test/sh/drop-in/run");
    for (String daemon : daemons) {
      ExternalCommand.Result result =
          ExternalCommand.run(List.of(script.toString(), daemon, name), "", Duration.ofMinutes(5));
      assertThat(result.status())
          .as("%s under %s:%n%s%s", name, daemon, result.out(), result.err())
          .isZero();
    }
  }
}
