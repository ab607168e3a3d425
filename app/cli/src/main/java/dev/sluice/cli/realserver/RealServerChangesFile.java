package dev.sluice.cli.realserver;

import dev.sluice.cli.command.CommandException;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.Checksum;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** The file of a {@link RealServerChanges}, one per network namespace. */
final class RealServerChangesFile {
  private final Path file;

  RealServerChangesFile(Path stateDirectory, long namespace) {
    this.file = stateDirectory.toAbsolutePath().resolve("realserver-" + namespace);
  }

  /** The changes that the file has; empty: none. */
  RealServerChanges read(String bootId) {
    try {
      return Files.exists(file)
          ? RealServerChanges.fromLines(
              Checksum.FIRST_LINE.verify(Files.readString(file)).lines().toList(), bootId)
          : RealServerChanges.empty(bootId);
    } catch (IOException | IllegalArgumentException e) {
      throw CommandException.failed(
          "cannot read "
              + file
              + ", which stores the previous sysctl values ("
              + reason(e)
              + "): repair or delete it");
    }
  }

  /** Replaces what is remembered, at once and whole; removes the file when there is nothing. */
  void write(RealServerChanges memory) {
    try {
      if (memory.isEmpty()) {
        Files.deleteIfExists(file);
        return;
      }
      String text = Checksum.FIRST_LINE.add(String.join("\n", memory.toLines()) + "\n");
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
