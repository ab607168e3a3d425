package dev.sluice.cli.config;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonClient;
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
 * A temporary copy of a candidate configuration file in the daemon's runtime directory, for {@code
 * sluice apply} and {@code sluice diff}. {@link #close} deletes the copy.
 *
 * <p>The daemon may be unable to see the original, for example in {@code /tmp} or {@code /root}.
 * The copy also authorizes the request, because only root and the daemon's user may write to that
 * directory.
 */
final class CandidateFile implements AutoCloseable {
  private final byte[] text;
  private final Candidate candidate;
  private final Path copy;

  private CandidateFile(byte[] text, Candidate candidate, Path copy) {
    this.text = text;
    this.candidate = candidate;
    this.copy = copy;
  }

  /** Copies a file into the runtime directory. */
  static CandidateFile of(Path file, RuntimeDir runtime) {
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
    var candidateFile = new CandidateFile(text, candidate, copy);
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
      return candidateFile;
    } catch (AccessDeniedException e) {
      throw CommandException.failed(
          "only root and the daemon's user may pass it another configuration: run this"
              + " as root");
    } catch (IOException e) {
      candidateFile.close();
      // If no daemon runs, this request throws and reports that as the real cause.
      var _ = DaemonClient.status(runtime);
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

  /** Returns the file's content at the time of the copy. */
  byte[] text() {
    return text.clone();
  }

  @Override
  public void close() {
    try {
      boolean _ = Files.deleteIfExists(copy);
    } catch (IOException e) {
      // A leftover copy is harmless, because the runtime directory is emptied at the next boot.
    }
  }
}
