package dev.sluice.config.pem;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The metadata of some certificate and key files. Two values are equal unless one of the files was
 * written, replaced, created or deleted in between.
 */
public record PemFileVersions(Map<String, Object> byFile) {
  /** Reads the metadata of the files, and skips null names. It may block on the disk. */
  public static PemFileVersions of(@Nullable String... files) {
    Map<String, Object> versions = new HashMap<>();
    for (String file : files) {
      if (file != null) {
        versions.put(file, version(file));
      }
    }
    return new PemFileVersions(versions);
  }

  private static Object version(String file) {
    try {
      // A copy may preserve the modification time, but never the ctime.
      return Files.readAttributes(Path.of(file), "unix:ino,size,ctime");
    } catch (IOException | InvalidPathException _) {
      return "unreadable";
    }
  }

  /**
   * Rejects files that end inside a PEM block. The blocks before it would parse, but a chain would
   * lack its intermediate certificate.
   *
   * @throws PemException if a file is incomplete or cannot be read
   */
  public void requireComplete() throws PemException {
    for (String file : byFile.keySet()) {
      String text = new String(KeyFileReader.read(file), StandardCharsets.ISO_8859_1);
      if (text.lastIndexOf("-----BEGIN") > text.lastIndexOf("-----END")) {
        throw new PemException(file, file + " ends inside a certificate or key");
      }
    }
  }
}
