package dev.sluice.cli.command;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The process's standard output. It remembers why it took no more, which a PrintStream forgets. */
public final class StandardOutput extends FileOutputStream {
  private static final int KIND = 0170000;
  private static final int PIPE = 0010000;
  private static final int SOCKET = 0140000;

  private @Nullable String fault;

  public StandardOutput() {
    super(FileDescriptor.out);
  }

  @Override
  public void write(int b) throws IOException {
    write(new byte[] {(byte) b}, 0, 1);
  }

  @Override
  public void write(byte[] bytes, int from, int length) throws IOException {
    try {
      super.write(bytes, from, length);
    } catch (IOException e) {
      fault = String.valueOf(e.getMessage());
      throw e;
    }
  }

  /**
   * Why a part of the output is missing, such as a full disk; null: none is, or nobody wants it, as
   * behind {@code | head}.
   */
  public @Nullable String fault() {
    return fault == null || readerLeft() ? null : fault;
  }

  /** The only way in which writing to a pipe fails. Its message depends on the locale. */
  private static boolean readerLeft() {
    try {
      int mode = (int) Files.getAttribute(Path.of("/proc/self/fd/1"), "unix:mode");
      return (mode & KIND) == PIPE || (mode & KIND) == SOCKET;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }
}
