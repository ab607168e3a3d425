package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.script.ScriptUser;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScriptDefectLintTest {
  @TempDir Path folder;

  private LoadResult load(String script) throws IOException {
    Path file = Files.writeString(folder.resolve("check.sh"), script);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    return parse(
        """
        global_defs {
          script_user root
          dynamic_interfaces
        }
        vrrp_script web {
          script %1$s
        }
        vrrp_instance A {
          interface eth0
          virtual_router_id 1
          virtual_ipaddress {
            10.0.0.1/24
          }
          track_script {
            web
          }
          notify_master %1$s
        }
        virtual_server 10.0.0.1 80 {
          lb_algo rr
          lb_kind DR
          protocol TCP
          real_server 10.0.0.2 80 {
            MISC_CHECK {
              misc_path %1$s
            }
          }
        }
        """
            .formatted(file));
  }

  private static LoadResult parse(String text) {
    return ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofThisHost());
  }

  @Test
  void everyUseIsNamedAndNeitherExitStatusNorModelChanges() throws IOException {
    LoadResult sound = load("#!/bin/sh\n");
    assertThat(sound.defectiveScripts()).isEmpty();
    LoadResult crlf = load("#!/bin/sh\r\n");
    assertThat(crlf.defectiveScripts())
        .hasSize(3)
        .allSatisfy(d -> assertThat(d.message()).endsWith("has Windows line ends (CRLF)"));
    assertThat(crlf.verdict()).isEqualTo(sound.verdict());
    assertThat(crlf.configuration()).isEqualTo(sound.configuration());
  }

  @ParameterizedTest
  @CsvSource({"nobody root, root, false", "nobody :root, root, true", "nobody :, , true"})
  void aColonAddsTheSupplementaryGroups(String words, String group, boolean supplementary) {
    LoadResult result = parse("global_defs {\n script_user " + words + "\n}\n");
    assertThat(result.diagnostics()).isEmpty();
    assertThat(result.configuration().global().scripts().user())
        .isEqualTo(new ScriptUser("nobody", group, supplementary));
  }
}
