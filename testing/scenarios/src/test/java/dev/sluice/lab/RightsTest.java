package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The capabilities of a daemon of root and of its scripts, and what it may write. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class RightsTest {
  private static final String SEE = "grep -E ^Cap /proc/self/status";

  /** The ways in which a daemon is started in production. */
  enum Way {
    RUN,
    BACKGROUND,
    ARCHIVE,
    ARCHIVE_IN_BACKGROUND
  }

  @ParameterizedTest
  @EnumSource(Way.class)
  void theDaemonHasWhatItNeedsAndItsScriptsWhatRootHas(Way way, Lab lab) throws IOException {
    LabHost host = lab.segment("lan").join(lab.host("one"), "10.90.0.1/24");
    Path folder = lab.folder("one");
    Path output = folder.resolve("output");
    Path file = Files.writeString(folder.resolve("keepalived.conf"), configuration(output));
    Path launcher = Requirements.launcher();
    Path program =
        switch (way) {
          case RUN, BACKGROUND -> launcher;
          case ARCHIVE, ARCHIVE_IN_BACKGROUND -> SignalsTest.archive(launcher);
        };
    String verb =
        switch (way) {
          case RUN, ARCHIVE -> "run";
          case BACKGROUND, ARCHIVE_IN_BACKGROUND -> "-D";
        };
    Path run = folder.resolve("run");
    LabProcess starter =
        host.start(
            "daemon", List.of(program + "", verb, "-f", file + "", "--runtime-dir", run + ""));
    Await.until(
        "the notify script", Lab.AWAIT_TIMEOUT, () -> lines(output).size() == 5, starter::log);
    String pid = Files.readString(run.resolve("sluice.pid")).strip();

    long kept = kept(launcher);
    List<Long> held = held(pid);
    assertThat(held).hasSizeGreaterThan(10).allMatch(mask -> (mask & ~kept) == 0);
    assertThat(lines(output))
        .isEqualTo(host.run("sh", "-c", SEE).orThrow().lines().toList())
        .isNotEqualTo(List.of());

    host.run("kill", "-TERM", pid).orThrow();
    Await.until(
        "its end", Lab.AWAIT_TIMEOUT, () -> !Files.exists(Path.of("/proc", pid)), starter::log);
  }

  /** A JVM can write a line for each class that it loads. */
  @Test
  void theStartLogEndsWithTheStart(Lab lab) throws IOException {
    LabHost host = lab.segment("lan").join(lab.host("one"), "10.90.0.1/24");
    Path folder = lab.folder("one");
    Path file =
        Files.writeString(
            folder.resolve("keepalived.conf"), configuration(folder.resolve("output")));
    Path run = folder.resolve("run");
    LabProcess starter =
        host.start(
            "daemon",
            List.of(Requirements.launcher() + "", "-D", "-f", file + "", "--runtime-dir", run + ""),
            Map.of("SLUICE_JAVA_OPTS", "-Xlog:class+load:stderr", "TMPDIR", folder + ""));
    Await.until("the daemon", Lab.AWAIT_TIMEOUT, () -> !starter.alive(), starter::log);
    long size = Files.size(run.resolve("start.log"));
    assertThat(size).isPositive();

    String pid = Files.readString(run.resolve("sluice.pid")).strip();
    Path dump = run.resolve("keepalived.json");
    host.run("sh", "-c", "kill -s RTMIN+2 " + pid).orThrow();
    Await.until(
        "a dump, and its classes", Lab.AWAIT_TIMEOUT, () -> Files.exists(dump), starter::log);
    assertThat(Files.size(run.resolve("start.log"))).isEqualTo(size);

    host.run("kill", "-TERM", pid).orThrow();
    Await.until(
        "its end", Lab.AWAIT_TIMEOUT, () -> !Files.exists(Path.of("/proc", pid)), starter::log);
  }

  /** The launcher's list, as a mask. */
  private static long kept(Path launcher) {
    String list =
        ExternalCommand.run(
                List.of(
                    "bash",
                    "-c",
                    ". \"$0\"; echo ${daemon_rights[@]#*:}",
                    launcher.resolveSibling("tools/start.sh") + ""))
            .orThrow();
    return Stream.of(list.strip().split(" ")).mapToLong(n -> 1L << Integer.parseInt(n)).sum();
  }

  /** The capabilities that each thread of a process may use, or might pass on. */
  private static List<Long> held(String pid) throws IOException {
    try (Stream<Path> tasks = Files.list(Path.of("/proc", pid, "task"))) {
      return tasks
          .flatMap(task -> lines(task.resolve("status")).stream())
          .filter(line -> line.matches("Cap(Prm|Eff|Inh|Amb):.*"))
          .map(line -> Long.parseUnsignedLong(line.substring(7).strip(), 16))
          .toList();
    }
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException _) {
      return List.of();
    }
  }

  private static String configuration(Path output) {
    return "global_defs {\n  enable_script_security\n  script_user root\n}\n"
        + ConfigBlocks.instance(
            100,
            "0.3",
            "10.90.0.100/24",
            "notify_master \"/bin/sh -c '%s > %s'\"".formatted(SEE, output));
  }
}
