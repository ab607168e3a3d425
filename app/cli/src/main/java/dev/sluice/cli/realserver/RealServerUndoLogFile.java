package dev.sluice.cli.realserver;

import dev.sluice.api.command.CommandException;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Reads and writes the file that stores {@link RealServerUndoLog}, the undo log of {@code sluice
 * realserver add}. Each network namespace has its own file, which is protected by a checksum.
 */
final class RealServerUndoLogFile {
  private final Path file;

  RealServerUndoLogFile(Path stateDirectory, long namespace) {
    this.file = stateDirectory.toAbsolutePath().resolve("realserver-" + namespace);
  }

  /** Reads the undo log. The result is empty if the file does not exist or is from another boot. */
  RealServerUndoLog read(String bootId) {
    try {
      return Files.exists(file)
          ? RealServerUndoLog.fromLines(
              StateFileChecksum.FIRST_LINE.verify(Files.readString(file)).lines().toList(), bootId)
          : RealServerUndoLog.empty(bootId);
    } catch (IOException | IllegalArgumentException e) {
      throw CommandException.failed(
          "cannot read "
              + file
              + ", which stores the previous sysctl values ("
              + reason(e)
              + "): repair or delete it");
    }
  }

  /** Replaces the file atomically, or deletes it if there is nothing to undo. */
  void write(RealServerUndoLog changes) {
    try {
      if (changes.isEmpty()) {
        Files.deleteIfExists(file);
        return;
      }
      String text = StateFileChecksum.FIRST_LINE.add(String.join("\n", changes.toLines()) + "\n");
      AtomicFile.createFolderOf(file);
      AtomicFile.writeSynced(file, text.getBytes(StandardCharsets.UTF_8), "rw-r--r--");
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot write "
              + file
              + ", which stores the previous sysctl values ("
              + reason(e)
              + "): nothing more was changed; name a writable --runtime-dir");
    }
  }

  private static String reason(Exception e) {
    return e instanceof IOException io ? FileError.reason(io) : String.valueOf(e.getMessage());
  }
}
