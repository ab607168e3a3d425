package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** {@code sluice top} in a real pseudo-terminal, beside a real daemon. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class TopTest {
  private static final String SERVICE =
      """
      virtual_server 10.97.1.100 80 {
        lb_algo rr
        lb_kind NAT
        protocol TCP
        real_server 10.97.2.11 80 {
        }
        real_server 10.97.2.12 80 {
        }
      }
      """;

  @TempDir Path folder;

  /** The terminal's settings before and after; in between whatever is written to {@code keys}. */
  private LabProcess terminal(LabHost host, LabDirector director) throws IOException {
    Path script =
        Files.writeString(
            folder.resolve("terminal.sh"),
            """
            stty rows 24 cols 80
            stty -a >%1$s/before
            %2$s top --runtime-dir %3$s
            echo "left with $?"
            stty -a >%1$s/after
            """
                .formatted(folder, Requirements.launcher(), director.runtimeDirectory()));
    host.exec("mkfifo", folder.resolve("keys").toString());
    return host.start(
        "terminal",
        List.of(
            "bash",
            "-c",
            "exec script -qfec 'bash %s' /dev/null <>%s/keys".formatted(script, folder)),
        Map.of("TERM", "xterm"));
  }

  private void press(String keys) throws IOException {
    Files.write(folder.resolve("keys"), keys.getBytes(StandardCharsets.US_ASCII));
  }

  @Test
  void aKeyDrainsAServer(Lab lab) throws IOException {
    Requirements.tool("script", "bsdutils");
    var net = new NatNetwork(lab, "10.97.1", "10.97.2");
    net.director.address("eth0", "10.97.1.100/32");
    LabDirector director =
        LabDirector.sluice(net.director, Requirements.launcher(), SERVICE).start();
    director.awaitReal("10.97.2.12", "unchecked");

    LabProcess terminal = terminal(net.director, director);
    terminal.awaitLog("10.97.1.100:80/tcp", Lab.AWAIT_TIMEOUT);
    press("j\r");
    terminal.awaitLog("10.97.2.12:80", Lab.AWAIT_TIMEOUT);
    press("jjd");
    terminal.awaitLog("Do it?", Lab.AWAIT_TIMEOUT);
    assertThat(director.realState("10.97.2.12")).isEqualTo("unchecked");
    press("y");
    director.awaitReal("10.97.2.12", "draining");
    assertThat(director.realState("10.97.2.11")).isEqualTo("unchecked");
    terminal.awaitLog("DRAINED", Lab.AWAIT_TIMEOUT);

    press("q");
    terminal.awaitLog("left with 0", Lab.AWAIT_TIMEOUT);
    lab.await("the end of the terminal", () -> !terminal.alive());
    assertThat(folder.resolve("after")).hasSameTextualContentAs(folder.resolve("before"));
    assertThat(terminal.log())
        .as("the screen as it was, with a cursor")
        .containsSubsequence("\u001b[?1049h", "\u001b[?25h", "\u001b[?1049l", "left with 0");
  }
}
