package dev.sluice.lab;

import static dev.sluice.lab.Phrases.phrases;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Our ipvsadm on a kernel's IPVS, beside the real one. */
@Tag("netns")
@Tag("ipvs")
@Tag("long")
@ExtendWith(InKernelWithIpvs.class)
class KernelIpvsadmTest {
  private static final String VIP = "10.98.0.100";
  private static final String SERVICE = VIP + ":80";

  private static final String RULES =
      """
      -A -t 10.98.0.100:80 -s wrr -p 300 -M 255.255.255.0
      -a -t 10.98.0.100:80 -r 10.98.0.12:80 -g -w 3 -x 100 -y 50
      -a -t 10.98.0.100:80 -r 10.98.0.11:8080 -m
      -a -t 10.98.0.100:80 -r 192.168.98.1 -g
      -a -t 10.98.0.100:80 -r 100.64.98.1 -g
      -A -t 192.168.98.100:80 -s rr
      -A -u 10.98.0.100:53 -s sh -b sh-port,sh-fallback -o
      -a -u 10.98.0.100:53 -r 10.98.0.13 -i --tun-type gue --tun-port 6080 --tun-csum
      -A -u 10.98.0.100:5060 -s rr -p 60 --pe sip
      -A -t [fd98::100]:443 -s lc -b flag-3 -p 10 -M 64
      -a -t [fd98::100]:443 -r [fd98::11]:443 -w 0
      -a -t [fd98::100]:443 -r 10.98.0.13:443 -i --tun-type gre
      -A -f 7 -s lc
      -a -f 7 -r 10.98.0.11 -g
      -A -f 8 -6 -s none
      --set 100 20 30
      """;

  /** Refusals, changes, and then lists. */
  private static final List<String> LINES =
      List.of(
          "-A -f 7",
          "-a -f 7 -r 10.98.0.11",
          "-d -f 7 -r 10.98.0.99",
          "-a -f 9 -r 10.98.0.11",
          "-Z -f 9",
          "-E -f 7 -s nonesuch",
          "--stop-daemon backup",
          "--start-daemon master --mcast-interface nonesuch",
          "-E -f 7 -s sed",
          "-e -f 7 -r 10.98.0.11 -i -w 9",
          "-D -u 10.98.0.100:5060",
          "-Ln",
          "-Ln -f 9",
          "-Ln --thresholds",
          "-Ln --tun-info",
          "-Sn",
          "-L --timeout",
          "-C",
          "-Ln");

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void withoutADaemonItIsTheRealOne(Lab lab) {
    compare(lab, lab.host("ours"));
  }

  @Test
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void throughTheDaemonItIsTheRealOne(Lab lab) {
    LabHost host = lab.host("ours");
    LabDirector director =
        LabDirector.sluice(host, Requirements.launcher(), "").options("--plane", "ipvs");
    director.start();
    lab.await("the daemon to answer", () -> director.query("status").get("generation").present());
    compare(lab, host, "--runtime-dir", director.runtimeDirectory().toString());
  }

  private static void compare(Lab lab, LabHost ours, String... options) {
    Requirements.tool("ipvsadm", "ipvsadm");
    LabHost theirs = lab.host("theirs");
    List<String> command = ours(options);
    assertThat(run(ours, command, "-R", RULES))
        .isEqualTo(run(theirs, List.of("ipvsadm"), "-R", RULES));
    assertThat(ours.exec("ipvsadm", "-Sn"))
        .has(phrases("-f 7"))
        .isEqualTo(theirs.exec("ipvsadm", "-Sn"));
    for (String line : LINES) {
      assertThat(run(ours, command, line, ""))
          .as(line)
          .isEqualTo(run(theirs, List.of("ipvsadm"), line, ""));
    }
  }

