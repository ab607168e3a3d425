package dev.sluice.cli.keepalived;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.RuntimeDir;
import dev.sluice.cli.command.Terminal;
import dev.sluice.daemon.process.RunOptions;
import dev.sluice.daemon.process.RunOptions.LogTarget;
import dev.sluice.daemon.process.RunOptions.PlaneKind;
import dev.sluice.diagnose.otherdaemons.GnuOptionParser.BadLineException;
import dev.sluice.diagnose.otherdaemons.KeepalivedOptions;
import dev.sluice.diagnose.otherdaemons.KeepalivedOptions.Action;
import dev.sluice.diagnose.otherdaemons.SnmpOption;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** getopt_long's rules, with keepalived's table. */
class KeepalivedOptionsTest {
  private static KeepalivedOptions parse(String line) throws BadLineException {
    return KeepalivedOptions.parse(List.of(line.split(" ", -1)));
  }

  @ParameterizedTest
  @CsvSource({
    "-n -l -D -f a.conf",
    "-nlDf a.conf",
    "-nlDfa.conf",
    "--dont-fork --log-console --log-detail --use-file a.conf",
    "--dont-fork --log-console --log-detail --use-file=a.conf",
    "--dont-f --log-c --log-d --use a.conf",
    "-f b.conf -nlD -f a.conf",
    "-n -l -D -f a.conf --",
  })
  void manyWaysToSayTheSame(String line) throws BadLineException {
    KeepalivedOptions options = parse(line);
    assertThat(options.action()).isEqualTo(Action.RUN);
    assertThat(options.foreground()).isTrue();
    assertThat(options.logConsole()).isTrue();
    assertThat(options.logDetail()).isEqualTo(1);
    assertThat(options.configFile()).isEqualTo("a.conf");
    assertThat(options.vrrp()).isTrue();
    assertThat(options.checkers()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "-P, true, false",
    "-C, false, true",
    "-PC, true, true",
    "-D, true, true",
    "--all, true, true",
    "--vrrp, true, false",
    "--check, false, true",
  })
  void whichChildren(String line, boolean vrrp, boolean checkers) throws BadLineException {
    KeepalivedOptions options = parse(line);
    assertThat(options.vrrp()).isEqualTo(vrrp);
    assertThat(options.checkers()).isEqualTo(checkers);
  }

  @Test
  void withoutBfd() throws BadLineException {
    assertThat(parse("-P").bfd()).isTrue();
    assertThat(parse("-B").bfd()).isFalse();
    assertThat(parse("--no_bfd").ignoredOptions()).isEmpty();
  }

  @Test
  void anOptionalValueMustBeAttachedToItsOption() throws BadLineException {
    assertThat(parse("-t -f a").testLog()).isNull();
    assertThat(parse("-tLOG -f a").testLog()).isEqualTo("LOG");
    assertThat(parse("--config-test=LOG -f a").testLog()).isEqualTo("LOG");
    assertThat(parse("--config-test -f a").testLog()).isNull();
    assertThat(parse("-f a --config-t").action()).isEqualTo(Action.TEST);
  }

  @Test
  void helpAndVersionWin() throws BadLineException {
    assertThat(parse("-t -v").action()).isEqualTo(Action.VERSION);
    assertThat(parse("-h -t").action()).isEqualTo(Action.HELP);
    assertThat(parse("--signum=JSON").signalName()).isEqualTo("JSON");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "-f | option '-f' needs a value",
        "--use-file | option '--use-file' needs a value",
        "-nq | there is no option '-q'",
        "--nonsense | there is no option '--nonsense'",
        "--vrrp=1 | option '--vrrp' takes no value",
        "--snm | option '--snm' is ambiguous: --snmp, --snmp-agent-socket",
        "-n stray | unexpected 'stray'",
        "-n -- -l | unexpected '-l'",
      })
  void badLines(String line, String message) {
    assertThatThrownBy(() -> parse(line))
        .isInstanceOf(BadLineException.class)
        .hasMessageStartingWith(message);
  }

  @Test
  void anExactNameIsNotAmbiguous() throws BadLineException {
    assertThat(parse("--snmp").snmp()).isEqualTo(new SnmpOption(true, null));
    assertThat(parse("-d -R").ignoredOptions()).hasSize(2);
    assertThat(parse("-n -l -D -P -I").ignoredOptions()).isEmpty();
  }

  @Test
  void aBackgroundChildGetsTheSameOptions(@TempDir Path dir) throws Exception {
    Path file = Files.writeString(dir.resolve("a.conf"), "");
    var options =
        new RunOptions(
            file,
            RuntimeDir.of(dir.toString(), Map.of()),
            PlaneKind.NONE,
            "tc",
            Level.DEBUG,
            LogTarget.SYSLOG,
            true,
            false,
            dir.resolve("my.pid"),
            true,
            "blue",
            false,
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 9180),
            new SnmpOption(true, "unix:/run/agentx"),
            List.of(dir.resolve("vrrp.pid")));
    List<String> words = BackgroundLauncher.arguments(options);
    // --runtime-dir is taken off every line by Main.
    int at = words.indexOf("--runtime-dir");
    assertThat(words.get(at + 1)).isEqualTo(dir.toString());
    KeepalivedOptions parsed = KeepalivedOptions.parse(words.subList(0, at));
    assertThat(parsed.foreground()).isTrue();
    assertThat(KeepalivedCommand.runOptions(parsed, options.runtimeDir())).isEqualTo(options);
  }

  @Test
  void aFacilitySendsTheLogToSyslogToo() throws BadLineException {
    RuntimeDir runtime = RuntimeDir.of(null, Map.of());
    assertThat(KeepalivedCommand.runOptions(parse("-nl -S 0"), runtime).logTarget())
        .isEqualTo(new LogTarget(true, "local0"));
    assertThat(KeepalivedCommand.runOptions(parse("--log-facility=user"), runtime).logTarget())
        .isEqualTo(new LogTarget(false, "user"));
    assertThat(parse("-S 8").ignoredOptions()).singleElement().asString().contains("0 to 7");
  }

  @Test
  void withoutLTheLogGoesToSyslog() throws BadLineException {
    RuntimeDir runtime = RuntimeDir.of(null, Map.of());
    assertThat(KeepalivedCommand.runOptions(parse("-n"), runtime).logTarget())
        .isEqualTo(LogTarget.SYSLOG);
    assertThat(KeepalivedCommand.runOptions(parse("-nl"), runtime).logTarget())
        .isEqualTo(LogTarget.STDERR);
    // In the background there is no console to log to.
    assertThat(KeepalivedCommand.runOptions(parse("-l"), runtime).logTarget())
        .isEqualTo(LogTarget.SYSLOG);
    assertThat(KeepalivedCommand.runOptions(parse("-nDD"), runtime).logLevel())
        .isEqualTo(Level.DEBUG);
  }

  /** Puppet's module reads both streams as one, and wants keepalived's name in the first line. */
  @Test
  void theVersionBeginsAsKeepaliveds() {
    var said = new ByteArrayOutputStream();
    var both = new PrintStream(said, true, StandardCharsets.UTF_8);
    var terminal = new Terminal(both, both, Map.of());
    int _ = KeepalivedCommand.run(List.of("--version"), terminal, RuntimeDir.of(null, Map.of()));
    assertThat(said.toString(StandardCharsets.UTF_8))
        .matches("(?s)Keepalived v\\d+\\.\\d+\\.\\d+ .*\nsluice .*");
  }
}
