package dev.sluice.hooks.track;

import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.linux.process.Processes;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Decides whether a process is tracked: by its short name of at most 15 bytes; with {@code
 * full_command}, or where parameters are compared, by the command line.
 */
final class ProcessMatch {
  /** Length of a process name: TASK_COMM_LEN without the final zero. */
  private static final int COMM = 15;

  private ProcessMatch() {}

  static boolean matches(TrackProcess tracked, Processes.Running process) {
    if (process.zombie() || tracked.command().isEmpty()) {
      return false;
    }
    String wanted = tracked.command().getFirst();
    if (!tracked.fullCommand() && tracked.match() == TrackProcess.Match.NONE) {
      return process.name().equals(shortName(wanted));
    }
    List<String> line = process.commandLine();
    if (fits(tracked, line)) {
      return true;
    }
    if (!title(line)) {
      return false;
    }
    String title = line.getFirst();
    return fits(tracked, List.of(title.split(" ")))
        || (process.name().equals(shortName(wanted)) && holds(title, tracked));
  }

  private static boolean fits(TrackProcess tracked, List<String> line) {
    List<String> command = tracked.command();
    return !line.isEmpty()
        && program(command.getFirst(), line.getFirst())
        && parameters(
            tracked.match(),
            text(command.subList(1, command.size())),
            text(line.subList(1, line.size())));
  }

  /** Whether a process has written a text over its command line, as nginx does. */
  private static boolean title(List<String> line) {
    return !line.isEmpty()
        && line.getFirst().indexOf(' ') >= 0
        && line.subList(1, line.size()).stream().allMatch(String::isEmpty);
  }

  /** Whether the title contains the command: {@code nginx: master process /usr/sbin/nginx -c x}. */
  private static boolean holds(String title, TrackProcess tracked) {
    for (int blank = title.indexOf(' '); blank >= 0; blank = title.indexOf(' ', blank + 1)) {
      String rest = title.substring(blank + 1);
      boolean brackets = rest.startsWith("[") && rest.endsWith("]");
      String command = brackets ? rest.substring(1, rest.length() - 1) : rest;
      if (fits(tracked, List.of(command.split(" ")))) {
        return true;
      }
    }
    return false;
  }

  /** Compares programs: a name without a path matches any folder. */
  private static boolean program(String wanted, String running) {
    return running.equals(wanted) || (wanted.indexOf('/') < 0 && base(running).equals(wanted));
  }

  /** Joins parameters with blanks: {@code "-c x"} is often written for two parameters. */
  private static String text(List<String> parameters) {
    return String.join(" ", parameters).strip();
  }

  private static boolean parameters(TrackProcess.Match match, String wanted, String running) {
    return switch (match) {
      case NONE -> true;
      case EXACT -> running.equals(wanted);
      case INITIAL -> running.startsWith(wanted);
      case PARTIAL -> wanted.isEmpty() || (running + " ").startsWith(wanted + " ");
    };
  }

  private static String base(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private static String shortName(String program) {
    byte[] name = base(program).getBytes(StandardCharsets.UTF_8);
    return new String(
        name.length <= COMM ? name : Arrays.copyOf(name, COMM), StandardCharsets.UTF_8);
  }
}
