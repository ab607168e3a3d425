package dev.sluice.daemon.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.LoadResult;
import dev.sluice.daemon.history.AcceptedConfigStore;
import dev.sluice.daemon.process.RunOptions;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The stored revisions, and what a daemon starts with after a refused reload. */
class AcceptedConfigStoreTest {
  private static final String SERVICE =
      "virtual_server 192.0.2.10 80 {\nlb_kind DR\nreal_server 192.0.2.21 80 { }\n}\n";
  private static final String MISTYPED = SERVICE.replace("lb_kind", "lb_knd");

  @TempDir Path folder;

  private Path main;
  private Path include;
  private RunOptions options;
  private AcceptedConfigStore store;
  private AcceptedConfigRecorder recorder;

  @BeforeEach
  void acceptAFileWithAnInclude() throws IOException {
    include = Files.writeString(folder.resolve("web.conf"), SERVICE);
    main = Files.writeString(folder.resolve("sluice.conf"), "include " + include + "\n");
    RuntimeDir runtime =
        RuntimeDir.of(Files.createDirectory(folder.resolve("run")).toString(), Map.of());
    options = RunOptions.of(main, runtime);
    store = new AcceptedConfigStore(runtime);
    recorder = new AcceptedConfigRecorder(runtime, Runnable::run);
    recorder.onAccepted(main, load(), "first.conf");
  }

  private LoadResult load() {
    return DaemonNamespace.load(options, new ConfigFile(main));
  }

  private void accept(String text) throws IOException {
    Files.writeString(include, text);
    recorder.onAccepted(main, load(), "next.conf");
  }

  private void refuse(String text) throws IOException {
    LoadResult active = load();
    Files.writeString(include, text);
    recorder.onRefused(main, load(), active);
  }

  private DaemonNamespace.Entered start() {
    return RefusedFileFallback.choose(
        options, new DaemonNamespace(null, new ConfigFile(main)), load());
  }

  @Test
  void aRevisionHasItsFilesAndItsParent() throws IOException {
    accept(SERVICE);
    assertThat(store.recent()).as("the same files again").hasSize(1);
    accept(SERVICE + "# two\n");
    List<StoredRevision> history = store.recent();
    assertThat(history)
        .extracting(StoredRevision::source)
        .containsExactly("next.conf", "first.conf");
    assertThat(history.getFirst().parent()).isEqualTo(history.getLast().number());
    assertThat(history.getLast().files().find("web.conf").orElseThrow().bytes())
        .asString()
        .isEqualTo(SERVICE);
  }

  @Test
  void oldRevisionsAreDeletedAndADamagedOneEndsTheHistory() throws IOException {
    for (int i = 0; i < 19; i++) {
      accept(SERVICE + "# " + i + "\n");
    }
    Path revisions = store.runtime().state().resolve("revisions");
    assertThat(revisions.toFile().list()).hasSize(16);
    Path damaged = revisions.resolve("18.json");
    Files.writeString(damaged, Files.readString(damaged).replace("next", "text"));
    assertThat(store.recent()).extracting(StoredRevision::number).containsExactly(20L, 19L);
  }

  @Test
  void whatAReleaseWithoutRevisionsHasAcceptedIsImported() throws IOException {
    store.mainFiles().add("# second".getBytes(StandardCharsets.UTF_8), "it is lost");
    store.mainFiles().add("# third".getBytes(StandardCharsets.UTF_8), "it is lost");
    Files.setLastModifiedTime(store.folder().resolve("1.json"), FileTime.fromMillis(1));
    accept(SERVICE + "# fourth\n");
    accept(SERVICE + "# fourth\n");
    assertThat(store.recent())
        .extracting(revision ->
            new String(revision.files().files().getFirst().bytes(), StandardCharsets.UTF_8))
        .containsExactly(Files.readString(main), "# third", "# second", Files.readString(main));
    assertThat(store.recent())
        .extracting(StoredRevision::lacksIncludes)
        .containsExactly(false, true, true, false);
  }

  @Test
  void linkedFilesAreStoredToo() throws IOException {
    Path real = Files.move(include, folder.resolve("real"));
    Files.createSymbolicLink(include, real);
    accept(SERVICE + "# linked\n");
    assertThat(store.newest().orElseThrow().files().find("web.conf").orElseThrow().bytes())
        .asString()
        .contains("linked");
  }

  @Test
  void theLastAcceptedFilesStartInsteadOfRefusedOnes() throws IOException {
    LoadResult accepted = load();
    refuse(MISTYPED);
    DaemonNamespace.Entered started = start();
    assertThat(started.configuration().configuration()).isEqualTo(accepted.configuration());
    assertThat(started.configuration().text().checksums()).isEqualTo(accepted.text().checksums());
    assertThat(started.refusal().sentence()).contains("the last accepted configuration", "lb_knd");
    assertThat(include).hasContent(MISTYPED);
  }

  @Test
  void aFileThatWasNeverRefusedOrWasEditedSinceStarts() throws IOException {
    Files.writeString(include, MISTYPED);
    assertThat(start().refusal()).isNull();
    Files.writeString(include, SERVICE);
    refuse(MISTYPED);
    Files.writeString(include, MISTYPED + "# edited\n");
    assertThat(start().refusal()).isNull();
  }

  @Test
  void aFileThatWouldNoLongerBeRefusedOrWasForcedStarts() throws IOException {
    refuse(SERVICE + "# valid\n");
    assertThat(start().refusal()).isNull();
    Files.writeString(include, SERVICE);
    refuse(MISTYPED);
    accept(MISTYPED);
    assertThat(start().refusal()).isNull();
  }
}
