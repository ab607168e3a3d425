package dev.sluice.config.pem;

import dev.sluice.linux.process.DaemonUser;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Reads a certificate or key file with a size limit, and turns I/O errors into messages for the
 * operator.
 */
public final class KeyFileReader {
  /** The size limit, which is larger than any bundle of certificate authorities. */
  private static final int MAX_BYTES = 16_000_000;

  private KeyFileReader() {}

  /**
   * Returns the contents of a file. Anything but a regular file is rejected, because a pipe could
   * block forever.
   *
   * @throws PemException if the file cannot be read
   */
  public static byte[] read(String file) throws PemException {
    try {
      Path path = Path.of(file);
      if (Files.exists(path) && !Files.isRegularFile(path)) {
        throw new PemException(file, file + " is not a file");
      }
      try (var in = Files.newInputStream(path)) {
        return in.readNBytes(MAX_BYTES);
      }
    } catch (NoSuchFileException e) {
      throw new PemException(file, "there is no file " + file);
    } catch (AccessDeniedException e) {
      throw new PemException(file, deniedMessage(file), true);
    } catch (IOException | InvalidPathException e) {
      throw new PemException(file, file + " cannot be read");
    }
  }

  private static String deniedMessage(Object file) {
    String user = System.getProperty("user.name");
    return user
        + " may not read "
        + file
        + (user.equals(DaemonUser.NAME) ? " until you run 'chown " + user + ": " + file + "'" : "");
  }
}
