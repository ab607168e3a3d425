package dev.sluice.cli.config;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A configuration file that the daemon is to look at. It gets a copy in its runtime directory: it
 * may not see the file itself, as in {@code /tmp} or {@code /root}, and who may write there is root
 * or the daemon's user.
 */
final class OfferedFile implements AutoCloseable {
  private final byte[] text;
  private final Candidate candidate;
  private final Path copy;

  private OfferedFile(byte[] text, Candidate candidate, Path copy) {
    this.text = text;
    this.candidate = candidate;
    this.copy = copy;
  }

  /** Offers a file. */
  static OfferedFile of(Path file, RuntimeDir runtime) {
    byte[] text;
    try {
      text = Files.readAllBytes(file);
    } catch (IOException e) {
      throw CommandException.failed("cannot read " + file + ": " + FileError.reason(e));
    }
    Path directory = runtime.directory();
    var candidate =
        new Candidate(
            "candidate-" + Long.toUnsignedString(ThreadLocalRandom.current().nextLong(), 36),
            file.toString());
    Path copy = candidate.file(runtime);
    var offered = new OfferedFile(text, candidate, copy);
    try (var out =
        Files.newByteChannel(
            copy,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      var bytes = ByteBuffer.wrap(text);
      while (bytes.hasRemaining()) {
        int _ = out.write(bytes);
      }
      Path _ = Files.setOwner(copy, Files.getOwner(directory));
      return offered;
    } catch (AccessDeniedException e) {
      throw CommandException.failed(
          "only root and the daemon's user may pass it another configuration: run this"
              + " as root");
    } catch (IOException e) {
      offered.close();
      // Where no daemon runs, that is the reason.
      var _ = DaemonQuestion.status(runtime);
      throw CommandException.failed(
          "cannot pass the daemon "
              + file
              + ": cannot write to "
              + directory
              + ": "
              + FileError.reason(e));
    }
  }

  Candidate candidate() {
    return candidate;
  }

  /** What the file had when it was offered. */
  byte[] text() {
    return text.clone();
  }

  @Override
  public void close() {
    try {
      boolean _ = Files.deleteIfExists(copy);
    } catch (IOException e) {
      // The directory is emptied with the next boot.
    }
  }
}
