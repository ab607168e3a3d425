package dev.sluice.config.pem;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/** A file with a certificate or a key in it. */
public final class KeyFile {
  /** More than all authorities of the world take. */
  private static final int MOST_BYTES = 16_000_000;

  private KeyFile() {}

  /**
   * The contents of a file with a key; refuses a pipe, which could block for ever.
   *
   * @throws PemException when it cannot be read
   */
  public static byte[] read(String file) throws PemException {
    try {
      Path path = Path.of(file);
      if (Files.exists(path) && !Files.isRegularFile(path)) {
        throw new PemException(file, file + " is not a file");
      }
      try (var in = Files.newInputStream(path)) {
        return in.readNBytes(MOST_BYTES);
      }
    } catch (NoSuchFileException e) {
      throw new PemException(file, "there is no file " + file);
    } catch (AccessDeniedException e) {
      throw new PemException(file, System.getProperty("user.name") + " may not read " + file, true);
    } catch (IOException | InvalidPathException e) {
      throw new PemException(file, file + " cannot be read");
    }
  }
}
