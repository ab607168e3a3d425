package dev.sluice.linux;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads a file into memory, unless it is larger than a limit, as a misplaced log may be. */
public final class LimitedFile {
  private LimitedFile() {}

  /** Thrown for a file above the limit. The message does not name the file. */
  public static final class TooLargeException extends IOException {
    private static final long serialVersionUID = 1L;

    private TooLargeException(long maxBytes) {
      super("it is larger than " + (maxBytes >> 20) + " MB");
    }
  }

  /** Reads a file of at most {@link HeapLimit#inputBytes}. */
  public static byte[] read(Path file) throws IOException {
    return read(file, HeapLimit.OF_PROCESS.inputBytes());
  }

  /** Reads a file of at most this size. A file that is known to be larger is not opened. */
  public static byte[] read(Path file, long maxBytes) throws IOException {
    if (Files.size(file) > maxBytes) {
      throw new TooLargeException(maxBytes);
    }
    try (var in = Files.newInputStream(file)) {
      return read(in, maxBytes);
    }
  }

  /** Reads a stream of at most this size. */
  public static byte[] read(InputStream in, long maxBytes) throws IOException {
    byte[] bytes = in.readNBytes(Math.clamp(maxBytes + 1, 0, Integer.MAX_VALUE));
    if (bytes.length > maxBytes) {
      throw new TooLargeException(maxBytes);
    }
    return bytes;
  }
}
