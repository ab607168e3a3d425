package dev.sluice.linux;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Turns an {@link IOException} into a readable reason why a file could not be read or written. For
 * the most common errors, such as a missing file, the JDK's message is only the file's name.
 */
public final class FileError {
  private FileError() {}

  /**
   * Checks that a path is a regular file or does not exist. Call this before opening one of
   * sluice's files, because opening a named pipe would block until its other end is opened.
   *
   * @throws FileSystemException if something other than a regular file has this name
   */
  public static void requireRegularFile(Path file) throws FileSystemException {
    if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)
        && !Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
      throw new FileSystemException(file.toString(), null, "it is not a regular file");
    }
  }

  /** The reason alone, such as {@code No space left on device}; the caller names the file. */
  public static String reason(IOException fault) {
    return switch (fault) {
      case NoSuchFileException _ -> "No such file or directory";
      case AccessDeniedException _ -> "Permission denied";
      case FileSystemException e when e.getReason() != null -> e.getReason();
      default -> {
        String message = fault.getMessage();
        yield message == null ? fault.getClass().getSimpleName() : message;
      }
    };
  }
}
