package dev.sluice.cli.config;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.control.ControlServer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.testing.Samples;
import dev.sluice.cli.CommandLine;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code diff}, {@code apply} and {@code rollback} beside a daemon that only takes notes. */
class ConfigurationVerbsTest {
  @TempDir Path folder;

  private final List<String> asked = new ArrayList<>();
  private Path inForce;
  private Path other;
  private boolean refuses;
  private boolean onTrial;
  private boolean offersInclude;

  @BeforeEach
  void write() throws IOException {
    Path etc = Files.createDirectory(folder.resolve("etc"));
    inForce = Files.writeString(etc.resolve("sluice.conf"), "old");
    Path _ = Files.setPosixFilePermissions(inForce, PosixFilePermissions.fromString("rw-r-----"));
    other = Files.writeString(folder.resolve("other.conf"), "new");
  }

  private Answer answer(Request request) {
    return switch (request) {
      case Request.Diff(@Nullable Candidate candidate) -> {
        asked.add("diff " + text(candidate));
        if (candidate != null) {
          Path root = candidate.includes(RuntimeDir.of(folder.toString(), Map.of()));
          offersInclude = Files.exists(Path.of(root.toString(), folder + "/etc/d/web.conf"));
        }
        yield Answer.of(
            new DiffAnswer(
                "file",
                3,
                candidate == null ? List.of() : List.of("vrrp_instance web added"),
                List.of(),
                refuses ? "line 3 is wrong" : null,
                List.of(),
                List.of(),
                null));
      }
      case Request.Apply apply -> {
        asked.add("apply " + text(apply.candidate()) + " " + apply.seconds());
        yield reload(List.of("vrrp_instance web added"));
      }
      case Request.Reload _ -> {
        try {
          asked.add("reload " + Files.readString(inForce));
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
        yield reload(List.of());
      }
      case Request.ListFiles _ ->
          Answer.of(
              new RunningFiles(
                  inForce.toString(),
                  List.of(),
                  List.of(),
                  onTrial ? RunningFiles.Trial.OPERATOR : RunningFiles.Trial.NONE,
                  List.of(),
                  false,
                  List.of(),
                  null,
                  Map.of()));
      case Request.Guarded _ -> reload(List.of());
      case Request.Rollback _ -> {
        asked.add("rollback");
        yield onTrial
            ? reload(List.of("vrrp_instance web removed"))
            : Answer.of(
                new ReloadAnswer(
                    ReloadOutcome.NO_TRIAL,
                    "",
                    3,
                    0,
                    0,
                    List.of(),
                    "no trial",
                    List.of(),
                    List.of(),
                    List.of(),
                    null,
                    null));
      }
      case Request.Status _ -> Answer.of(Samples.status("{\"config_file\":\"" + inForce + "\"}"));
      default -> Answer.of(new Failure("not asked for"));
    };
  }

  private Answer reload(List<String> changes) {
    return Answer.of(
        refuses
            ? new ReloadAnswer(
                ReloadOutcome.REFUSED,
                "file",
                3,
                0,
                0,
                List.of(),
                "line 3 is wrong",
                List.of(),
                List.of(),
                List.of(),
                null,
                null)
            : new ReloadAnswer(
                ReloadOutcome.IN_FORCE,
                "file",
                4,
                0,
                0,
                changes,
                null,
                List.of(),
                List.of(),
                List.of(),
                null,
                null));
  }

  private String text(@Nullable Candidate candidate) {
    if (candidate == null) {
      return "own";
    }
    assertThat(candidate.name()).startsWith(folder.toString());
    try {
      return Files.readString(folder.resolve(candidate.content()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private CommandLine run(String line) throws IOException {
    var runtime = RuntimeDir.of(folder.toString(), Map.of());
    try (ControlServer _ = ControlServer.open(runtime, (request, _) -> answer(request))) {
      return CommandLine.run((line + " --runtime-dir " + folder).split(" ", -1));
    }
  }

  private List<String> leftOvers() throws IOException {
    try (var files = Files.list(folder)) {
      return files.map(f -> f.getFileName().toString()).filter(f -> f.startsWith("cand")).toList();
    }
  }

  @Test
  void diffSaysWhatWouldChange() throws IOException {
    CommandLine result = run("diff " + other);
    assertThat(result.exitCode()).isEqualTo(3);
    assertThat(result.out()).isEqualTo("vrrp_instance web added\n");
    CommandLine own = run("diff");
    assertThat(own.exitCode()).isZero();
    assertThat(own.out()).isEqualTo("file matches the running configuration, generation 3\n");
    refuses = true;
    CommandLine refused = run("diff " + other);
    assertThat(refused.exitCode()).isEqualTo(1);
    assertThat(refused.err()).isEqualTo("sluice: file would be refused: line 3 is wrong\n");
    assertThat(asked).containsExactly("diff new", "diff own", "diff new");
    assertThat(leftOvers()).isEmpty();
  }

  @Test
  void whatRunsIsPutInPlace() throws IOException {
    CommandLine result = run("apply " + other);
    assertThat(result.out()).isEqualTo("generation 4 of file is active: vrrp_instance web added\n");
    assertThat(asked).containsExactly("apply new 60", "reload new");
    assertThat(inForce).hasContent("new");
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(inForce)))
        .isEqualTo("rw-r-----");
    assertThat(inForce.resolveSibling("sluice.conf.previous")).hasContent("old");
    assertThat(leftOvers()).isEmpty();
  }

  @Test
  void diffReadsTheIncludesThatApplyAllWouldInstall() throws IOException {
    String block = "cluster {\ndirector lb1 192.0.2.11\ndirector lb2 192.0.2.12\n}\n";
    Path _ = Files.writeString(other, block + "include d/*.conf\n");
    assertThat(run("diff " + other).err()).contains("has none of its included files");
    assertThat(offersInclude).isFalse();
    Path _ = Files.writeString(Files.createDirectory(folder.resolve("d")).resolve("web.conf"), "#");
    assertThat(run("diff " + other).err()).contains("as 'apply --all' does");
    assertThat(offersInclude).isTrue();
    assertThat(leftOvers()).isEmpty();
    Path _ = Files.writeString(other, "include d/*.conf\n");
    assertThat(run("diff " + other).err()).isEmpty();
    assertThat(offersInclude).as("without the block, only a plain apply is possible").isFalse();
  }

  @Test
  void aPrivateFileStaysPrivate() throws IOException {
    Path _ = Files.setPosixFilePermissions(other, PosixFilePermissions.fromString("rw-------"));
    run("apply " + other);
    assertThat(List.of(mode(inForce), mode(inForce.resolveSibling("sluice.conf.previous"))))
        .containsOnly("rw-------");
  }

  private static String mode(Path file) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file));
  }

