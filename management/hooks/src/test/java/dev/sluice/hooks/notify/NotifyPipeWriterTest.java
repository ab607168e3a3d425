package dev.sluice.hooks.notify;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.config.model.global.GlobalDefs.Fifo;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.testing.Eventually;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.UnixAccounts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Real pipes: docs/reference/scripts.md#notify-fifos. */
@Timeout(60)
@SuppressWarnings("try") // closed early, which a second time does no harm
class NotifyPipeWriterTest {
  @TempDir Path folder;
  private final ScheduledExecutorService timers = Executors.newSingleThreadScheduledExecutor();
  private final Queue<JournalEvent> journal = new ConcurrentLinkedQueue<>();

  /** Requests for all states: whether they came from the first reader. */
  private final Queue<Boolean> asked = new ConcurrentLinkedQueue<>();

  @AfterEach
  void end() {
    timers.shutdownNow();
  }

  private NotifyPipeWriter open(Path path, Script script) throws IOException {
    return NotifyPipeWriter.open(
        new Fifo(path.toString(), null, script),
        null,
        new ScriptRunner(timers),
        timers,
        journal::add,
        (_, first) -> asked.add(first));
  }

  private NotifyPipeWriter open(Path path) throws IOException {
    return NotifyPipeWriter.open(
        new Fifo(path.toString(), null, null),
        null,
        new ScriptRunner(timers),
        timers,
        journal::add,
        (_, first) -> asked.add(first));
  }

