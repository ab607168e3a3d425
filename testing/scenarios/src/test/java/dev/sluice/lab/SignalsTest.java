package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Whatever way a daemon was started, every signal does what docs/reference/commands.md says. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class SignalsTest {
  private static final String VIP = "10.90.0.100";
  private static final String DEAF = "HUP,INT,QUIT,TERM,USR1,USR2,RTMIN+2,RTMIN+3,RTMAX-1";

  /** The ways in which people and programs start a daemon. */
  enum Way {
    /** {@code sluice run}. */
    VERB,
    /** keepalived's options, in the foreground. */
    OPTIONS,
    /** The command ends when the daemon runs. */
    BACKGROUND,
    /** Cron and some supervisors do that. */
    NO_ENVIRONMENT,
    /** Called {@code keepalived}. */
    LINK,
    NOHUP,
    /** Started by a shell, or a supervisor, that ignores signals. */
    IGNORED,
    /** Started by a program that blocks them, as those do that read them by signalfd. */
    BLOCKED,
    /** The packed archive, with its own Java runtime. */
    ARCHIVE,
    ARCHIVE_IN_BACKGROUND,
    /** Java itself, without the launcher. */
    JAVA,
    JAVA_IN_BACKGROUND
  }

  /** A daemon alone in its network. */
  private record Daemon(LabHost host, Path folder, LabProcess starter) {
    Path runtime() {
      return folder.resolve("run");
    }

    Path file() {
      return folder.resolve("keepalived.conf");
    }

    /** Waits for the pid file: a signal to process 0 would go to the whole process group. */
    long pid() {
      await("the pid file", () -> recordedPid() != 0);
      return recordedPid();
    }

    private long recordedPid() {
      try {
        return Long.parseLong(Files.readString(runtime().resolve("sluice.pid")).strip());
      } catch (IOException | NumberFormatException _) {
        return 0;
      }
    }

    void signal(String name) {
      ExternalCommand.run(List.of("sh", "-c", "kill -s " + name + " " + pid())).orThrow();
    }

    /** Waits for a new dump, which is whole, as it comes by rename. */
    void dumps(String signal, String name) throws IOException {
      Path dump = runtime().resolve(name);
      Files.deleteIfExists(dump);
      signal(signal);
      await("SIG" + signal + " to write " + name, () -> Files.exists(dump));
    }

    /** Waits until the process is gone; its address must be, too. */
    void endsBy(String signal) {
      long pid = pid();
      signal(signal);
      await("SIG" + signal + " to end it", () -> !runs(pid));
      assertThat(host.holds(VIP)).as("the address after SIG" + signal).isFalse();
    }

    void await(String what, java.util.function.BooleanSupplier condition) {
      Await.until(what, Lab.AWAIT_TIMEOUT, condition, () -> starter.log() + startLog());
    }

    private String startLog() {
      try {
        return Files.readString(runtime().resolve("start.log"));
      } catch (IOException _) {
        return "";
      }
    }
  }

  @ParameterizedTest
  @EnumSource(Way.class)
  void everySignalIsObeyed(Way way, Lab lab) throws IOException {
    Daemon asked = start(lab, "asked", way);
    Daemon interrupted = start(lab, "interrupted", way);

    asked.await("the address", () -> asked.host.holds(VIP));
    Files.writeString(asked.file(), ConfigBlocks.instance(120, "0.3", VIP + "/24"));
    asked.signal("HUP");
    asked.await("SIGHUP to read the file again", () -> priority(asked) == 120);
    asked.dumps("USR1", "keepalived.data");
    asked.dumps("USR2", "keepalived.stats");
    asked.dumps("RTMIN+2", "keepalived.json");
    asked.dumps("RTMAX-1", "keepalived.stats");
    assertThat(asked.host.holds(VIP)).isTrue();
    asked.endsBy("TERM");

    interrupted.await("the address", () -> interrupted.host.holds(VIP));
    interrupted.endsBy("INT");
  }

  private static boolean runs(long pid) {
    try {
      String stat = Files.readString(Path.of("/proc", Long.toString(pid), "stat"));
      return !stat.substring(stat.lastIndexOf(')')).startsWith(") Z");
    } catch (IOException _) {
      return false;
    }
  }

  /** 0 while the daemon does not answer. */
  private static long priority(Daemon daemon) {
    return LabDirector.query(daemon.runtime(), "status").get("vrrp").items().stream()
        .mapToLong(instance -> instance.get("priority").number())
        .findFirst()
        .orElse(0);
  }

  private static Daemon start(Lab lab, String name, Way way) throws IOException {
    LabHost host = lab.segment(name + "-lan").join(lab.host(name), "10.90.0.1/24");
    Path folder = lab.folder(name);
    Path file =
        Files.writeString(
            folder.resolve("keepalived.conf"), ConfigBlocks.instance(100, "0.3", VIP + "/24"));
    List<String> command = new ArrayList<>(before(way, folder));
    command.addAll(program(way, folder));
    command.addAll(
        switch (way) {
          case BACKGROUND, ARCHIVE_IN_BACKGROUND, JAVA_IN_BACKGROUND -> List.of("-D");
          case OPTIONS, LINK -> List.of("-n", "-l", "-D");
          default -> List.of("run");
        });
    command.addAll(List.of("-f", file.toString(), "--runtime-dir", folder.resolve("run") + ""));
    return new Daemon(
        host, folder, host.start("daemon", command, Map.of("TMPDIR", folder.toString())));
  }

  private static List<String> before(Way way, Path folder) {
    return switch (way) {
      case NO_ENVIRONMENT -> List.of("env", "-i", "TMPDIR=" + folder);
      case NOHUP -> List.of("nohup");
      case IGNORED -> List.of("env", "--ignore-signal=" + DEAF);
      case BLOCKED -> List.of("env", "--block-signal=" + DEAF);
      default -> List.of();
    };
  }

  private static List<String> program(Way way, Path folder) throws IOException {
    Path launcher = Requirements.launcher();
    return switch (way) {
      case LINK ->
          List.of(Files.createSymbolicLink(folder.resolve("keepalived"), launcher).toString());
      case ARCHIVE, ARCHIVE_IN_BACKGROUND -> List.of(archive(launcher).toString());
      case JAVA, JAVA_IN_BACKGROUND -> {
        Path cli = launcher.resolveSibling("app/cli").resolve("target");
        yield List.of(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "--add-modules",
            "org.eclipse.angus.mail",
            "--enable-native-access=dev.sluice.linux",
            "--module-path",
            cli.resolve("modules") + ":" + cli.resolve("sluice-cli.jar"),
            "--module",
            "dev.sluice.cli/dev.sluice.cli.Main");
      }
      default -> List.of(launcher.toString());
    };
  }

  /**
   * The program that {@code ./dev dist} packs, packed again where it is older than the build; by
   * one at a time.
   */
  static synchronized Path archive(Path launcher) throws IOException {
    Path build = launcher.resolveSibling(".build/app");
    Path folder = launcher.resolveSibling(".build/dist");
    if (!isPackedSince(folder, build)) {
      String pack = launcher.resolveSibling("tools/dist").toString();
      ExternalCommand.run(List.of(pack, "runtime"), "", Duration.ofMinutes(10)).orThrow();
    }
    return packed(folder).orElseThrow();
  }

  private static java.util.Optional<Path> packed(Path folder) throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      return all.map(p -> p.resolve("bin/sluice")).filter(Files::isExecutable).findFirst();
    }
  }

  private static boolean isPackedSince(Path folder, Path file) throws IOException {
    return Files.isDirectory(folder)
        && packed(folder)
            .filter(p -> p.toFile().lastModified() > file.toFile().lastModified())
            .isPresent();
  }
}
