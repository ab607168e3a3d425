package dev.sluice.cli.init;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.cli.Main;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.help.SubcommandRunner;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.LoadResult;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class InitTest {
  private static final String PAIR = "--director lb1=192.0.2.11 --director lb2=192.0.2.12 ";

  @TempDir Path folder;

  private static NewClusterTemplate interview(String options, InitWizard.Dialog dialog) {
    String[] words = options.isEmpty() ? new String[0] : options.split(" ", -1);
    return new InitWizard(SubcommandRunner.spec("init").commandLine().parseArgs(words), dialog)
        .run();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        PAIR + "--vip 192.0.2.10/24 --server 192.0.2.21,192.0.2.22 --port 80 --port 443",
        PAIR + "--vip 192.0.2.10 --server 10.0.0.1 --method fnat",
        PAIR + "--vip 192.0.2.10 --server 10.0.0.1 --method NAT",
        "--director 2001:db8::11,2001:db8::12 --vip 2001:db8::10/64 --server 2001:db8::21"
      })
  void theFileLoadsWithoutComplaint(String options) {
    LoadResult loaded =
        ConfigLoader.parse(
            "sluice.conf",
            interview(options, null).configuration(false),
            ConfigEnvironment.ofDirector("lb2"));
    assertThat(loaded.diagnostics()).isEmpty();
    assertThat(loaded.configuration().virtualServers()).isNotEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    "--server 192.0.2.21,does not read answers from a pipe",
    "--vip 192.0.2.10 --port 80,with --server",
    "--vip 192.0.2.10 --method NAT,no effect on a VIP alone",
    "--vip 192.0.2.10 --server web1,not a host name",
    "--vip 192.0.2.10 --program 192.0.2.21,servers go with --server",
    "--vip 192.0.2.10 --server 192.0.2.11 --method NAT,use DR",
    "--vip 192.0.2.10 --server 192.0.2.11 --server 192.0.2.11,given twice",
    "--vip 192.0.2.10 --server 192.0.2.10,192.0.2.10 is the VIP",
    "--vip 192.0.2.10 --program nginx --server 192.0.2.21,--server cannot be combined with",
    "--vip 192.0.2.10 --program nginx --method NAT,--method cannot be combined with",
    "--vip 192.0.2.10 --program /usr/sbin/nginx,not a name such as nginx",
    "--vip 192.0.2,not an IPv4",
    "--vip 192.0.2.11,192.0.2.11 is the address of the director lb1",
    "--vip 192.0.2.10/33,1 to 32",
    "--vip 2001:db8::1,only IPv4",
    "--director a}=192.0.2.13,not a name",
    "--vip 192.0.2.10 --server 192.0.2.21:80,without a port"
  })
  void mistakesAreNamed(String options, String complaint) {
    assertThatThrownBy(() -> interview(PAIR + options, null)).hasMessageContaining(complaint);
  }

  @Test
  void directorsThatAreServersNeedNoFurtherStep() {
    String both = PAIR + "--vip 192.0.2.10 --server 192.0.2.11 --server 192.0.2.12";
    NewClusterTemplate pair = interview(both, null);
    assertThat(pair.configuration(false))
        .contains("lb_kind DR", "real_server 192.0.2.11 80", "real_server 192.0.2.12 80");
    assertThat(pair.remainingSteps(Path.of("sluice.conf"), false, false))
        .contains("sluice drain machine")
        .doesNotContain("paste");
    assertThat(
            interview(both + " --server 192.0.2.21", null)
                .remainingSteps(Path.of("x"), false, false))
        .contains("paste this into a shell on 192.0.2.21.");
  }

  @Test
  void withoutEbpfTheFileAsksForIpvsAndTheDirectorsArePreparedAsServers() {
    NewClusterTemplate pair =
        interview(PAIR + "--vip 192.0.2.10 --server 192.0.2.11 --server 192.0.2.12", null);
    String file = pair.configuration(true);
    assertThat(file).contains("lvs_plane ipvs", "backup_only 1");
    assertThat(
            ConfigLoader.parse("x", file, ConfigEnvironment.ofDirector("lb2"))
                .forIpvs()
                .diagnostics())
        .allMatch(d -> d.severity() == Diagnostic.Severity.INFO);
    assertThat(pair.remainingSteps(Path.of("x"), true, false))
        .contains("paste this into a shell", "ip daddr 192.0.2.10 tcp dport { 80 } accept")
        .doesNotContain("--drop-refusals");
  }

  @Test
  void aProgramTakesThePlaceOfTheServers() {
    NewClusterTemplate pair =
        interview(PAIR + "--vip 192.0.2.10 --program nginx --port 80,443", null);
    LoadResult loaded =
        ConfigLoader.parse("x", pair.configuration(false), ConfigEnvironment.ofDirector("lb2"));
    assertThat(loaded.diagnostics()).isEmpty();
    assertThat(loaded.configuration().trackers().programs().getFirst().checks()).hasSize(2);
    assertThat(pair.configuration(false).lines()).hasSizeLessThanOrEqualTo(20);
    assertThat(pair.remainingSteps(folder, false, false))
        .contains("start nginx")
        .doesNotContain("each server");

    var answers = List.of("192.0.2.11 192.0.2.12", "192.0.2.10", "80 443", "nginx").iterator();
    assertThat(interview("", _ -> answers.next())).isEqualTo(pair);
  }

  @Test
  void withoutServersOrAProgramTheFileHasAVipAlone() {
    NewClusterTemplate pair = interview(PAIR + "--vip 192.0.2.10", null);
    LoadResult loaded =
        ConfigLoader.parse("x", pair.configuration(false), ConfigEnvironment.ofDirector("lb2"));
    assertThat(loaded.diagnostics()).isEmpty();
    assertThat(loaded.configuration().vrrpInstances()).hasSize(1);
    assertThat(pair.configuration(false)).doesNotContain("virtual_server", "track_program");
    assertThat(pair.remainingSteps(folder, false, false))
        .contains("track_script")
        .doesNotContain("each server");

    var answers = List.of("192.0.2.11 192.0.2.12", "192.0.2.10", "", "none").iterator();
    assertThat(interview("", _ -> answers.next())).isEqualTo(pair);
  }

  @Test
  void anUnknownNameIsAProgramOnlyIfTheUserConfirmsIt() {
    String options = PAIR + "--vip 192.0.2.10 --port 80";
    var declined = List.of("web1", "", "192.0.2.21", "").iterator();
    assertThat(interview(options, _ -> declined.next()))
        .isEqualTo(interview(options + " --server 192.0.2.21", null));
    var confirmed = List.of("envoy", "y").iterator();
    assertThat(interview(options, _ -> confirmed.next()).program()).isEqualTo("envoy");
  }

  @Test
  void onlyServersOfDirectRoutingDropRefusals() {
    String options = PAIR + "--vip 192.0.2.10 --server 192.0.2.21 --port 80,443";
    assertThat(interview(options, null).remainingSteps(folder, false, false))
        .contains(
            "--drop-refusals 80,443", "ip saddr 192.0.2.10 ip dscp != 7 tcp sport { 80, 443 }");
    assertThat(interview(options + " --method NAT", null).remainingSteps(folder, false, false))
        .doesNotContain("refusals");
  }

  @Test
  void fullNatComesWithAWarning() {
    String options = PAIR + "--vip 192.0.2.10 --server 192.0.2.21";
    assertThat(interview(options + " --method FNAT", null).remainingSteps(folder, false, false))
        .contains("limit all clients as one machine");
    assertThat(interview(options, null).remainingSteps(folder, false, false))
        .doesNotContain("as one machine");
  }

  @Test
  void eachFirewallOpensTheSyncPortForUdp() {
    assertThat(
            interview(PAIR + "--vip 192.0.2.10 --server 192.0.2.21", null)
                .remainingSteps(folder, false, false))
        .contains(
            "ip saddr { 192.0.2.11, 192.0.2.12 } udp dport 8849 accept",
            "--add-port=8849/udp",
            "for d in 192.0.2.11 192.0.2.12; do ufw allow from $d; done");
  }

  @Test
  void aWrongAnswerIsAskedAgain() {
    var answers =
        List.of("192.0.2.11", "192.0.2.11, 192.0.2.12", "192.0.2.10", "", " 192.0.2.21 ", "")
            .iterator();
    assertThat(interview("", _ -> answers.next()))
        .isEqualTo(interview(PAIR + "--vip 192.0.2.10 --server 192.0.2.21", null));
  }

  @Test
  void nothingIsOverwrittenUnasked() throws IOException {
    Path file = Files.writeString(folder.resolve("sluice.conf"), "mine");
    Path key = Files.writeString(folder.resolve("sync.key"), "my key");
    var out = new PrintStream(OutputStream.nullOutputStream(), true, StandardCharsets.UTF_8);
    var terminal = new Terminal(out, out, Map.of());
    var words =
        new ArrayList<>(
            List.of(
                "init",
                file.toString(),
                "--key=" + key,
                "--director=192.0.2.11,192.0.2.12",
                "--vip=192.0.2.10",
                "--server=192.0.2.21"));
    assertThat(Main.run(words, terminal)).isOne();
    assertThat(file).hasContent("mine");
    words.add("--force");
    assertThat(Main.run(words, terminal)).isZero();
    assertThat(file).content().startsWith("cluster {");
    assertThat(key).hasContent("my key");
  }
}
