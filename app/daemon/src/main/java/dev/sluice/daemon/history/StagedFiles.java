package dev.sluice.daemon.history;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.rollout.FileText;
import dev.sluice.linux.FileError;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The files of a candidate, which are staged in the runtime directory until {@link #close}. The
 * daemon may be unable to see the originals, for example in {@code /root}. The copies also
 * authorize the request, because only root and the daemon's user may write there.
 */
public record StagedFiles(RuntimeDir runtime, Candidate candidate) implements AutoCloseable {
  /** Returns an empty place for the files that messages call {@code name}. */
  public static StagedFiles named(RuntimeDir runtime, String name) {
    String unique = Long.toUnsignedString(ThreadLocalRandom.current().nextLong(), 36);
    return new StagedFiles(runtime, new Candidate("candidate-" + unique, name));
  }

  /** Stages the main file. Unless includes are staged too, the daemon reads the installed ones. */
  public void writeMain(byte[] text) {
    try (var _ = DaemonUser.owning(runtime.directory())) {
      AtomicFile.write(candidate.file(runtime), text, "rw-------");
    } catch (IOException e) {
      throw failure(e);
    }
  }

  /** Stages files in a tree that mirrors their installed places relative to {@code main}. */
  public void write(Path main, List<FileText> files) {
    var tree = new ConfigTree(candidate.includes(runtime), main);
    try (var _ = DaemonUser.owning(runtime.directory())) {
      // Even an empty tree tells the daemon to read none of the installed files.
      AtomicFile.createFolderOf(tree.copyOf(FileText.MAIN));
      for (FileText file : files) {
        if (file.name().equals(FileText.MAIN)) {
          writeMain(file.bytes());
        } else {
          tree.write(file);
        }
      }
    } catch (IOException e) {
      throw failure(e);
    }
  }

  private CommandException failure(IOException e) {
    return CommandException.failed(
        e instanceof AccessDeniedException
            ? "only root and the daemon's user may pass it another configuration: run this as root"
            : "cannot pass the daemon %s: cannot write to %s: %s"
                .formatted(candidate.name(), runtime.directory(), FileError.reason(e)));
  }

  @Override
  public void close() {
    try (var _ = DaemonUser.owning(runtime.directory())) {
      boolean _ = Files.deleteIfExists(candidate.file(runtime));
      new ConfigTree(candidate.includes(runtime), candidate.file(runtime)).delete();
    } catch (IOException _) {
      // A leftover copy is harmless, because the runtime directory is emptied at the next boot.
    }
  }
}
