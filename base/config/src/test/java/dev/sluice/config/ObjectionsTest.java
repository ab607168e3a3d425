package dev.sluice.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Lines that keepalived 2.2.7 complains of although their meaning is clear: its exit status, and
 * what we say. Where the words are read at all, they mean the same here.
 */
final class ObjectionsTest {
  @TempDir Path directory;

  private LoadResult load(int block, String line) throws IOException {
    String[] lines = {"", "", "", ""};
    lines[block] = line.replace(';', '\n');
    Path file = directory.resolve("keepalived.conf");
    Files.writeString(
        file,
        """
        global_defs {
          %s
        }
        virtual_server 192.0.2.10 80 {
          lb_algo rr
          lb_kind NAT
          protocol TCP
          %s
          real_server 10.0.0.1 80 {
            %s
            TCP_CHECK {
              connect_timeout 1
              %s
            }
          }
        }
        """
            .formatted((Object[]) lines));
    return ConfigLoader.load(file, new FakeEnvironment().script("/usr/bin/true"));
  }

  @ParameterizedTest
  @CsvSource({
    "1, retry 0, zero",
    "2, retry 0, zero",
    "0, vrrp_garp_master_repeat 0, zero",
    "0, vrrp_garp_master_refresh_repeat 0, zero",
    "1, sh-port, scheduler-flag",
    "1, mh-fallback, scheduler-flag",
    "1, sorry_server_inhibit, no-sorry-server",
    "3, bindto 2001:db8::1, bind-family"
  })
  void isReportedWithStatus5(int block, String line, String code) throws IOException {
    LoadResult result = load(block, line);
    assertThat(result.verdict()).isEqualTo(new LoadVerdict(5, true));
    assertThat(result.diagnostics()).extracting(Diagnostic::code).containsExactly(code);
  }

  @ParameterizedTest
  @CsvSource({
    "3, retry 0",
    "1, retry 1",
    "1, lb_algo sh; sh-port",
    "1, sorry_server 10.0.0.9 80; sorry_server_inhibit",
    "3, bindto 192.0.2.1",
    "0, vrrp_notify_fifo_script /usr/bin/true"
  })
  void isFine(int block, String line) throws IOException {
    assertThat(load(block, line).verdict()).isEqualTo(LoadVerdict.CLEAN);
  }

  /** A pipe's reader is a script like others where the process runs that it is of. */
  @ParameterizedTest
  @CsvSource({"lvs_notify_fifo_script /usr/bin/true", "notify_fifo_script /usr/bin/true"})
  void aReaderOfAPipeIsAScript(String line) throws IOException {
    LoadResult result = load(0, line);
    assertThat(result.verdict()).isEqualTo(new LoadVerdict(6, true));
    assertThat(List.copyOf(result.diagnostics()))
        .extracting(Diagnostic::code)
        .containsExactly("script-security");
  }
}
