package dev.sluice.cli.rollout;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.rollout.FileText;
import dev.sluice.cli.command.CommandException;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Copies of a candidate's included files, which the daemon reads instead of its own. */
public record OfferedIncludes(RuntimeDir runtime, Candidate candidate) implements AutoCloseable {
  /**
   * Has {@code diff} see what {@code apply --all} would install: the includes beside a file that
   * has a cluster block. Without any, the daemon reads its own, as for a plain {@code apply}.
   *
   * @param daemonsFile is asked only for such a file
   * @param note gets a sentence where the two ways to apply the file would read different includes
   */
  public void offerBeside(Path file, Supplier<Path> daemonsFile, Consumer<String> note) {
    SourceFile.relativeIncludes(file)
        .ifPresent(includes -> {
          Path main = daemonsFile.get();
          Path own = main.resolveSibling("");
          if (own.normalize().equals(file.toAbsolutePath().resolveSibling("").normalize())) {
            return;
          }
          if (includes.stream().allMatch(include -> Path.of(include.name()).isAbsolute())) {
            note.accept(
                "the folder of %s has none of its included files, so they were read from %s; 'apply --all' needs a copy of the whole folder"
                    .formatted(file, own));
          } else {
            write(main, includes);
            note.accept(
                "the included files were read from the folder of %s, as 'apply --all' does; 'apply' without --all reads them from %s"
                    .formatted(file, own));
          }
        });
  }

  /** Puts each file where it would be beside this main file, which is the candidate itself. */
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
      try (Stream<Path> tree = Files.walk(root())) {
        boolean _ = Files.deleteIfExists(candidate.file(runtime));
        for (Path path : tree.toList().reversed()) {
          Files.delete(path);
        }
      } catch (IOException e) {
        throw failure(e);
      }
    }
  }

  private CommandException failure(IOException e) {
    return CommandException.failed("cannot write " + root() + ": " + FileError.reason(e));
  }
}