  @Test
  void isMadeKeepsLinesForTheReaderAndIsRemoved() throws IOException {
    Path path = folder.resolve("fifo");
    try (NotifyPipeWriter writer = open(path)) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
          .isEqualTo("rw-r--r--");
      writer.write("INSTANCE \"A\" BACKUP 100");
      writer.write("INSTANCE \"A\" MASTER 100");
      try (BufferedReader reader = reading(path)) {
        assertThat(reader.readLine()).isEqualTo("INSTANCE \"A\" BACKUP 100");
        assertThat(reader.readLine()).isEqualTo("INSTANCE \"A\" MASTER 100");
        writer.write("INSTANCE \"A\" STOP 100");
        assertThat(reader.readLine()).isEqualTo("INSTANCE \"A\" STOP 100");
        writer.close();
        assertThat(reader.readLine()).as("the end").isNull();
      }
    }
    assertThat(path).doesNotExist();
    assertThat(journal).isEmpty();
  }

  @Test
  void withoutAReaderTheOldestLinesAreDroppedAndJournaled() throws IOException {
    Path path = folder.resolve("fifo");
    try (NotifyPipeWriter writer = open(path)) {
      int all = 3 * NotifyPipeWriter.QUEUE_CAPACITY;
      for (int i = 0; i < all; i++) {
        writer.write("INSTANCE \"with quite a long name\" MASTER " + i);
      }
      assertThat(journal).isNotEmpty().allMatch(JournalEvent.NotifyFailed.class::isInstance);
      assertThat(journal.size()).isLessThan(20);
      try (BufferedReader reader = reading(path)) {
        String last = "INSTANCE \"with quite a long name\" MASTER " + (all - 1);
        String line;
        int seen = 0;
        int before = -1;
        do {
          line = reader.readLine();
          int number = Integer.parseInt(line.substring(line.lastIndexOf(' ') + 1));
          assertThat(number).as("in order").isGreaterThan(before);
          before = number;
          seen++;
        } while (!line.equals(last));
        assertThat(seen).isGreaterThan(NotifyPipeWriter.QUEUE_CAPACITY).isLessThan(all);
      }
    }
  }

  @Test
  void theScriptGetsThePathAndHasTheLastWord() throws IOException {
    Path log = folder.resolve("log");
    Path file = folder.resolve("reader");
    Files.writeString(
        file, "#!/bin/sh\nwhile read line; do echo \"$1 $line\" >> " + log + "; done < \"$2\"\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path path = folder.resolve("fifo");
    try (NotifyPipeWriter writer =
        open(path, new Script(List.of(file.toString(), "said:"), null))) {
      writer.write("GROUP \"G\" MASTER 0");
      Eventually.until("the script reads", () -> Files.exists(log));
      writer.write("GROUP \"G\" STOP 0");
    }
    assertThat(Files.readAllLines(log))
        .containsExactly("said: GROUP \"G\" MASTER 0", "said: GROUP \"G\" STOP 0");
  }

  /** Starts a process group that keeps the pipe open. */
  private static Process holding(Path path) throws IOException {
    return new ProcessBuilder("setsid", "sh", "-c", "exec 3<>\"$1\"; exec sleep 600", "", path + "")
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.DISCARD)
        .start();
  }

  /** Ends the whole process group: a remaining child would go on reading. */
  private static void end(Process process) throws IOException {
    new ProcessBuilder("kill", "-KILL", "--", "-" + process.pid()).start().onExit().join();
    process.onExit().join();
  }

  @Test
  void aReaderThatFollowsAnotherOneAsksHowThingsStand() throws IOException {
    Path path = folder.resolve("fifo");
    try (NotifyPipeWriter writer = open(path);
        PipeReaderWatch listening = new PipeReaderWatch()) {
      listening.add(writer);
      writer.write("INSTANCE A", "INSTANCE \"A\" MASTER 100");
      Process first = holding(path);
      try {
        Eventually.until("the first reader", () -> asked.size() == 1);
      } finally {
        end(first);
      }
      Process second = holding(path);
      try {
        Eventually.until("the second reader", () -> asked.size() == 2);
      } finally {
        end(second);
      }
      assertThat(asked).containsExactly(true, false);
      writer.writeState("INSTANCE A", "INSTANCE \"A\" MASTER 100", true);
      writer.writeState("INSTANCE B", "INSTANCE \"B\" BACKUP 100", true);
      writer.writeState("INSTANCE A", "INSTANCE \"A\" MASTER 99", false);
      try (BufferedReader reader = reading(path)) {
        assertThat(reader.readLine()).isEqualTo("INSTANCE \"A\" MASTER 100");
        assertThat(reader.readLine()).isEqualTo("INSTANCE \"B\" BACKUP 100");
        assertThat(reader.readLine()).isEqualTo("INSTANCE \"A\" MASTER 99");
      }
    }
  }

  @Test
  void aShellThatOpensThePipeForEachLineIsOneReader() throws IOException {
    Path path = folder.resolve("fifo");
    Path log = folder.resolve("log");
    try (NotifyPipeWriter writer = open(path);
        PipeReaderWatch listening = new PipeReaderWatch()) {
      listening.add(writer);
      Process loop =
          new ProcessBuilder(
                  "setsid",
                  "sh",
                  "-c",
                  "while :; do head -n 1 \"$1\" >> \"$2\"; done",
                  "",
                  path.toString(),
                  log.toString())
              .start();
      try {
        Eventually.until("the loop", () -> asked.size() == 1);
        for (int i = 0; i < 4; i++) {
          int lines = i;
          writer.write("INSTANCE A", "INSTANCE \"A\" MASTER " + i);
          Eventually.until("line " + i, () -> Files.exists(log) && linesOf(log) > lines);
        }
      } finally {
        end(loop);
      }
      // The next reader is noticed after all earlier events.
      Process next = holding(path);
      try {
        Eventually.until("another reader", () -> asked.contains(false));
      } finally {
        end(next);
      }
      assertThat(asked).containsExactly(true, false);
    }
  }

  private static int linesOf(Path file) {
    try {
      return Files.readAllLines(file).size();
    } catch (IOException e) {
      return 0;
    }
  }

  @Test
  void aScriptThatIsStartedAgainAsksHowThingsStand() throws IOException {
    Path file = folder.resolve("reader");
    Files.writeString(file, "#!/bin/sh\nread line < \"$1\"\n");
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    Path path = folder.resolve("fifo");
    try (NotifyPipeWriter writer = open(path, new Script(List.of(file.toString()), null))) {
      writer.write("GROUP G", "GROUP \"G\" MASTER 0");
      Eventually.until("its successor", () -> !asked.isEmpty());
    }
    assertThat(asked).containsExactly(false);
  }

  /** A foreign pipe at the path of ours is refused: its owner could read along, and fill it. */
  @Test
  void aStrangersPipeIsRefusedAndItsOwnersTaken() throws Exception {
    assumeTrue(Capabilities.has(Capability.CHOWN), "needs root to give a pipe away");
    Path path = folder.resolve("planted");
    Process made = new ProcessBuilder("mkfifo", path.toString()).inheritIO().start();
    assertThat(made.waitFor()).isZero();
    Path _ = Files.setAttribute(path, "unix:uid", UnixAccounts.user("nobody").orElseThrow().uid());
    assertThatThrownBy(() -> open(path))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(path + " exists and belongs to nobody");
    var owned = new Fifo(path.toString(), new ScriptUser("nobody", null), null);
    try (NotifyPipeWriter writer =
        NotifyPipeWriter.open(
            owned, null, new ScriptRunner(timers), timers, journal::add, (_, _) -> {})) {
      assertThat(writer.path()).isEqualTo(path);
    }
    assertThat(path).as("not ours to remove").exists();
  }

  @Test
  void whatIsNoPipeIsNotTouched() throws IOException {
    Path file = Files.writeString(folder.resolve("file"), "precious");
    assertThatThrownBy(() -> open(file).close())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("exists and is not a named pipe");
    assertThat(file).hasContent("precious");
    Path link = Files.createSymbolicLink(folder.resolve("link"), file);
    assertThatThrownBy(() -> open(link).close()).isInstanceOf(IOException.class);
  }

  @Test
  void aPipeThatWasThereStays() throws IOException {
    Path path = folder.resolve("fifo");
    open(path).close();
    assertThat(path).doesNotExist();
    try (NotifyPipeWriter first = open(path);
        NotifyPipeWriter second = open(path)) {
      second.write("one");
      second.close();
      assertThat(path).exists();
      first.write("two");
    }
    assertThat(path).doesNotExist();
  }

  private static BufferedReader reading(Path path) throws IOException {
    return new BufferedReader(
        new InputStreamReader(Files.newInputStream(path), StandardCharsets.UTF_8));
  }
}
