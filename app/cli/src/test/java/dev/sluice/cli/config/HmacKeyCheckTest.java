package dev.sluice.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HmacKeyCheckTest {
  @Test
  void aMissingKeyFileIsAWarningUntilItExists(@TempDir Path folder) throws IOException {
    Path key = folder.resolve("vrrp.key");
    Path file =
        Files.writeString(
            folder.resolve("sluice.conf"),
            """
            vrrp_instance VI_1 {
              unicast_src_ip 192.0.2.1
              unicast_peer {
                192.0.2.2
              }
              virtual_router_id 51
              auth_hmac {
                key 1 file:%s
                active_key 1
              }
              virtual_ipaddress {
                192.0.2.10
              }
            }
            """
                .formatted(key));
    assertThat(check(file)).contains("there is no file " + key, "stays in FAULT", "sluice.conf:1");
    Files.writeString(key, "k".repeat(32));
    assertThat(check(file)).doesNotContain("auth_hmac key");
  }

  private static String check(Path file) {
    return ConfigChecker.formatDiagnostics(ConfigChecker.load(file, null), false);
  }
}
