package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.api.ExitCode;
import dev.sluice.cli.help.Subcommands;
import dev.sluice.diagnose.otherdaemons.OtherDaemon;
import dev.sluice.linux.UnixAccounts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MainTest {
  /** A command that is done while a signal ends its JVM, as the demo is when it is interrupted. */
  public static final class Interrupted {
    private static final int STATUS = 143;

    private Interrupted() {}

    public static void main(String[] args) throws Exception {
      var ending = new CountDownLatch(1);
      Runtime.getRuntime()
          .addShutdownHook(
              new Thread(() -> {
                ending.countDown();
                LockSupport.parkNanos(1_000_000_000L);
                System.err.println("cleaned up");
              }));
      new Thread(() -> System.exit(STATUS)).start();
      ending.await();
      Main.main(new String[] {"help"});
    }
  }

  @Test
  void otherDaemonsAreKnownByThisClass() {
    assertThat(OtherDaemon.MAIN_CLASS).isEqualTo(Main.class.getName());
  }

  @Test
  void aSignalsCleaningUpIsNotCutShort() throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "--enable-native-access=ALL-UNNAMED",
                "-XX:TieredStopAtLevel=1",
                "-cp",
                System.getProperty("java.class.path"),
                Interrupted.class.getName())
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start();
    String said = new String(process.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).isEqualTo(Interrupted.STATUS);
    assertThat(said).contains("cleaned up");
  }

  /** {@code sluice metrics > new && mv new old} on a full disk must keep the old file. */
  @Test
  void anOutputThatDoesNotFitIsAFailure() throws Exception {
    Process full = inAShell("> /dev/full");
    String said = new String(full.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(full.waitFor()).isEqualTo(ExitCode.FAILED);
    assertThat(said).startsWith("sluice: not all of the output could be written: ");
  }

  @Test
  void aReaderThatLeavesIsNoFailure() throws Exception {
    Process left = inAShell("| true; exit ${PIPESTATUS[0]}");
    String said = new String(left.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(left.waitFor()).isEqualTo(ExitCode.OK);
    assertThat(said).isEmpty();
  }

  /** {@code sluice help}, with its output as these words of bash say. */
  private static Process inAShell(String output) throws Exception {
    return new ProcessBuilder(
            "bash",
            "-c",
            "\"$0\" --enable-native-access=ALL-UNNAMED -XX:TieredStopAtLevel=1 -cp \"$1\" \"$2\" help "
                + output,
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            System.getProperty("java.class.path"),
            Main.class.getName())
        .start();
  }

  @Test
  void helpForAKindOfObjectListsItsCommands() {
    for (String kind : List.of("server", "real")) {
      CommandLine help = CommandLine.run("help", kind);
      assertThat(help.exitCode()).isZero();
      assertThat(help.out())
          .contains("sluice drain " + kind, "sluice set " + kind, "sluice why " + kind)
          .contains("sluice get " + kind + "s")
          .doesNotContain("sluice status");
    }
  }

  @Test
  void getAnswersTheSingularWithThePlural() {
    for (String kind : List.of("server", "real")) {
      assertThat(CommandLine.run("get", kind).err()).contains("did you mean '" + kind + "s'?");
    }
  }

  @Test
  void everySubcommandHasAPage() {
    for (String name : Subcommands.names()) {
      CommandLine help = CommandLine.run("help", name);
      assertThat(help.exitCode()).as(name).isEqualTo(ExitCode.OK);
      assertThat(help.out()).as(name).startsWith("Usage: sluice " + name);
      assertThat(help.out().lines()).as(name).allMatch(line -> line.length() <= 100);
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "stauts | there is no command 'stauts'; did you mean 'status'?",
        "frobnicate | there is no command 'frobnicate'; 'sluice help' lists the commands",
        "help nope | there is no command or problem code 'nope'",
        "failover | there is no command 'failover'; did you mean 'switchover'?",
        "restart | there is no command 'restart'; did you mean 'systemctl restart sluice'?",
        "help lb_kind | there is no command 'lb_kind'; for the configuration keyword,"
            + " run 'sluice check --explain lb_kind'",
        "drain host a | drain: unknown kind 'host'; expected server (or real), service, director, machine or site",
        "status --jsn | status: there is no option '--jsn'; did you mean '--json'?",
        "status extra | status: unexpected 'extra'",
        "status -o yaml | -o 'yaml': expected table, wide or json",
        "check | check: FILE is missing; see",
        "check --explain vrrp_script weight | check: --explain takes one keyword",
        "check --explain virtual_router_if | there is no keyword 'virtual_router_if'; did you mean"
            + " 'virtual_router_id'?",
        "get | get: missing required parameter: 'OBJECT'",
        "get sevices | get: unknown kind 'sevices'",
        "run --plane xpd | --plane 'xpd': expected auto, xdp, ipvs, none; did you mean 'xdp'?",
        "run --xdp-mode fast | --xdp-mode 'fast': expected auto, native, generic, tc",
        "run --log-level loud | --log-level 'loud': expected error, warning, info, debug",
        "status --runtime-dir | --runtime-dir needs a directory",
        "-f | option '-f' needs a value",
        "-t | -t needs -f FILE",
        "realserver frob 192.0.2.1 | realserver: expected 'add', 'remove' or 'script', not 'frob'",
        "realserver add 192.0.2.300 | realserver: '192.0.2.300' is not an IPv4 or IPv6 address",
        "realserver script 192.0.210 | realserver: '192.0.210' is not an IPv4 address; write all",
        "apply x --skip lb2 | --skip needs --all",
        "apply x --allow-loss web | --allow-loss needs --all",
        "apply x --watch 1m | --watch needs --all",
        "apply x --all --watch 60 | --watch: '60' is not a duration",
        "apply x --all --watch 25h | --watch '25h' is too long",
        "apply x --dry-run | --dry-run needs --all",
        "rollback x | rollback: ",
        "realserver add 192.0.2.1/24 | realserver: '192.0.2.1/24': a hidden VIP is a single",
        "realserver add 127.0.0.1 | realserver: '127.0.0.1' is not an address that clients",
        "sync-key | sync-key: missing required parameter: 'FILE'",
        "sync-key --add --drop-old x | sync-key: --add and --drop-old are two steps",
        "token mkae | token: expected 'create', 'list' or 'revoke', not 'mkae'",
        "token make | token make needs a name, such as grafana",
        "token make a/b | token: 'a/b' is not a name",
        "run --api 9180 | --api '9180': expected an address with a port, as 127.0.0.1:9180",
        "realserver add fe80::1 | realserver: 'fe80::1' is link-local",
      })
  void badUsagePrintsOneLineAndExitsWith2(String line, String beginning) {
    CommandLine result = CommandLine.run(line.split(" ", -1));
    assertThat(result.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(result.out()).isEmpty();
    assertThat(result.err()).startsWith("sluice: " + beginning).hasLineCount(1);
  }

  @Test
  void nothingAsksForHelpOnStandardError() {
    CommandLine result = CommandLine.run();
    assertThat(result.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(result.out()).isEmpty();
    assertThat(result.err()).contains("Usage: sluice COMMAND");
  }

  @Test
  void versionSaysWhatExportersAskFor() {
    CommandLine result = CommandLine.run("-v");
    assertThat(result.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(result.out()).startsWith("sluice ");
    // keepalived-exporter takes the second word of the first line, without its first letter.
    assertThat(result.err().lines().findFirst().orElse("").split(" ", -1)[1]).matches("v[0-9.]+");
    assertThat(result.err()).contains("--enable-json").contains("\n");
  }

  @Test
  void whyNeedsAKindAndADaemon(@TempDir Path dir) {
    assertThat(CommandLine.run("why", "moon", "x").exitCode()).isEqualTo(ExitCode.USAGE);
    CommandLine result = CommandLine.run("why", "instance", "x", "--runtime-dir", dir.toString());
    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err()).contains("no daemon answers at").hasLineCount(1);
  }

  @Test
  void noDaemonIsOneSentence(@TempDir Path dir) {
    CommandLine result = CommandLine.run("status", "--runtime-dir", dir.toString(), "--json");
    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.out()).isEmpty();
    assertThat(result.err())
        .startsWith("sluice: no daemon answers at " + dir.resolve("control.sock"))
        .contains("sluice run -f FILE")
        .hasLineCount(1);
  }

  @Test
  void theRuntimeDirectoryMayStandAnywhere(@TempDir Path dir) {
    String expected = "no daemon answers at " + dir.resolve("control.sock");
    String path = dir.toString();
    assertThat(CommandLine.run("--runtime-dir", path, "status").err()).contains(expected);
    assertThat(CommandLine.run("--runtime-dir=" + path, "status").err()).contains(expected);
    assertThat(CommandLine.run("status", "--runtime-dir=" + path).err()).contains(expected);
    var environment = Map.of("SLUICE_RUNTIME_DIR", path);
    assertThat(CommandLine.run(environment, "status").err()).contains(expected);
    assertThat(CommandLine.run(environment, "get", "vrrp").err()).contains(expected);
  }

  /** The owner of the directory could answer in the daemon's name. */
  @Test
  void aRuntimeDirectoryOfSomebodyElseIsRefused(@TempDir Path dir) throws IOException {
    assumeTrue(UnixAccounts.effectiveUid() == 0, "gives a folder away: needs root");
    Path theirs = Files.createDirectory(dir.resolve("theirs"));
    Files.setAttribute(theirs, "unix:uid", 65534);
    Path inside = theirs.resolve("run");
    var environment = Map.of("SLUICE_RUNTIME_DIR", inside.toString());
    for (String verb : List.of("status", "run", "-n", "ipvsadm")) {
      CommandLine result = CommandLine.run(environment, verb);
      assertThat(result.exitCode()).as(verb).isEqualTo(ExitCode.FAILED);
      assertThat(result.err())
          .startsWith("sluice: the runtime directory " + inside + " is not used: " + theirs)
          .contains("--runtime-dir")
          .hasLineCount(1);
    }
    assertThat(theirs).isEmptyDirectory();
  }

  @Test
  void anArgumentIsNoFileOfArguments(@TempDir Path dir) throws IOException {
    Path words = Files.writeString(dir.resolve("words"), "--help");
    CommandLine result = CommandLine.run("status", "@" + words);
    assertThat(result.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(result.err()).contains("unexpected '@" + words + "'");
  }

  @Test
  void checkNamesWhatIpvsCannotDoWhereThatIsToForward(@TempDir Path dir) throws IOException {
    String service =
        """
        virtual_server 192.0.2.10 80 {
          lb_algo maglev
          lb_kind DR
          protocol TCP
          real_server 192.0.2.21 80 {
          }
        }
        """;
    String plain = Files.writeString(dir.resolve("plain.conf"), service).toString();
    String ipvs =
        Files.writeString(dir.resolve("ipvs.conf"), "global_defs {\n lvs_plane ipvs\n}\n" + service)
            .toString();
    assertThat(CommandLine.run("check", plain).exitCode()).isZero();
    assertThat(CommandLine.run("check", "--plane", "xdp", ipvs).exitCode()).isZero();
    for (CommandLine result :
        List.of(
            CommandLine.run("check", ipvs), CommandLine.run("check", "--plane", "ipvs", plain))) {
      assertThat(result.exitCode()).isEqualTo(5);
      assertThat(result.out()).contains("has lb_algo maglev", "'lb_algo mh'");
    }
  }

  @Test
  void aMissingFileIsRefusedInWords(@TempDir Path dir) {
    Path absent = dir.resolve("absent.conf");
    CommandLine result = CommandLine.run("run", "-f", absent.toString());
    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err()).isEqualTo("sluice: there is no file " + absent + "\n");
    assertThat(CommandLine.run("doctor", "-f", dir.toString()).err())
        .isEqualTo("sluice: " + dir + " is a directory; name the file in it\n");
  }

  @Test
  void signalNumbersAsKeepalivedPrintsThem() {
    assertThat(CommandLine.run("--signum=RELOAD").out()).isEqualTo("1\n");
    assertThat(CommandLine.run("--signum", "STATS_CLEAR").out()).isEqualTo("63\n");
    assertThat(CommandLine.run("--signum=TDUMP").exitCode()).isEqualTo(ExitCode.FAILED);
  }

  @Test
  void checkAnswersKeepalivedsStatus(@TempDir Path dir) throws Exception {
    Path empty = Files.writeString(dir.resolve("empty.conf"), "global_defs {\n}\n");
    assertThat(CommandLine.run("check", empty.toString()).exitCode()).isZero();
    CommandLine test = CommandLine.run("-t", "-f", empty.toString());
    assertThat(test.exitCode()).isZero();
    assertThat(test.out()).isEmpty();
    CommandLine json = CommandLine.run("check", "--json", empty.toString());
    assertThat(json.out())
        .isEqualTo(
            "{\"file\":\"%s\",\"exit_status\":0,\"startable\":true,\"diagnostics\":[]}\n"
                .formatted(empty));
  }

  @Test
  void checkCountsInThePlural(@TempDir Path dir) throws Exception {
    Path file = Files.writeString(dir.resolve("bad.conf"), "global_defs {\n  xyz 1\n  zyx 2\n}\n");
    assertThat(CommandLine.run("check", file.toString()).err()).contains(": 2 errors;");
  }

  @Test
  void anUnknownKeywordExitsWith5(@TempDir Path dir) throws Exception {
    Path file = Files.writeString(dir.resolve("bad.conf"), "global_defs {\n  router_if x\n}\n");
    CommandLine check = CommandLine.run("check", file.toString());
    assertThat(check.exitCode()).isEqualTo(5);
    assertThat(check.out()).contains(file + ":2:3: error:").contains("router_id");
    assertThat(check.err())
        .isEqualTo(
            file
                + ": 1 error; the check fails (status 5), although the daemon would start with this file\n");
    assertThat(CommandLine.run("-tf", file.toString()).exitCode()).isEqualTo(2);
    assertThat(CommandLine.run("-t", "-f", file.toString()).exitCode()).isEqualTo(5);
    Path log = dir.resolve("log");
    CommandLine logged = CommandLine.run("-t" + log, "-f", file.toString());
    assertThat(logged.exitCode()).isEqualTo(5);
    assertThat(logged.out()).isEmpty();
    assertThat(log).content().contains("router_if");
    assertThat(CommandLine.run("check", "--json", file.toString()).out())
        .contains("\"severity\":\"error\"", "\"line\":2", "\"column\":3");
  }

  @Test
  void conditionalLinesCompareWithTheId(@TempDir Path dir) throws Exception {
    Path file =
        Files.writeString(
            dir.resolve("id.conf"), "@blue $WORD=router_if\nglobal_defs {\n  ${WORD} x\n}\n");
    CommandLine blue = CommandLine.run("check", "--config-id", "blue", "--json", file.toString());
    assertThat(blue.out())
        .contains("unknown keyword 'router_if'")
        .contains("\"notes\":[{\"file\":\"" + file + "\",\"line\":1");
    assertThat(CommandLine.run("-t", "-i", "blue", "-f", file.toString()).out())
        .contains("unknown keyword 'router_if'");
    assertThat(CommandLine.run("-t", "-i", "red", "-f", file.toString()).out())
        .doesNotContain("router_if'");
  }
}
