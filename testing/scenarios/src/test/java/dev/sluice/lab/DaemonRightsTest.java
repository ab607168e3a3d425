package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.scenarios.ConfigBlocks;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** What the daemon does with root's rights, and without them. */
@Tag("netns")
@ExtendWith(LabExtension.class)
@Tag("rest")
class DaemonRightsTest {
  private static final String VIP = "10.90.0.100";
  private static final String ORDINARY = "TS";
  private static final String ROUND_ROBIN = "RR";

  @Test
  void itProtectsItsMemoryUnlessToldNotToAndExplainsADelay(Lab lab) throws IOException {
    Path folder = lab.folder("memory");
    Path meminfo = Files.writeString(folder.resolve("meminfo"), meminfo(3_000_000));
    Path seen = Files.createFile(folder.resolve("seen"));
    Path launcher =
        launcher(
            folder,
            "exec unshare -m sh -c 'mount --bind %s /proc/meminfo && exec \"$@\"' -"
                .formatted(meminfo));
    LabDirector director = LabDirector.sluice(host(lab), launcher, instance("")).start();
    director.awaitMaster("web", VIP);
    lab.await("the lock", () -> memory(director).equals("all"));
    assertThat(processStatus(director)).containsPattern("VmLck:\\s+[1-9]");

    director.process().signal("STOP");
    // The length of the pause is what is tested.
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(1500));
    director.process().signal("CONT");
    director.awaitOutput("why instance web", "ms late at");
    assertThat(director.runCommand("metrics").out())
        .containsPattern("sluice_vrrp_lateness_seconds [1-9]");

    // On a single CPU, the daemon has no real-time threads.
    boolean realTime = director.status().get("vrrp_loop").get("real_time").text().equals("true");
    if (realTime) {
      assertThat(policies(director)).contains(ORDINARY);
      Files.writeString(meminfo, meminfo(100_000), StandardOpenOption.WRITE);
      lab.await("real-time priority for all", () -> !policies(director).contains(ORDINARY));
      director.configure(
          "vrrp_script own {\n  script \"/bin/sh -c 'chrt -p $$ >>%s'\"\n}\n".formatted(seen)
              + instance("track_script {\n own\n }"));
      director.reload();
      lab.await("the script", () -> read(seen).contains("policy"));
      assertThat(read(seen)).contains("SCHED_OTHER").doesNotContain("SCHED_RR");
    }

    director.configure("global_defs {\n  vrrp_no_swap off\n}\n" + instance(""));
    director.reload();
    lab.await("the end of the lock", () -> memory(director).equals("off"));
    assertThat(processStatus(director)).containsPattern("VmLck:\\s+0 kB");
    lab.await(
        "the usual priorities",
        () -> Collections.frequency(policies(director), ORDINARY) > policies(director).size() / 2);
    assertThat(policies(director).contains(ROUND_ROBIN)).isEqualTo(realTime);
  }

  @Test
  void withoutRootItServesAnswersRootAndRefusesWhatNeedsMore(Lab lab) throws IOException {
    Path folder = lab.folder("nobody");
    Path seen = folder.resolve("seen");
    String notify =
        "notify_master \"/bin/sh -c 'grep CapPrm /proc/self/status >%s'\"".formatted(seen);
    // The lab's folders are private. That needs the last capability, and for access(2) the secure
    // bit.
    Path launcher =
        launcher(
            folder,
            """
            rights=+net_admin,+net_raw,+dac_read_search
            for word; do [ "${last:-}" != --runtime-dir ] || install -d -o nobody "$word"; last=$word; done
            ulimit -l 64
            exec setpriv --reuid=nobody --regid=65534 --clear-groups --securebits=+no_setuid_fixup \\
              --inh-caps=$rights --ambient-caps=$rights\
            """);
    // The script has no capability for the lab's folders.
    Files.setPosixFilePermissions(
        folder.resolveSibling(""), PosixFilePermissions.fromString("rwx--x--x"));
    Files.setPosixFilePermissions(
        Files.createFile(seen), PosixFilePermissions.fromString("rw-rw-rw-"));
    LabDirector director = LabDirector.sluice(host(lab), launcher, instance(notify)).start();
    director.awaitMaster("web", VIP);

    director.awaitOutput("status", "MASTER");
    lab.await("the attempt to lock", () -> memory(director).equals("forbidden"));
    assertThat(director.runCommand("doctor").out()).contains("locking is forbidden or limited");
    lab.await("the script", () -> read(seen).contains("CapPrm"));
    assertThat(read(seen)).matches("CapPrm:\\s+0+\\s*");

    director.configure("global_defs {\n  notify_fifo /etc/events\n}\n" + instance(notify));
    assertThat(director.runCommand("reload").err())
        .contains("refused", "the FIFO /etc/events is not writable by nobody", "move it to");
  }

  /** Writes a launcher that starts a daemon with these words in front. */
  private static Path launcher(Path folder, String start) throws IOException {
    String text =
        "#!/bin/bash\n[ \"$1\" = run ] || exec %1$s \"$@\"\n%2$s %1$s \"$@\"\n"
            .formatted(Requirements.launcher(), start);
    return Files.setPosixFilePermissions(
        Files.writeString(folder.resolve("sluice"), text),
        PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private static String meminfo(int availableKilobytes) {
    return "MemTotal: 4000000 kB\nMemFree: 1 kB\nMemAvailable: %7d kB\nSwapTotal: 1 kB\nSwapFree: 1 kB\n"
        .formatted(availableKilobytes);
  }

  /** Returns the scheduling policy of each of the daemon's threads, as ps abbreviates it. */
  private static List<String> policies(LabDirector director) {
    String pid = String.valueOf(director.status().get("pid").number());
    return director
        .host()
        .exec("ps", "-L", "-o", "cls=", "-p", pid)
        .lines()
        .map(String::strip)
        .toList();
  }

  private static LabHost host(Lab lab) {
    return lab.segment("lan").join(lab.host("one"), "10.90.0.1/24");
  }

  private static String instance(String more) {
    return ConfigBlocks.instance(100, "0.3", VIP + "/24", more);
  }

  private static String memory(LabDirector director) {
    LenientJson memory = director.status().get("vrrp_loop").get("memory");
    return memory.present() ? memory.text() : "";
  }

  private static String processStatus(LabDirector director) {
    return read(Path.of("/proc/" + director.status().get("pid").number() + "/status"));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
