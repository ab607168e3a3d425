package dev.sluice.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class ExtraConfigDiagnosticsTest {
  private static List<Diagnostic> unwatched(String before, String inInstance, String address) {
    String text =
        """
        %s
        vrrp_instance web {
          interface eth0
          virtual_router_id 51
          virtual_ipaddress {
            192.0.2.10/24
            %s
          }
          %s
        }
        """
            .formatted(before, address, inInstance);
    LoadResult loaded = ConfigLoader.parse("x", text, ConfigEnvironment.ofDirector("lb1"));
    return ExtraConfigDiagnostics.addTo(loaded, Path.of("x"), false).diagnostics().stream()
        .filter(d -> d.code().equals("program-not-tracked"))
        .toList();
  }

  @Test
  void aVipWithoutServiceAndTrackerGetsANote() {
    assertThat(unwatched("", "", ""))
        .singleElement()
        .satisfies(note -> {
          assertThat(note.severity()).isEqualTo(Diagnostic.Severity.INFO);
          assertThat(note.position()).isNotNull();
        });
  }

  @Test
  void aTrackerAServiceAndARouterGetNone() {
    assertThat(unwatched("vrrp_track_process p {\n process nginx\n}", "track_process {\n p\n}", ""))
        .isEmpty();
    assertThat(unwatched("virtual_server 192.0.2.10 80 {\n real_server 10.0.0.1 80 { }\n}", "", ""))
        .isEmpty();
    assertThat(unwatched("", "", "10.0.0.1/24 dev eth1")).isEmpty();
  }
}
