package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The daemon's own scripts, and scripts that it does not wait for. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class DaemonScriptsTest {
  private static final String VIP = "10.90.0.100";

  /** The order is keepalived's: before its children start, and after they have stopped. */
  @Test
  void startupComesBeforeTheWorkAndShutdownAfterIt(Lab lab) throws IOException {
    Path calls = lab.folder("calls").resolve("calls");
    String see = "ip -o addr show dev eth0 | grep -c " + VIP;
    LabDirector director =
        start(
            lab,
            """
            startup_script "/bin/sh -c 'echo startup $(%1$s) >> %2$s'"
            shutdown_script "/bin/sh -c 'echo shutdown $(%1$s) >> %2$s'"
            """
                .formatted(see, calls),
            "notify_master \"/bin/sh -c 'echo master >> %1$s'\"\n".formatted(calls)
                + "notify_stop \"/bin/sh -c 'echo stop >> %1$s'\"".formatted(calls));
    Await.until(
        "the notify script",
        Lab.AWAIT_TIMEOUT,
        () -> Files.exists(calls) && lines(calls).contains("master"),
        director.process()::log);
    director.process().terminate(Lab.AWAIT_TIMEOUT);
    assertThat(lines(calls)).containsExactly("startup 0", "master", "stop", "shutdown 0");
  }

  /** One that has to clean up may take its time; the daemon does not. */
  @Test
  void aLongStopScriptNeitherHoldsUpTheStopNorEndsWithIt(Lab lab) {
    Path pid = lab.folder("calls").resolve("pid");
    LabDirector director = start(lab, "", service("notify_stop", pid));
    try {
      Duration took = director.process().terminate(Lab.AWAIT_TIMEOUT);
      assertThat(director.holds(VIP)).isFalse();
      // The daemon gives it a second; the script would have taken 600.
      assertThat(took).isLessThan(Duration.ofSeconds(30));
      lab.await("the script to record its pid", () -> !lines(pid).isEmpty());
      assertThat(runs(pid)).isTrue();
    } finally {
      end(pid);
    }
  }

  /**
   * The next daemon may stay MASTER, and starts no other then. After a stop another machine does.
   */
  @Test
  void aServiceOutlivesAKilledDaemonAndEndsWithAStop(Lab lab) {
    Path pid = lab.folder("calls").resolve("pid");
    LabDirector director = start(lab, "", service("notify_master", pid));
    try {
      awaitServices(director, pid, 1);
      LabProcess killed = director.process();
      killed.signal("KILL"); // it alone
      Await.until("its end", Lab.AWAIT_TIMEOUT, () -> !killed.alive());
      director.start();
      Await.until(
          "MASTER again",
          Lab.AWAIT_TIMEOUT,
          () -> director.isMaster("web", VIP) && director.process().log().contains("MASTER"),
          director.process()::log);
      awaitServices(director, pid, director.process().log().contains("BACKUP -> MASTER") ? 2 : 1);
      assertThat(runs(pid)).isTrue();
      Duration _ = director.process().terminate(Lab.AWAIT_TIMEOUT);
      Await.until(
          "the service's end", Lab.AWAIT_TIMEOUT, () -> !runs(pid), director.process()::log);
    } finally {
      end(pid);
    }
  }

  /** In a container the daemon is process 1, and the parent of what its scripts leave behind. */
  @Test
  void asProcessOneItReapsOrphans(Lab lab) throws IOException {
    Path folder = lab.folder("container");
    Path calls = folder.resolve("calls");
    Path file =
        Files.writeString(
            folder.resolve("sluice.conf"),
            """
            global_defs {
              script_user root
            }
            vrrp_script leaves {
              script "/bin/sh -c 'sleep 0.1 & echo $! >> %s'"
              interval 1
            }
            """
                    .formatted(calls)
                + ConfigBlocks.instance(100, "0.3", VIP + "/24", "track_script {\nleaves\n}"));
    LabProcess container =
        lab.segment("lan")
            .join(lab.host("one"), "10.90.0.1/24")
            .start(
                "container",
                List.of(
                    "unshare",
                    "--pid",
                    "--kill-child",
                    "--mount-proc",
                    Requirements.launcher().toString(),
                    "run",
                    "-f",
                    file.toString(),
                    "--runtime-dir",
                    folder.resolve("run").toString()));
    Await.until("three orphans", Lab.AWAIT_TIMEOUT, () -> lines(calls).size() >= 3, container::log);
    ProcessHandle daemon =
        ProcessHandle.of(container.pid()).orElseThrow().children().findFirst().orElseThrow();
    Await.until(
        "a daemon without children",
        Lab.AWAIT_TIMEOUT,
        () -> daemon.children().findAny().isEmpty(),
        container::log);
    assertThat(daemon.isAlive()).isTrue();
  }

  private static String service(String event, Path pid) {
    return event + " \"/bin/sh -c 'echo $$ >> " + pid + "; exec sleep 600'\"";
  }

  /** A script runs a moment before the daemon has recorded it for its successor. */
  private static void awaitServices(LabDirector director, Path pid, int count) {
    File records = director.runtimeDirectory().resolve("scripts").toFile();
    Await.until(
        count + " recorded services",
        Lab.AWAIT_TIMEOUT,
        () -> lines(pid).size() == count && records.isDirectory() && records.list().length == count,
        director.process()::log);
  }

  private static boolean runs(Path pid) {
    return lines(pid).stream()
        .flatMap(line -> ProcessHandle.of(Long.parseLong(line)).stream())
        .anyMatch(ProcessHandle::isAlive);
  }

  private static void end(Path pid) {
    lines(pid)
        .forEach(line ->
            ProcessHandle.of(Long.parseLong(line)).ifPresent(ProcessHandle::destroyForcibly));
  }

  private static LabDirector start(Lab lab, String global, String instance) {
    LabHost host = lab.segment("lan").join(lab.host("one"), "10.90.0.1/24");
    LabDirector director =
        LabDirector.of(
                host,
                Requirements.sluice(),
                "global_defs {\n  enable_script_security\n  script_user root\n%s\n}\n"
                        .formatted(global)
                    + ConfigBlocks.instance(100, "0.3", VIP + "/24", instance))
            .start();
    Await.until("the VIP", Lab.AWAIT_TIMEOUT, () -> director.holds(VIP), director.process()::log);
    return director;
  }

  private static List<String> lines(Path file) {
    try {
      return Files.readAllLines(file);
    } catch (IOException e) {
      return List.of();
    }
  }
}
