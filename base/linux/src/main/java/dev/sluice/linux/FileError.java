package dev.sluice.linux;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Says in words why a file could not be read or written. The JDK's messages for the commonest
 * reasons are the file's name and nothing else.
 */
public final class FileError {
  private FileError() {}

  /**
   * Call it before opening a file of ours: opening a pipe would wait for its other end.
   *
   * @throws FileSystemException when there is something else of this name
   */
  public static void demandRegular(Path file) throws FileSystemException {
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
