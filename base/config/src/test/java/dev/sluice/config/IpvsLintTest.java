package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the kernel's IPVS cannot do is named, and only for it. */
class IpvsLintTest {
  private static String service(String line) {
    return """
    virtual_server 192.0.2.10 80 {
      lb_algo rr
      lb_kind DR
      protocol TCP
      %s
      real_server 192.0.2.21 80 {
        TCP_CHECK {
        }
      }
    }
    """
        .formatted(line);
  }

  private static LoadResult load(String text) {
    return ConfigLoader.parse("test.conf", text, new FakeEnvironment());
  }

  @ParameterizedTest
  @CsvSource({
    "lb_algo maglev, lb_algo maglev, ipvs-unserved",
    "lb_kind FNAT, lb_kind FNAT, ipvs-unserved",
    "allow 10.0.0.0/8, allow or deny, ipvs-unserved",
    "deny 10.0.0.0/8, allow or deny, ipvs-unserved",
    "lost_server reset, lost_server, ipvs-ignored",
    "timeout_udp 5, its own connection timeouts, ipvs-ignored",
    "max_new_connections 9, max_new_connections, ipvs-ignored",
    "max_new_connections_per_client 9, max_new_connections_per_client, ipvs-ignored",
    "redispatch, redispatch, ipvs-ignored",
    "connection_log /var/log/web.log, connection_log, ipvs-ignored",
    "passive_check 5, passive_check, ipvs-ignored"
  })
  void aLineOfAService(String line, String words, String code) {
    LoadResult loaded = load(service(line));
    assertThat(loaded.diagnostics()).noneMatch(d -> d.code().startsWith("ipvs-"));
    assertThat(loaded.onIpvs())
        .singleElement()
        .satisfies(d -> {
          assertThat(d.code()).isEqualTo(code);
          assertThat(d.message()).contains("192.0.2.10", words);
          assertThat(d.remedy()).isNotEmpty().doesNotContain("xdp", "eBPF");
        });
    assertThat(loaded.firstIpvsLimitation().isPresent())
        .isEqualTo(code.equals(LoadResult.UNSERVED_BY_IPVS));
    assertThat(loaded.forIpvs().verdict().exitStatus())
        .isEqualTo(code.equals(LoadResult.UNSERVED_BY_IPVS) ? 5 : loaded.verdict().exitStatus());
  }

  @Test
  void fullNatToDiscoveredServers() {
    String text = service("lb_kind FNAT").replace("192.0.2.21 80", "dns web.example 80");
    assertThat(load(text).onIpvs())
        .extracting(Diagnostic::code)
        .containsExactly(LoadResult.UNSERVED_BY_IPVS);
  }

  @Test
  void noAcceptComesBeforeIpvs() {
    String instance =
        """
        vrrp_instance web {
          interface eth0
          virtual_router_id 7
          no_accept
          virtual_ipaddress {
            192.0.2.10
          }
        }
        """;
    assertThat(load(instance + service("")).onIpvs())
        .singleElement()
        .satisfies(d -> assertThat(d.message()).contains("192.0.2.10", "web", "no_accept"));
    assertThat(load(instance + service("")).firstIpvsLimitation()).isPresent();
    assertThat(load(instance.replace("no_accept", "") + service("")).onIpvs()).isEmpty();
    assertThat(load(instance.replace(".10", ".11") + service("")).onIpvs()).isEmpty();
  }

  @Test
  void whatKeepalivedHasIsFine() {
    assertThat(
            load(service("persistence_timeout 50") + "lvs_settings {\n conntrack 1\n}\n").onIpvs())
        .isEmpty();
  }

  @Test
  void linesElsewhere() {
    String text =
        """
        lvs_settings {
          connections 131072
          est_cpulist 0-1
        }
        connection_sync {
          key /etc/sluice/key
          peer 192.0.2.2
        }
        virtual_server fwmark 7 {
          ip_family inet
          match destination 192.0.2.10
          real_server 192.0.2.21 80 {
          }
        }
        """;
    assertThat(load(text).onIpvs())
        .extracting(d -> String.valueOf(d.position()))
        .containsExactlyInAnyOrder("test.conf:2:3", "test.conf:3:3", "test.conf:9:1");
    assertThat(load(text).firstIpvsLimitation().orElseThrow().message()).contains("has match");
  }

  @Test
  void aServiceThatIsNotReadAgainIsNamedAgain(@TempDir Path folder) throws IOException {
    var file = new ConfigFile(Files.writeString(folder.resolve("c"), service("lb_algo maglev")));
    assertThat(file.read(new FakeEnvironment()).onIpvs()).hasSize(1);
    assertThat(file.read(new FakeEnvironment()).onIpvs()).hasSize(1);
  }
}
