package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Isolated;

/** The daemon takes the memory that the README says. */
@Tag("netns")
@Tag("xdp")
@Isolated("the daemon needs its optimizing compiler, as for users")
@ExtendWith(LabExtension.class)
@Tag("rest")
class MemoryTest {
  @Test
  void aDaemonAtRestIsWithinAFifthOfTheFigure(Lab lab) throws IOException {
    LabHost host = lab.segment("lan").join(lab.host("director"), "192.0.2.11/24");
    Path key = lab.folder("etc").resolve("sync.key");
    SyncKey.writeTo(key);
    LabDirector director =
        LabDirector.of(
                host,
                Requirements.sluice(),
                ClusterPairTest.FILE.replace("/etc/sluice/sync.key", key.toString()))
            .environment("SLUICE_JAVA_OPTS", "-XX:TrimNativeHeapInterval=1000")
            .start();
    // Polling the status would keep it from resting.
    director.process().awaitLog("-> MASTER", Lab.AWAIT_TIMEOUT);
    director.process().awaitLog("forwarding on", Lab.AWAIT_TIMEOUT);

    Path usage = Path.of("/proc", Long.toString(director.process().pid()), "smaps_rollup");
    int promised =
        number(
            Requirements.repository().resolve("README.md"),
            "Memory with the file above *\\| *(\\d+) MB");
    // The JVM's compilers are still busy with the start, and it returns their memory once a minute.
    // This one does so every second, as all other scenarios wait meanwhile.
    assertThat(read(usage.resolveSibling("cmdline"))).contains("TrimNativeHeapInterval=60000");
    Await.until(
        "at most a fifth more than " + promised + " MB",
        Lab.AWAIT_TIMEOUT,
        () -> number(usage, "\\bRss:\\s*(\\d+) kB") / 1024.0 <= promised * 1.2,
        () -> read(usage));
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static int number(Path file, String pattern) {
    Matcher found = Pattern.compile(pattern).matcher(read(file));
    assertThat(found.find()).as("%s in %s", pattern, file).isTrue();
    return Integer.parseInt(found.group(1));
  }
}
