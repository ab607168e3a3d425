package dev.sluice.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/**
 * Finds the stack traces in the logs of a lab's processes. A daemon survives most exceptions, so a
 * scenario could pass although the daemon has hit a bug.
 */
final class LoggedExceptions {
  private static final Pattern FRAME = Pattern.compile("(^|\\s)at (\\S+/)?dev\\.sluice\\.\\S+\\(");
  private static final String ALLOWED_MARKER = "exceptions-allowed";
  private static final int LINES_AROUND = 12;

  private final List<String> found = new ArrayList<>();

  /** Reads the logs when the lab is closed, after its processes have ended. */
  LoggedExceptions(Lab lab) {
    Path logs = lab.folder("logs");
    lab.onClose("the search for exceptions", () -> search(logs));
  }

  /** Lets a scenario pass that provokes an exception on purpose. */
  static void allow(Lab lab) {
    lab.folder(ALLOWED_MARKER);
  }

  private void search(Path logs) {
    if (Files.exists(logs.resolveSibling(ALLOWED_MARKER))) {
      return;
    }
    try (var files = Files.newDirectoryStream(logs, "*.log")) {
      for (Path log : files) {
        List<String> lines =
            new String(Files.readAllBytes(log), StandardCharsets.UTF_8).lines().toList();
        for (int i = 0; i < lines.size(); i++) {
          if (lines.get(i).contains("dev.sluice.") && FRAME.matcher(lines.get(i)).find()) {
            List<String> trace =
                lines.subList(
                    Math.max(0, i - LINES_AROUND), Math.min(lines.size(), i + LINES_AROUND));
            found.add(log.getFileName() + " has an exception:\n" + String.join("\n", trace));
            break;
          }
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Fails if a process has logged an exception. Call it after the lab has been closed. */
  void assertNone() {
    if (!found.isEmpty()) {
      throw new AssertionError(String.join("\n", found));
    }
  }
}
