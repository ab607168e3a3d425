package dev.sluice.hooks.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.linux.Diagnosis;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ScriptFaultDiagnosesTest {
  @TempDir Path folder;

  private static List<String> of(String text) {
    return ScriptFaultDiagnoses.of(
            ConfigLoader.parse("x.conf", text, ConfigEnvironment.withEveryInterface("test")))
        .values()
        .stream()
        .map(Diagnosis::sentence)
        .toList();
  }

  @Test
  void eachScriptThatCannotRunIsReportedOnceWithItsRemedy() throws IOException {
    Path plain = Files.createFile(folder.resolve("plain.sh"));
    assertThat(
            of(
                """
                vrrp_script absent {
                  script /certainly/not/there
                }
                vrrp_script plain {
                  script %s
                }
                vrrp_script somebody {
                  script /bin/true
                  user certainly-nobody
                }
                vrrp_instance VI_1 {
                  interface eth0
                  virtual_router_id 51
                  virtual_ipaddress {
                    192.0.2.10
                  }
                  track_script {
                    absent
                    plain
                    somebody
                  }
                  notify_master /certainly/not/here
                  notify_backup /certainly/not/here
                }
                """
                    .formatted(plain)))
        .containsExactlyInAnyOrder(
            "x.conf:2:10: there is no script /certainly/not/there; vrrp_script absent is"
                + " disabled, and nothing tracks it; remedy: create it, or fix the path, then"
                + " reload",
            "x.conf:5:10: "
                + plain
                + " is not executable; vrrp_script plain is disabled, and nothing tracks it;"
                + " remedy: chmod +x "
                + plain
                + ", then reload",
            "x.conf:9:8: there is no user 'certainly-nobody'; ignored; the vrrp_script is left out,"
                + " and nothing tracks it; remedy: create it: useradd -r certainly-nobody, then reload",
            "x.conf:22:17: there is no script /certainly/not/here; nothing is run; remedy:"
                + " create it, or fix the path, then reload");
  }

  @Test
  void scriptSecurityIsAnotherMatter() {
    assertThat(of("vrrp_script fine {\n  script /bin/true\n}\n")).isEmpty();
  }
}
