package dev.sluice.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.cli.CommandLine;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What {@code check} says of files that are valid and serve nobody. */
class ExtraConfigDiagnosticsTest {
  private static final String MARKED =
      """
      virtual_server fwmark 7 {
        lb_algo rr
        lb_kind DR
        real_server 192.0.2.21 { PING_CHECK { } }
      }
      """;

  @TempDir Path folder;

  private String check(String text, String plane) throws IOException {
    Path file = Files.writeString(folder.resolve("sluice.conf"), text);
    CommandLine run = CommandLine.run("check", "--plane", plane, file.toString());
    assertThat(run.exitCode()).as(run.out() + run.err()).isZero();
    return run.out();
  }

  @Test
  void anEmptyFileIsCalledEmpty() throws IOException {
    for (String text : List.of("", "\n  \n", "# later\n")) {
      assertThat(check(text, "xdp")).contains("the file is empty");
    }
    assertThat(check("global_defs {\n}\n", "xdp")).isEmpty();
  }

  @Test
  void aMarkNeedsMatchUnlessIpvsForwards() throws IOException {
    assertThat(check(MARKED, "xdp")).contains("sluice.conf:1:", "fwmark 7 has no match");
    String group =
        "virtual_server_group g {\nfwmark 7\n}\n" + MARKED.replace("fwmark 7", "group g");
    assertThat(check(group, "xdp")).contains("group g has no match");
    assertThat(check(MARKED, "ipvs")).isEmpty();
    assertThat(check(MARKED.replace("lb_kind", "match port 80\nlb_kind"), "xdp")).isEmpty();
  }

  @Test
  void sipWithOpsWorksWithNatAndIsRefusedWithFullNat() throws IOException {
    String sip =
        """
        virtual_server 192.0.2.10 5060 {
          lb_algo rr
          lb_kind %s
          protocol UDP
          ops
          persistence_engine sip
          persistence_timeout 900
          real_server 192.0.2.21 5060 { PING_CHECK { } }
        }
        """;
    assertThat(check(sip.formatted("NAT"), "xdp")).doesNotContain("ops");
    assertThat(check(sip.formatted("FNAT"), "xdp"))
        .contains("sluice.conf:1:", "is not supported: ops");
  }
}
