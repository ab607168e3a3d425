package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.token.Token;
import dev.sluice.api.token.TokenStore;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.daemon.DamagedFiles;
import dev.sluice.daemon.history.AcceptedConfigStore;
import dev.sluice.linux.state.DamagedStateFiles;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import dev.sluice.linux.state.TwoVersionTextStore;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** State that is cut off or damaged. The other kinds of file are cut in their owners' tests. */
class StoredStateTest {
  @TempDir Path folder;
  private RuntimeDir runtime;
  private TwoVersionTextStore texts;

  @BeforeEach
  void directories() {
    runtime = RuntimeDir.of(folder.toString(), Map.of());
    texts = new AcceptedConfigStore(runtime).mainFiles();
  }

  private void add(String text) throws IOException {
    texts.add(text.getBytes(StandardCharsets.UTF_8), "it is lost");
  }

  @Test
  void aSaveThatGetsNoThreadIsWrittenAtTheNextTick() {
    var noThreads = new AtomicBoolean(true);
    Executor disk =
        task -> {
          if (noThreads.getAndSet(false)) {
            throw new OutOfMemoryError("unable to create native thread");
          }
          task.run();
        };
    Path path = folder.resolve("orders");
    var file = StateFile.runtime(path, "orders", "rw-------", StateFileChecksum.NONE, disk);
    assertThatThrownBy(() -> file.save("drain")).isInstanceOf(OutOfMemoryError.class);
    file.tick();
    assertThat(path).hasContent("drain");
  }

  @Test
  void aToken() throws Exception {
    var tokens = new TokenStore(runtime);
    String shown = tokens.create("ci", Token.Role.READ_ONLY, Instant.now());
    DamagedFiles.areNeverMisread(
        runtime.state().resolve("tokens/ci"),
        () -> {
          tokens.verify();
          return Optional.ofNullable(tokens.find(shown));
        },
        Optional.empty());
    assertThat(DamagedStateFiles.warnings(folder).values()).isEmpty();
  }

  @Test
  void aTimeWithoutAChecksumIsCutAtEveryLength() throws IOException {
    String time = "2026-11-01T12:00:00.123456Z";
    var file =
        StateFile.runtime(
            runtime.drained(), "orders", "rw-------", StateFileChecksum.NONE, Runnable::run);
    for (int length = 0; length < time.length(); length++) {
      Path _ = Files.writeString(runtime.drained(), time.substring(0, length));
      assertThat(file.load(Instant::parse)).isEmpty();
      assertThat(DamagedStateFiles.warnings(folder).values())
          .singleElement()
          .asString()
          .contains("orders are lost");
      Files.delete(folder.resolve("drained.damaged"));
      DamagedStateFiles.forgetDeleted();
      assertThat(DamagedStateFiles.warnings(folder).values()).isEmpty();
    }
  }

  @Test
  void textsForRollbackAreCutAtEveryLength() throws IOException {
    add("weight 10\n");
    add("weight 20\n");
    for (Path file : List.of(texts.current(), texts.previous())) {
      String whole = Files.readString(file);
      for (int length = 0; length < whole.length(); length++) {
        Path _ = Files.writeString(file, whole.substring(0, length));
        assertThat(texts.damaged()).containsExactly(file);
      }
      Path _ = Files.writeString(file, whole);
    }
    assertThat(texts.damaged()).isEmpty();
    Path _ = Files.writeString(texts.current(), "weight 2");
    Path _ = Files.writeString(texts.previous(), "weight 1");
    assertThat(texts.damaged()).hasSize(2);
  }

  @Test
  void aDamagedTextNeverBecomesTheOneBefore() throws IOException {
    add("one");
    add("two");
    Path _ = Files.writeString(texts.current(), "t");
    add("two");
    assertThat(texts.current()).hasContent("two");
    assertThat(texts.previous()).as("a restart with the same file").hasContent("one");
    assertThat(DamagedStateFiles.warnings(folder).values()).hasSize(1);

    Path _ = Files.writeString(texts.current(), "t");
    add("three");
    assertThat(texts.previous()).doesNotExist();
  }

  @Test
  void aFailedWriteIsRetriedWhenTheDiskHasSpace() throws IOException {
    Path file = Files.writeString(folder.resolve("sluice.conf"), "one");
    Path obstacle = Files.createFile(runtime.state());
    var past = new AcceptedConfigRecorder(runtime, Runnable::run);
    past.onAccepted(file, new ConfigFile(file).read(ConfigEnvironment.ofThisHost()), "new.conf");
    past.tick();
    Files.delete(obstacle);
    past.tick();
    assertThat(texts.current()).hasContent("one");

    // A full disk lets the current text move, and refuses the new one.
    Path _ = Files.move(texts.current(), texts.previous());
    texts.addAgain("two".getBytes(StandardCharsets.UTF_8), "it is lost");
    assertThat(texts.current()).hasContent("two");
    assertThat(texts.previous()).hasContent("one");
    assertThat(texts.damaged()).isEmpty();
  }

  @Test
  void noRemedyAdvisesDeletingTheNewState() throws IOException {
    Path path = Files.writeString(folder.resolve("list"), "cut of");
    Path aside = folder.resolve("list.damaged");
    Path obstacle = Files.createDirectory(aside); // renaming fails, as on a read-only disk
    var file =
        StateFile.persistent(
            path, "lists", "rw-------", StateFileChecksum.FIRST_LINE, Runnable::run);
    assertThat(file.load(text -> text)).isEmpty();
    assertThat(DamagedStateFiles.warnings(folder).values())
        .singleElement()
        .asString()
        .endsWith("delete " + path);

    Files.delete(obstacle);
    file.save("whole\n");
    assertThat(DamagedStateFiles.warnings(folder).values())
        .singleElement()
        .asString()
        .endsWith("delete " + aside);
    assertThat(aside).hasContent("cut of");
    assertThat(file.load(text -> text)).contains("whole\n");
  }

  @Test
  void whatAnOlderVersionAddsAfterADowngradeIsNoDamage() throws IOException {
    add("one");
    add("two");
    for (String text : List.of("three", "t")) {
      Path _ = Files.move(texts.current(), texts.previous(), StandardCopyOption.REPLACE_EXISTING);
      Path _ = Files.writeString(texts.current(), text);
      assertThat(texts.damaged()).isEmpty();
    }
    add("four");
    assertThat(texts.previous()).hasContent("t");
    assertThat(DamagedStateFiles.warnings(folder).values()).isEmpty();
  }
}