  @Test
  void aTrialReplacesNothing() throws IOException {
    CommandLine result = run("apply " + other + " --confirm 2m");
    assertThat(result.out()).contains("on trial until ").endsWith("sluice apply " + other + "\n");
    assertThat(asked).containsExactly("apply new 120");
    assertThat(inForce).hasContent("old");
    onTrial = true;
    assertThat(run("rollback").out()).contains("vrrp_instance web removed");
    assertThat(inForce).hasContent("old");
  }

  @Test
  void aRefusedFileReplacesNothing() throws IOException {
    refuses = true;
    CommandLine result = run("apply " + other);
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.err()).contains("line 3 is wrong");
    assertThat(inForce).hasContent("old");
  }

  @Test
  void aPlaceThatCannotBeWrittenEndsTheTrial() throws IOException {
    // A directory of that name is in the way, also for root.
    Path _ = Files.createDirectories(folder.resolve("etc/sluice.conf.previous/x"));
    CommandLine result = run("apply " + other);
    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.err()).contains("cannot install " + other + " as " + inForce);
    assertThat(asked).containsExactly("apply new 60", "rollback");
    assertThat(inForce).hasContent("old");
    assertThat(folder.resolve("etc").toFile().list()).noneMatch(name -> name.endsWith(".new"));
  }

  @Test
  void aSymlinkStaysASymlink() throws IOException {
    Path real = Files.move(inForce, folder.resolve("real.conf"));
    Path _ = Files.createSymbolicLink(inForce, real);
    assertThat(run("apply " + other).exitCode()).isZero();
    assertThat(inForce).isSymbolicLink();
    assertThat(real).hasContent("new");
  }

  @Test
  void thereMayBeNothingToGoBackTo() throws IOException {
    CommandLine result = run("rollback");
    assertThat(result.exitCode()).isEqualTo(3);
    assertThat(result.err()).contains("nothing to roll back to").hasLineCount(1);
  }

  @Test
  void mistakesAreSaidBeforeTheDaemonIsAsked() throws IOException {
    assertThat(run("apply").exitCode()).isEqualTo(2);
    assertThat(run("apply " + other + " --confirm soon").exitCode()).isEqualTo(2);
    assertThat(run("apply " + other + " --confirm 5ms").exitCode()).isEqualTo(2);
    assertThat(run("apply /no/such/file").err()).contains("cannot read /no/such/file");
    assertThat(asked).isEmpty();
  }
}
