package dev.sluice.cli.command;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The process's standard output, which remembers why a write failed. A {@code PrintStream} swallows
 * that reason. {@code Main} checks it before exiting, so that truncated output gives a failing exit
 * code.
 */
public final class ErrorTrackingStdout extends FileOutputStream {
  private static final int FILE_TYPE_MASK = 0170000;
  private static final int PIPE = 0010000;
  private static final int SOCKET = 0140000;

  private @Nullable String writeError;

  public ErrorTrackingStdout() {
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
      writeError = String.valueOf(e.getMessage());
      throw e;
    }
  }

  /**
   * Returns why part of the output is missing, such as a full disk. Returns null if nothing is
   * missing, or if the reader has closed the pipe, as {@code | head} does.
   */
  public @Nullable String writeError() {
    return writeError == null || isPipeOrSocket() ? null : writeError;
  }

  /**
   * Returns whether standard output is a pipe or a socket, where a write fails only because the
   * reader has gone. The error message cannot show that, because it depends on the locale.
   */
  private static boolean isPipeOrSocket() {
    try {
      int mode = (int) Files.getAttribute(Path.of("/proc/self/fd/1"), "unix:mode");
      return (mode & FILE_TYPE_MASK) == PIPE || (mode & FILE_TYPE_MASK) == SOCKET;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }
}
