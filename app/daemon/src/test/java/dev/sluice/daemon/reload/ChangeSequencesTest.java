package dev.sluice.daemon.reload;

import static dev.sluice.daemon.reload.DirectorInFolder.service;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Random edits, reloads, applies, trials, rollbacks and restarts: each preview equals its result,
 * and no accepted file or kept edit is lost within the retention.
 */
class ChangeSequencesTest {
  private static final int STEPS = 80;
  private static final int RETENTION = 16;

  @TempDir Path folder;

  private SplittableRandom random;
  private DirectorInFolder director;
  private String header;
  private int texts;

  /** The checksums of each configuration that has become active, by file name, newest first. */
  private final List<Map<String, String>> accepted = new ArrayList<>();

  private final Map<Path, String> keptEdits = new HashMap<>();

  static LongStream seeds() {
    long first = Long.getLong("sluice.seed", 0);
    return LongStream.range(first, first + Integer.getInteger("sluice.sequences", 2));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void previewsHoldAndNothingIsLost(long seed) throws Exception {
    random = new SplittableRandom(seed);
    director = new DirectorInFolder(folder);
    header = (seed % 2 == 0 ? "" : LocalRollbackTest.cluster(folder)) + "include conf.d/*.conf\n";
    Files.writeString(director.main, header + service(80, 1, ""));
    director.start();
    for (int step = 0; step < STEPS; step++) {
      checkHistory();
      switch (random.nextInt(12)) {
        case 0, 1, 2 -> edit();
        case 3, 4, 5 -> reload();
        case 6, 7 -> apply();
        case 8, 9, 10 -> rollback();
        default -> director.start();
      }
    }
    assertThat(accepted).hasSizeGreaterThan(8);
  }

  private String text(int port) {
    String line = List.of("", "", "", "wieght 5", "uthreshold many").get(random.nextInt(5));
    return service(port, 1 + random.nextInt(3), line) + "# text " + ++texts + "\n";
  }

  private void edit() throws IOException {
    int file = random.nextInt(3);
    Path include = director.main.resolveSibling("conf.d/" + file + ".conf");
    if (file == 0) {
      Files.writeString(director.main, header + text(80));
    } else if (random.nextInt(4) == 0) {
      Files.deleteIfExists(include);
    } else {
      Files.writeString(include, text(80 + file));
    }
  }

  private void reload() throws IOException {
    boolean force = random.nextInt(3) == 0;
    DiffAnswer diff = director.reloader.diff(null);
    ReloadAnswer preview = director.reloader.dryRun(null, force, null);
    assertThat(preview.newErrors()).isEqualTo(diff.newErrors());
    Map<String, String> previewed = disk();
    if (random.nextInt(5) == 0) {
      edit();
    }
    long generation = director.generation();
    ReloadResult result = director.reloader.reload(force, null, diff.basis());
    if (previewed.equals(disk())) {
      assertSame(preview, result.toResponse());
    } else {
      assertThat(result).isEqualTo(new ReloadResult.Outdated(generation));
    }
  }

  private void apply() throws IOException {
    String text = header + text(80);
    try (var staged = director.stage(text)) {
      ReloadAnswer preview = director.reloader.dryRun(staged.candidate(), false, null);
      Map<String, String> before = disk();
      assertSame(
          preview,
          random.nextInt(3) == 0
              ? director.http.request(
                  new Request.Apply(staged.candidate(), 60, false), ReloadAnswer.class)
              : director.apply(text));
      assertReplacedEditsAreKept(before);
    }
  }

  private void rollback() throws IOException {
    List<StoredRevision> history = director.store.all().toList();
    int index = random.nextBoolean() ? random.nextInt(history.size()) : -1;
    Long id = index < 0 ? null : history.get(index).number();
    Map<String, String> before = disk();
    boolean endsTrial = id == null && isOnTrial();
    if (index < 0) {
      index = endsTrial || !before.equals(accepted.getFirst()) ? 0 : 1;
    }
    ReloadAnswer preview;
    try {
      preview = director.rollback(id, true);
    } catch (CommandException e) {
      assertThat(e.exitCode()).as(e.getMessage()).isEqualTo(ExitCode.NO);
      assertThat(accepted).hasSize(1);
      return;
    }
    assertThat(disk()).as("after a dry run").isEqualTo(before);
    ReloadAnswer result =
        id == null
            ? (ReloadAnswer)
                director.http.run(new Request.Restore("token ci", preview.basis()), false).value()
            : director.rollback(id, false);
    assertThat(result.refusal()).as("a way back is never refused").isNull();
    assertSame(preview, result);
    assertThat(result.active()).contains(history.get(index).describe());
    assertThat(director.files().running().checksums()).isEqualTo(accepted.get(index));
    assertThat(disk()).isEqualTo(endsTrial ? before : accepted.get(index));
    assertReplacedEditsAreKept(before);
  }

  private static void assertSame(ReloadAnswer preview, ReloadAnswer result) {
    assertThat(result.refusal()).isEqualTo(preview.refusal());
    assertThat(result.changes()).isEqualTo(preview.changes());
    assertThat(result.newErrors()).isEqualTo(preview.newErrors());
    assertThat(result.errors()).isEqualTo(preview.errors());
    assertThat(result.active()).isEqualTo(preview.active());
  }

  private void assertReplacedEditsAreKept(Map<String, String> before) throws IOException {
    try (Stream<Path> all = Files.walk(director.main.getParent())) {
      for (Path copy : all.filter(path -> path.toString().contains(".edit-")).toList()) {
        keptEdits.putIfAbsent(copy, checksum(copy));
      }
    }
    Map<String, String> after = disk();
    before.forEach((name, checksum) -> {
      if (!checksum.equals(after.get(name)) && !checksum.equals(accepted.getFirst().get(name))) {
        assertThat(keptEdits).as(name).containsValue(checksum);
      }
    });
  }

  private void checkHistory() throws IOException {
    Map<String, String> running = director.files().running().checksums();
    if (!isOnTrial() && (accepted.isEmpty() || !accepted.getFirst().equals(running))) {
      accepted.addFirst(running);
    }
    assertThat(director.store.history().map(revision -> revision.files().checksums()))
        .containsExactlyElementsOf(accepted.stream().limit(RETENTION).toList());
    for (Map.Entry<Path, String> kept : keptEdits.entrySet()) {
      assertThat(checksum(kept.getKey())).isEqualTo(kept.getValue());
    }
  }

  private boolean isOnTrial() {
    return director.files().running().trial() != RunningFiles.Trial.NONE;
  }

  private Map<String, String> disk() throws IOException {
    Map<String, String> files = new TreeMap<>(Map.of("", checksum(director.main)));
    for (String name : List.of("conf.d/1.conf", "conf.d/2.conf")) {
      if (Files.exists(director.main.resolveSibling(name))) {
        files.put(name, checksum(director.main.resolveSibling(name)));
      }
    }
    return files;
  }

  private static String checksum(Path file) throws IOException {
    return StateFileChecksum.of(Files.readString(file).getBytes(StandardCharsets.UTF_8));
  }
}
