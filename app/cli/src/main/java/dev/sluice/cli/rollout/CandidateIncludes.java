package dev.sluice.cli.rollout;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.rollout.FileText;
import dev.sluice.cli.command.CommandException;
import dev.sluice.daemon.reload.ConfigTree;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * Temporary copies of the files that a candidate configuration includes, stored in the daemon's
 * runtime directory. The daemon reads these copies instead of the installed files when it validates
 * or tries the candidate. {@code sluice diff} and a rollout's {@link LocalRolloutAgentHost} create
 * them, and {@link #close} deletes them.
 */
public record CandidateIncludes(RuntimeDir runtime, Candidate candidate) implements AutoCloseable {
  /**
   * Lets {@code diff} compare what {@code apply --all} would install, by copying the included files
   * next to a file that has a cluster block. If there are none, the daemon reads its installed
   * files, as for a plain {@code apply}.
   *
   * @param daemonsFile supplies the path of the daemon's main file; called only for a file with
   *     such includes
   * @param note receives a message if {@code apply} and {@code apply --all} would read different
   *     includes
   */
  public void stageSiblingIncludes(Path file, Supplier<Path> daemonsFile, Consumer<String> note) {
    RolloutSourceFile.relativeIncludes(file)
        .ifPresent(includes -> {
          Path main = daemonsFile.get();
          Path daemonFolder = main.resolveSibling("");
          if (daemonFolder
              .normalize()
              .equals(file.toAbsolutePath().resolveSibling("").normalize())) {
            return;
          }
          if (includes.stream().allMatch(include -> Path.of(include.name()).isAbsolute())) {
            note.accept(
                "the folder of %s has none of its included files, so they were read from %s; 'apply --all' needs a copy of the whole folder"
                    .formatted(file, daemonFolder));
          } else {
            write(main, includes);
            note.accept(
                "the included files were read from the folder of %s, as 'apply --all' does; 'apply' without --all reads them from %s"
                    .formatted(file, daemonFolder));
          }
        });
  }

  /**
   * Writes the copies into a tree that mirrors their installed locations relative to {@code main}.
   * The main file itself becomes the candidate file.
   */
  void write(Path main, List<FileText> files) {
    try {
      Path _ = Files.createDirectories(copyOf(main).getParent());
      for (FileText file : files) {
        Path copy =
            file.name().equals(FileText.MAIN)
                ? candidate.file(runtime)
                : copyOf(main.resolveSibling(file.name()));
        Path _ = Files.createDirectories(copy.getParent());
        AtomicFile.write(copy, file.bytes(), "rw-------");
        Path _ = Files.setOwner(copy, Files.getOwner(runtime.directory()));
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private Path copyOf(Path file) {
    return Path.of(root().toString(), file.normalize().toString());
  }

  private Path root() {
    return candidate.includes(runtime);
  }

  /** Removes the copies. */
  @Override
  public void close() {
    if (Files.exists(root())) {
      try {
        boolean _ = Files.deleteIfExists(candidate.file(runtime));
        new ConfigTree(root(), candidate.file(runtime)).delete();
      } catch (IOException e) {
        throw failure(e);
      }
    }
  }

  private CommandException failure(IOException e) {
    return CommandException.failed("cannot write " + root() + ": " + FileError.reason(e));
  }
}
