package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A daemon refuses to start and to reload only while root's own keepalived runs. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class OtherKeepalivedTest {
  private static final String VIP = "10.95.0.100";

  @Test
  void onlyRootsKeepalivedIsOne(Lab lab) throws IOException {
    Requirements.tool("setpriv", "util-linux");
    LabHost host = lab.segment("lan").join(lab.host("one"), "10.95.0.1/24");
    Path folder = lab.folder("strangers");
    Path same =
        Files.writeString(
            folder.resolve("same.conf"), ConfigBlocks.instance(100, "0.3", VIP + "/24"));
    Path pipe = folder.resolve("pipe");
    // It runs with "-f FILE", as keepalived does, for as long as one likes.
    Path keepalived = folder.resolve("keepalived");
    Files.copy(ExternalCommand.find("tail").orElseThrow(), keepalived);
    host.exec("mkfifo", "-m", "666", pipe.toString());
    host.exec("chmod", "755", lab.folder("") + "", folder + "", keepalived + "");
    for (Path file : List.of(same, pipe)) {
      String nobody = "exec setpriv --reuid=65534 --regid=65534 --clear-groups ";
      awaitName(host.start("stranger", List.of("sh", "-c", nobody + keepalived + " -f " + file)));
    }

    LabDirector director =
        LabDirector.sluice(
                host, Requirements.launcher(), ConfigBlocks.instance(100, "0.3", VIP + "/24"))
            .start();
    Await.until(
        "the address", Lab.AWAIT_TIMEOUT, () -> director.holds(VIP), director.process()::log);
    director.configure(ConfigBlocks.instance(110, "0.3", VIP + "/24"));
    director.reload();
    awaitPriority(director, 110);

    LabProcess rival = host.start("rival", List.of(keepalived + "", "-f", same + ""));
    awaitName(rival);
    director.configure(ConfigBlocks.instance(120, "0.3", VIP + "/24"));
    director.reload();
    director
        .process()
        .awaitLog("keepalived runs here as process " + rival.pid(), Lab.AWAIT_TIMEOUT);
    assertThat(director.vrrp("web").get("priority").number()).isEqualTo(110);
    rival.kill();
    director.reload();
    awaitPriority(director, 120);
  }

  private static void awaitName(LabProcess process) {
    Path name = Path.of("/proc", Long.toString(process.pid()), "comm");
    Await.until(
        process + " to be called keepalived",
        Lab.AWAIT_TIMEOUT,
        () -> {
          try {
            return Files.readString(name).equals("keepalived\n");
          } catch (IOException _) {
            return false;
          }
        },
        process::log);
  }

  private static void awaitPriority(LabDirector director, int priority) {
    Await.until(
        "priority " + priority,
        Lab.AWAIT_TIMEOUT,
        () -> director.vrrp("web").get("priority").number() == priority,
        director.process()::log);
  }
}
