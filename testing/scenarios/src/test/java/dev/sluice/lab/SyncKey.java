package dev.sluice.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** One key of {@code connection_sync} for all scenarios: making one takes seconds. */
public final class SyncKey {
  private static byte[] bytes = {};

  private SyncKey() {}

  /** Writes it to a file that does not exist yet. */
  public static synchronized void writeTo(Path file) {
    try {
      if (bytes.length == 0) {
        List<String> make =
            List.of(Requirements.launcher().toString(), "sync-key", file.toString());
        String _ = ExternalCommand.run(make, "", Lab.AWAIT_TIMEOUT).orThrow();
        bytes = Files.readAllBytes(file);
      } else {
        Files.setPosixFilePermissions(
            Files.write(file, bytes), PosixFilePermissions.fromString("rw-------"));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
