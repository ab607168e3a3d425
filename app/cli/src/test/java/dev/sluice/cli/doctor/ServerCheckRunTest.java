package dev.sluice.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.Configuration;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerCheckRunTest {
  @TempDir Path folder;

  @Test
  void failedChecksAreListedAndScriptsRunOnlyOnRequest() throws IOException {
    Path ran = folder.resolve("ran");
    try (var open = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        var closed = new Socket()) {
      closed.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      String text =
          """
          global_defs {
            script_user %s
          }
          virtual_server 192.0.2.10 80 {
            protocol TCP
            lb_kind NAT
            real_server 127.0.0.1 %d {
              TCP_CHECK { }
              MISC_CHECK {
                misc_path "/usr/bin/touch %s"
              }
            }
            real_server 127.0.0.1 %d {
              TCP_CHECK { }
            }
          }
          """
              .formatted(
                  System.getProperty("user.name"), open.getLocalPort(), ran, closed.getLocalPort());
      Configuration configuration =
          HostProbe.load(Files.writeString(folder.resolve("keepalived.conf"), text))
              .configuration();
      assertThat(DoctorCommand.text(ServerCheckRun.examine(configuration, false)))
          .contains(
              closed.getLocalPort()
                  + " of 192.0.2.10:80/tcp fails its TCP_CHECK: connection refused",
              "other health checks that pass: 1",
              "--run-scripts");
      assertThat(ran).doesNotExist();
      assertThat(DoctorCommand.text(ServerCheckRun.examine(configuration, true)))
          .contains("other health checks that pass: 2");
      assertThat(ran).exists();
    }
  }
}
