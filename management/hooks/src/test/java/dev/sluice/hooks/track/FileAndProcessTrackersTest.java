package dev.sluice.hooks.track;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.director.testing.Eventually;
import dev.sluice.linux.process.Subprocess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real files and real processes. */
@Timeout(120)
class FileAndProcessTrackersTest {
  @TempDir Path folder;
  private final Map<String, Long> numbers = new ConcurrentHashMap<>();
  private final Map<String, Boolean> up = new ConcurrentHashMap<>();
  private final Map<String, Integer> counts = new ConcurrentHashMap<>();
  private final Queue<String> warnings = new ConcurrentLinkedQueue<>();
  private final FileAndProcessTrackers trackings =
      new FileAndProcessTrackers(
          new FileAndProcessTrackers.Sink() {
            @Override
            public void file(String name, long value, String evidence) {
              numbers.put(name, value);
            }

            @Override
            public void processes(String name, boolean holds, int running, String evidence) {
              counts.put(name, running);
              up.put(name, holds);
            }
          },
          warnings::add);

  @AfterEach
  void end() {
    trackings.close();
  }

  private TrackFile file(String name, @Nullable Integer initial, boolean overwrite) {
    return new TrackFile(name, folder.resolve(name).toString(), 1, false, initial, overwrite);
  }

  private void number(String name, long value) {
    Eventually.until(name + " is " + value, () -> Long.valueOf(value).equals(numbers.get(name)));
  }

  @Test
  void aFilesNumberIsKnownAtOnceAndFollowsTheFile() throws IOException {
    Path there = Files.writeString(folder.resolve("there"), "3\n");
    trackings.apply(List.of(file("there", null, false), file("absent", null, false)), List.of());
    // The answers are there when apply returns.
    assertThat(numbers).containsEntry("there", 3L).containsEntry("absent", 0L);
    Path _ = Files.writeString(there, "-20\n");
    number("there", -20);
    Path other = Files.writeString(folder.resolve("other"), "0x11");
    Path _ = Files.move(other, there, StandardCopyOption.REPLACE_EXISTING);
    number("there", 17);
    Files.delete(there);
    number("there", 0);
    Path _ = Files.writeString(folder.resolve("absent"), "9");
    number("absent", 9);
    assertThat(warnings).isEmpty();
  }

  @Test
  void initFileIsWrittenOnceAndOverwritesOnlyIfConfigured() throws IOException {
    Path _ = Files.writeString(folder.resolve("kept"), "5\n");
    Path _ = Files.writeString(folder.resolve("over"), "5\n");
    List<TrackFile> files =
        List.of(file("new", 7, false), file("kept", 7, false), file("over", 7, true));
    trackings.apply(files, List.of());
    assertThat(numbers)
        .containsEntry("new", 7L)
        .containsEntry("kept", 5L)
        .containsEntry("over", 7L);
    Path _ = Files.writeString(folder.resolve("over"), "8\n");
    number("over", 8);
    trackings.apply(files, List.of());
    assertThat(folder.resolve("over")).hasContent("8");
  }

  /** The folder may belong to any user: root must not follow links there. */
  @Test
  void initFileReplacesALinkAndDoesNotFollowIt() throws IOException {
    Path precious = Files.writeString(folder.resolve("precious"), "of somebody else\n");
    Path _ = Files.createSymbolicLink(folder.resolve("over"), precious);
    Path missing = folder.resolve("missing");
    Path _ = Files.createSymbolicLink(folder.resolve("new"), missing);
    trackings.apply(List.of(file("over", 7, true), file("new", 7, false)), List.of());
    assertThat(numbers).containsEntry("over", 7L).containsEntry("new", 7L);
    assertThat(precious).hasContent("of somebody else");
    assertThat(missing).doesNotExist();
    assertThat(folder.resolve("over")).isRegularFile().hasContent("7");
  }

  // Reading the start of the first fails with EIO, and not even root may read the second.
  @ParameterizedTest
  @ValueSource(strings = {"/proc/self/mem", "/proc/sys/vm/drop_caches"})
  void aFailedReadKeepsTheLastNumber(Path target) throws IOException {
    Path there = Files.writeString(folder.resolve("there"), "3");
    trackings.apply(List.of(file("there", null, false)), List.of());
    Path failing = Files.createSymbolicLink(folder.resolve("failing"), target);
    Path _ = Files.move(failing, there, StandardCopyOption.ATOMIC_MOVE);
    Eventually.until("the warning", () -> !warnings.isEmpty());
    assertThat(numbers).containsEntry("there", 3L);
    Files.delete(there);
    number("there", 0);
  }

