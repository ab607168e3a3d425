package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A client's packets, watched by a command and by HTTP at the same time. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class TraceTest {
  private static final String VIP = "10.90.0.100";
  private static final String CLIENT = "10.90.0.9";

  @Test
  void bothSeeTheirOwn(Lab lab) {
    Requirements.tool("curl", "curl");
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), CLIENT + "/24");
    LabHost host = lan.join(lab.host("director"), "10.90.0.1/24");
    LabDirector director =
        LabDirector.of(
                host,
                Requirements.sluice(),
                "api {\n  listen 127.0.0.1:9180\n}\n"
                    + ConfigBlocks.instance(100, "0.3", VIP + "/24")
                    + ConfigBlocks.service(VIP, "DR", "", "10.90.0.11"))
            .start();
    director.awaitMaster("web", VIP);
    director.process().awaitLog("serving HTTP at", Lab.AWAIT_TIMEOUT);
    String token = director.runCommand("token", "make", "test").orThrow().strip();
    LabProcess watcher =
        host.start(
            "trace",
            List.of(
                Requirements.launcher().toString(),
                "trace",
                "--port",
                "81",
                "-c",
                "1",
                "-o",
                "json",
                "--runtime-dir",
                director.runtimeDirectory().toString()));
    LabProcess byHttp =
        host.start(
            "curl",
            List.of(
                "curl",
                "-sS",
                "-H",
                "Authorization: Bearer " + token,
                "http://127.0.0.1:9180/api/v1/trace?host=" + CLIENT + "&count=3&seconds=60"));
    lab.await(
        "both to see a packet",
        () -> {
          for (String port : List.of("80", "81")) {
            ExternalCommand.Result _ =
                client.run("curl", "-s", "-m", "0.2", "http://" + VIP + ":" + port + "/");
          }
          return !watcher.alive() && !byHttp.alive();
        });
    assertThat(watcher.exitStatus()).as(watcher.log()).isZero();
    assertThat(LenientJson.parse(watcher.log()).get("destination").text()).isEqualTo(VIP + ":81");
    List<LenientJson> packets = LenientJson.parse(byHttp.log()).get("packets").items();
    assertThat(packets).hasSizeGreaterThanOrEqualTo(3);
    assertThat(packets)
        .allSatisfy(p -> assertThat(p.get("source").text()).startsWith(CLIENT + ":"))
        .extracting(p -> p.get("destination").text())
        .contains(VIP + ":80");
  }

  @Test
  void tsharkReadsWhatXdpHides(Lab lab) throws IOException {
    Requirements.tool("curl", "curl");
    Requirements.tool("tshark", "tshark");
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), CLIENT + "/24");
    LabHost host = lan.join(lab.host("director"), "10.90.0.1/24");
    lan.join(lab.host("server"), "10.90.0.11/24");
    LabDirector director =
        LabDirector.of(
                host,
                Requirements.sluice(),
                ConfigBlocks.instance(100, "0.3", VIP + "/24")
                    + ConfigBlocks.service(VIP, "NAT", "", "10.90.0.11"))
            .options("--xdp-mode", "native")
            .start();
    director.awaitMaster("web", VIP);
    Path folder = lab.folder("captures");
    String trace = "\"$0\" trace --runtime-dir \"$1\" --host " + CLIENT + " --port 80 -c 2 --pcap ";
    List<LabProcess> captures = new ArrayList<>();
    for (String to : List.of("\"$2\"/file", "- >\"$2\"/piped")) {
      captures.add(
          host.start(
              "trace",
              List.of(
                  "sh",
                  "-c",
                  "exec " + trace + to,
                  Requirements.launcher().toString(),
                  director.runtimeDirectory().toString(),
                  folder.toString())));
    }
    long start = Instant.now().getEpochSecond();
    lab.await(
        "both captures to end",
        () -> {
          ExternalCommand.Result _ = client.run("curl", "-s", "-m", "0.2", "http://" + VIP + "/");
          return captures.stream().noneMatch(LabProcess::alive);
        });

    for (LabProcess capture : captures) {
      assertThat(capture.exitStatus()).as(capture.log()).isZero();
      assertThat(capture.log()).has(phrases("2 packets captured, 0 missed"));
    }
    assertThat(Files.getPosixFilePermissions(folder.resolve("file")))
        .isEqualTo(PosixFilePermissions.fromString("rw-------"));
    // Sections may follow each other, so one start of tshark reads both.
    Path both = Files.copy(folder.resolve("file"), folder.resolve("both"));
    Files.write(both, Files.readAllBytes(folder.resolve("piped")), StandardOpenOption.APPEND);
    List<String> tshark =
        new ArrayList<>(
            List.of(
                "tshark",
                "-n",
                "-r",
                both.toString(),
                "-o",
                "ip.check_checksum:TRUE",
                "-T",
                "fields"));
    for (String field :
        List.of(
            "frame.time_epoch",
            "frame.interface_name",
            "ip.src",
            "ip.dst",
            "ip.checksum.status",
            "frame.comment")) {
      tshark.addAll(List.of("-e", field));
    }
    List<String> packets =
        ExternalCommand.run(host.inside(tshark), "", Lab.AWAIT_TIMEOUT).orThrow().lines().toList();
    assertThat(packets)
        .hasSize(4)
        .allSatisfy(packet -> {
          assertThat(Long.parseLong(packet.substring(0, packet.indexOf('.'))))
              .isBetween(start - 1, Instant.now().getEpochSecond() + 1);
          // Before NAT, with a valid checksum.
          assertThat(packet)
              .contains("\teth0\t" + CLIENT + "\t" + VIP + "\t1\t")
              .containsPattern("\t[a-z_]+, service " + VIP + ":80/tcp, server 10.90.0.11:80$");
        });
    assertThat(director.runCommand("trace", "--pcap", folder.resolve("none/file").toString()).err())
        .contains("cannot write", "No such file or directory");
  }
}