  @Test
  void theDaemonListsAndChangesWhatOthersHaveMade(Lab lab) {
    Requirements.tool("ipvsadm", "ipvsadm");
    VirtualSwitch lan = lab.segment("lan");
    LabHost client = lan.join(lab.host("client"), "10.98.0.9/24");
    var _ = NamedServer.start(lan.join(lab.host("web"), "10.98.0.11/24").hideVip(VIP));
    LabHost host = lan.join(lab.host("director"), "10.98.0.1/24").address("eth0", VIP + "/32");
    host.exec("ipvsadm", "-A", "-f", "7");
    LabDirector director =
        LabDirector.sluice(
                host, Requirements.launcher(), ConfigBlocks.service(VIP, "DR", "", "10.98.0.11"))
            .options("--plane", "ipvs")
            .start();
    director.awaitReal("10.98.0.11", "unchecked");
    List<String> ours = ours("--runtime-dir", director.runtimeDirectory().toString());
    List<String> real = List.of("ipvsadm");

    try (var call = NamedServer.Call.open(client, VIP)) {
      assertThat(call.ask()).isEqualTo("web");
      assertThat(run(host, ours, "-a -f 7 -r 10.98.0.12", "")).isEqualTo("0\n");
      assertThat(run(host, ours, "--start-daemon backup --syncid 3", "")).isEqualTo("0\n");
      lab.await(
          "the kernel's counters",
          () -> run(host, real, "-Ln --stats", "").matches("(?s).*:80 +1 .*"));
      for (String line :
          List.of("-Ln --nosort", "-Ln --stats", "-L --daemon", "--start-daemon backup")) {
        assertThat(run(host, ours, line, "")).as(line).isEqualTo(run(host, real, line, ""));
      }
      assertThat(run(host, ours, "-Lnc", "").replaceAll("\\d\\d:\\d\\d ", ""))
          .contains("ESTABLISHED")
          .isEqualTo(run(host, real, "-Lnc", "").replaceAll("\\d\\d:\\d\\d ", ""));
    }
    assertThat(run(host, ours, "-D -t " + SERVICE, "")).startsWith("255").contains("configuration");
    assertThat(run(host, ours, "-C", "")).isEqualTo("0\n");
    assertThat(host.exec("ipvsadm", "-Sn")).contains(SERVICE).doesNotContain("-f 7");
  }

  @Test
  void theTableOfAStoppedDirectorWithXdpIsNotTheKernels(Lab lab) throws IOException {
    Requirements.tool("ipvsadm", "ipvsadm");
    LabHost host = lab.host("director");
    assertThat(host.exec("ipvsadm", "-Sn")).isEmpty();
    Path runtime = lab.folder("run");
    Files.writeString(Files.createDirectories(runtime.resolve("state")).resolve("plane"), "xdp\n");
    assertThat(run(host, ours("--runtime-dir", runtime.toString()), "-A -f 7", ""))
        .startsWith("255")
        .contains("no daemon answers", "uses the eBPF data plane");
    assertThat(host.exec("ipvsadm", "-Sn")).isEmpty();
  }

  /**
   * What the kernel's own test of IPVS does: the client reaches the director by one link and the
   * server by another, the director reaches the server by a third, and the address is on lo.
   */
  @Test
  void theFlowOfTheKernelsOwnTest(Lab lab) {
    for (String method : List.of("-g", "-m", "-i")) {
      VirtualSwitch front = lab.segment("front" + method);
      VirtualSwitch back = lab.segment("back" + method);
      LabHost client = front.join(lab.host("client" + method), "10.98.1.2/24");
      LabHost director = front.join(lab.host("director" + method), "10.98.1.1/24");
      LabHost server = back.join(lab.host("server" + method), "10.98.2.2/24");
      back.join(director, "eth1", "10.98.2.1/24");
      client.ip("route", "add", VIP, "via", "10.98.1.1");
      director.sysctl("net.ipv4.ip_forward", method.equals("-i") ? "0" : "1");
      assertThat(run(director, ours(), "-A -t " + SERVICE + " -s rr", "")).isEqualTo("0\n");
      assertThat(run(director, ours(), "-a " + method + " -t " + SERVICE + " -r 10.98.2.2:80", ""))
          .isEqualTo("0\n");
      director.address("lo", VIP + "/32");
      if (method.equals("-m")) {
        server.ip("route", "add", "default", "via", "10.98.2.1");
      } else {
        front.join(server, "eth1", "10.98.1.3/24").hideVip(VIP);
      }
      if (method.equals("-i")) {
        server.ip("link", "add", "sluice0", "up", "type", "ipip", "local", "10.98.2.2");
      }
      var _ = NamedServer.start(server);
      assertThat(NamedServer.answers(client, VIP, 1)).isEqualTo(Map.of(server.name(), 1));
    }
  }

  private static List<String> ours(String... options) {
    var command = new ArrayList<>(List.of(Requirements.launcher().toString(), "ipvsadm"));
    command.addAll(List.of(options));
    return command;
  }

  /** Exit code, output and complaints. */
  private static String run(LabHost host, List<String> command, String line, String input) {
    var words = new ArrayList<>(command);
    words.addAll(List.of(line.split(" ")));
    ExternalCommand.Result result =
        ExternalCommand.run(host.inside(words), input, Lab.AWAIT_TIMEOUT);
    return result.status() + "\n" + result.out() + result.err();
  }
}