  @Test
  void aFileThatIsNoLongerTrackedIsNotReported() throws IOException {
    trackings.apply(List.of(file("a", null, false), file("b", null, false)), List.of());
    trackings.apply(List.of(file("b", null, false)), List.of());
    Path _ = Files.writeString(folder.resolve("a"), "1");
    Path _ = Files.writeString(folder.resolve("b"), "2");
    number("b", 2);
    assertThat(numbers).containsEntry("a", 0L);
  }

  /** inotify needs permission to read the folder. Reading the file does not. */
  @Test
  void aFileThatCannotBeWatchedIsReadAndProcessesAreTracked() throws IOException {
    Path hidden = Files.createDirectory(folder.resolve("hidden"));
    Path _ = Files.writeString(hidden.resolve("a"), "3");
    Path _ = Files.setPosixFilePermissions(hidden, PosixFilePermissions.fromString("--x------"));
    try {
      trackings.apply(
          List.of(file("hidden/a", null, false)),
          List.of(tracked("none", TrackProcess.Match.NONE, "slc-never-runs")));
      assertThat(up).containsEntry("none", false);
      number("hidden/a", 3);
    } finally {
      Path _ = Files.setPosixFilePermissions(hidden, PosixFilePermissions.fromString("rwx------"));
    }
  }

  @Test
  void processesComeAndGo() throws Exception {
    // A program name that nothing else on the machine uses.
    String name = "slc" + ProcessHandle.current().pid() % 100_000_000;
    Path program = folder.resolve(name);
    Path _ = Files.copy(Path.of("/bin/sleep"), program, StandardCopyOption.COPY_ATTRIBUTES);
    TrackProcess one = tracked("one", TrackProcess.Match.NONE, name);
    TrackProcess other = tracked("other", TrackProcess.Match.EXACT, name, "1001");
    trackings.apply(List.of(), List.of(one, other));
    assertThat(up).containsEntry("one", false).containsEntry("other", false);
    Subprocess process = Subprocess.start(Subprocess.Spec.of(program.toString(), "1000"));
    try {
      Eventually.until("one runs", () -> Boolean.TRUE.equals(up.get("one")));
      Eventually.until("it is counted", () -> counts.get("one") == 1);
      assertThat(up).containsEntry("other", false);
    } finally {
      process.kill();
    }
    assertThat(process.exit().get(60, TimeUnit.SECONDS))
        .isEqualTo(new Subprocess.Exit.Signalled(9));
    Eventually.until("none runs", () -> Boolean.FALSE.equals(up.get("one")));
    trackings.apply(List.of(), List.of());
  }

  /** With events or without: a look at all processes would come a second after the first. */
  @Test
  void anEndIsNoticedAtOnce() throws Exception {
    String name = "sle" + ProcessHandle.current().pid() % 100_000_000;
    Path program = folder.resolve(name);
    Path _ = Files.copy(Path.of("/bin/sleep"), program, StandardCopyOption.COPY_ATTRIBUTES);
    List<TrackProcess> wanted = List.of(tracked("one", TrackProcess.Match.NONE, name));
    long best = Long.MAX_VALUE;
    for (int i = 0; i < 20 && best > 300; i++) {
      Subprocess process = Subprocess.start(Subprocess.Spec.of(program.toString(), "1000"));
      try {
        Eventually.until(
            "it runs",
            () -> {
              trackings.apply(List.of(), List.of());
              trackings.apply(List.of(), wanted);
              return Boolean.TRUE.equals(up.get("one"));
            });
      } finally {
        process.kill();
      }
      long killed = System.nanoTime();
      Eventually.until("none runs", () -> Boolean.FALSE.equals(up.get("one")));
      best = Math.min(best, (System.nanoTime() - killed) / 1_000_000);
    }
    assertThat(best).as("ms until it was noticed, the best of 20").isLessThanOrEqualTo(300);
  }

  private static TrackProcess tracked(String name, TrackProcess.Match match, String... command) {
    return new TrackProcess(
        name,
        List.of(command),
        match,
        false,
        0,
        false,
        1,
        Integer.MAX_VALUE,
        Duration.ZERO,
        Duration.ZERO);
  }
}
