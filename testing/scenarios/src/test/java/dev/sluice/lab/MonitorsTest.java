package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The requests that an ordinary user may send to the daemon, by the groups that he is in. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class MonitorsTest {
  private static final String NOBODY = "65534";
  private static final String OPERATORS = "61233";
  private static final String MONITORS = "61234";
  private static final String CONFIGURATION =
      """
      virtual_server 192.0.2.10 80 {
        protocol TCP
        real_server 10.0.0.11 80 {
        }
      }
      """;

  @BeforeAll
  static void tools() {
    Requirements.tool("setpriv", "util-linux");
    Requirements.tool("unshare", "util-linux");
  }

  private static ExternalCommand.Result as(String group, LabDirector director, String... words) {
    List<String> command =
        new ArrayList<>(
            List.of("setpriv", "--reuid", NOBODY, "--regid", NOBODY, "--groups", group, "--"));
    command.add(Requirements.launcher().toString());
    command.addAll(List.of(words));
    command.addAll(List.of("--runtime-dir", director.runtimeDirectory().toString()));
    return ExternalCommand.run(command, "", Lab.AWAIT_TIMEOUT);
  }

  @Test
  void monitorsReadAndOperatorsChange(Lab lab) throws IOException {
    LabDirector director = director(lab).start();
    Await.until(
        "the daemon",
        Lab.AWAIT_TIMEOUT,
        () -> !director.realState("10.0.0.11").isEmpty(),
        director.process()::log);

    assertThat(as(MONITORS, director, "status").out())
        .has(phrases("192.0.2.10:80/tcp", "10.0.0.11:80"));
    assertThat(as(MONITORS, director, "get", "reals").out()).has(phrases("10.0.0.11:80"));
    assertThat(as(MONITORS, director, "metrics").out())
        .contains("sluice_real_up{service=\"192.0.2.10:80/tcp\",real=\"10.0.0.11:80\"} 1\n");
    assertThat(as(MONITORS, director, "ipvsadm", "-Ln").out()).has(phrases("TCP  192.0.2.10:80"));
    ExternalCommand.Result connections =
        as(MONITORS, director, "which", "198.51.100.7", "192.0.2.10:80");
    assertThat(connections.err()).contains("'which' is for root and for members of group sluice;");
    ExternalCommand.Result refused = as(MONITORS, director, "reload");
    assertThat(refused.status()).isEqualTo(1);
    assertThat(refused.err()).contains("'reload' is for root and for members of group sluice;");
    assertThat(as(MONITORS, director, "stop").status()).isEqualTo(1);
    assertThat(as(MONITORS, director, "ipvsadm", "-C").status()).isEqualTo(255);

    assertThat(as(OPERATORS, director, "reload").out()).startsWith("generation 2 of ");
    assertThat(as(NOBODY, director, "status").err()).contains("no permission for ");
    assertThat(as(OPERATORS, director, "stop").out()).startsWith("the daemon has stopped");
  }

  /** A daemon on a machine that has both groups. */
  private static LabDirector director(Lab lab) throws IOException {
    Path launcher = Requirements.launcher();
    Path folder = lab.folder("director");
    for (Path open : List.of(folder, folder.getParent())) {
      Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwx--x--x"));
    }
    ExternalCommand.Result reads =
        ExternalCommand.run(
            List.of("setpriv", "--reuid", NOBODY, "--clear-groups", "test", "-r", launcher + ""));
    Assumptions.assumeTrue(reads.status() == 0, "needs a checkout that others may read");
    Path groups =
        Files.writeString(
            folder.resolve("group"),
            "root:x:0:\nsluice:x:%s:\nsluice-monitor:x:%s:\n".formatted(OPERATORS, MONITORS));
    Path wrapper =
        Files.writeString(
            folder.resolve("sluice"),
            """
            #!/bin/sh
            [ "$1" = run ] || exec %1$s "$@"
            exec unshare --mount sh -c 'mount --bind %2$s /etc/group && exec %1$s "$@"' sh "$@"
            """
                .formatted(launcher, groups));
    Files.setPosixFilePermissions(wrapper, PosixFilePermissions.fromString("rwxr-xr-x"));
    return LabDirector.sluice(lab.host("director"), wrapper, CONFIGURATION)
        .options("--plane", "none");
  }
}
