package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.DirectorPair;
import dev.sluice.scenarios.DirectorPair.Layout;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The files of docs/how-to/gateway.md keep an office's connections when the gateway moves. */
@Tag("netns")
@Tag("rest")
@ExtendWith(LabExtension.class)
class GatewayRecipeTest {
  private static final String OUTSIDE = "192.0.2.10";
  private static final String INSIDE = "198.51.100.1";
  private static final String SERVER = "192.0.2.80";
  private static final int PORT = 8000;
  private static final int CONNECTIONS = 10;
  private static final Pattern BLOCK = Pattern.compile("```\\w+\n(.*?)```", Pattern.DOTALL);

  private record Gateway(LabDirector director, Path conntrackd) {
    void awaitCopies() {
      LabHost host = director.host();
      host.lab()
          .await(
              host + " to have the connections",
              () ->
                  host.exec("conntrackd", "-C", conntrackd.toString(), "-e")
                          .lines()
                          .filter(line -> line.contains("ESTABLISHED") && line.contains("ASSURED"))
                          .count()
                      >= CONNECTIONS);
    }

    void awaitMaster() {
      director.awaitMaster("outside", OUTSIDE);
      director.awaitMaster("inside", INSIDE);
    }
  }

  @Test
  void connectionsSurviveAStopOfTheMaster(Lab lab) throws IOException {
    Requirements.tool("conntrackd", "conntrackd");
    var pair = new DirectorPair(lab, Requirements.sluice(), Layout.MANUAL);
    VirtualSwitch inside = lab.segment("in");
    HeldConnections.serve(pair.lan.join(lab.host("server"), SERVER + "/24"), PORT, 1);
    LabHost desk = inside.join(lab.host("desk"), "198.51.100.50/24");
    desk.ip("route", "add", "default", "via", INSIDE);
    Gateway first = start(pair.a, inside, 1);
    first.awaitMaster();
    Gateway second = start(pair.b, inside, 2);
    second.director.awaitBackupOf("outside", "192.0.2.11");

    HeldConnections held = HeldConnections.hold(desk, SERVER, PORT, 1, CONNECTIONS);
    second.awaitCopies();
    first.director.process().terminate(Lab.AWAIT_TIMEOUT);
    second.awaitMaster();
    assertThat(held.kept()).as(held.log()).isEqualTo(Map.of(PORT, CONNECTIONS));
  }

  private static Gateway start(LabDirector director, VirtualSwitch inside, int number)
      throws IOException {
    LabHost host = director.host();
    Lab lab = host.lab();
    inside.join(host, "eth1", "198.51.100.1" + number + "/24");
    Path folder = lab.folder(host.name());
    String page =
        Files.readString(Requirements.repository().resolve("docs/how-to/gateway.md"))
            .replace("/etc/conntrackd/", folder + "/")
            .replace("/run/", folder + "/")
            .replace("priority 150", number == 1 ? "priority 150" : "priority 100")
            .replace("IPv4_address 198.51.100.11", "IPv4_address 198.51.100.1" + number)
            .replace("_Address 198.51.100.12", "_Address 198.51.100.1" + (3 - number));
    List<String> blocks = BLOCK.matcher(page).results().map(block -> block.group(1)).toList();
    Path conntrackd = Files.writeString(folder.resolve("conntrackd.conf"), blocks.get(1));
    Files.setPosixFilePermissions(
        Files.writeString(folder.resolve("notify"), blocks.get(2)),
        PosixFilePermissions.fromString("rwx------"));
    host.exec("nft", "-f", Files.writeString(folder.resolve("rules"), blocks.get(3)).toString());
    blocks.get(4).lines().map(line -> line.split("=", 2)).forEach(s -> host.sysctl(s[0], s[1]));
    var _ = host.start("conntrackd", List.of("conntrackd", "-C", conntrackd.toString()));
    lab.await("conntrackd to listen", () -> Files.exists(folder.resolve("conntrackd.ctl")));
    director.configure(blocks.get(0));
    return new Gateway(director.start(), conntrackd);
  }
}
