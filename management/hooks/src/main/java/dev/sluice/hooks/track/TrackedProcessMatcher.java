package dev.sluice.hooks.track;

import dev.sluice.config.model.track.TrackProcess;
import dev.sluice.linux.process.ProcfsProcesses;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;

/**
 * Decides whether a process matches a {@code vrrp_track_process} block. By default it compares the
 * kernel's process name, which has at most 15 bytes. With {@code full_command}, or if parameters
 * are to be matched, it compares the command line. {@link TrackedProcessCounter} calls it.
 */
final class TrackedProcessMatcher {
  /**
   * The maximum length of a process name, which is the kernel's TASK_COMM_LEN without the
   * terminating NUL.
   */
  private static final int MAX_PROCESS_NAME_BYTES = 15;

  private TrackedProcessMatcher() {}

  static boolean matches(TrackProcess tracked, ProcfsProcesses.Running process) {
    if (process.zombie() || tracked.command().isEmpty()) {
      return false;
    }
    String wanted = tracked.command().getFirst();
    if (!tracked.fullCommand() && tracked.match() == TrackProcess.Match.NONE) {
      return process.name().equals(shortName(wanted));
    }
    List<String> line = process.commandLine();
    if (matchesCommandLine(tracked, line)) {
      return true;
    }
    if (!isTitle(line)) {
      return false;
    }
    String title = line.getFirst();
    return matchesCommandLine(tracked, List.of(title.split(" ")))
        || (process.name().equals(shortName(wanted)) && titleContainsCommand(title, tracked));
  }

  private static boolean matchesCommandLine(TrackProcess tracked, List<String> line) {
    List<String> command = tracked.command();
    return !line.isEmpty()
        && matchesProgram(command.getFirst(), line.getFirst())
        && matchesParameters(
            tracked.match(),
            joinParameters(command.subList(1, command.size())),
            joinParameters(line.subList(1, line.size())));
  }

  /** Returns whether a process has overwritten its command line with a title, as nginx does. */
  private static boolean isTitle(List<String> line) {
    return !line.isEmpty()
        && line.getFirst().indexOf(' ') >= 0
        && line.subList(1, line.size()).stream().allMatch(String::isEmpty);
  }

  /**
   * Returns whether a title ends with the tracked command, as in {@code nginx: master process
   * /usr/sbin/nginx -c x}.
   */
  private static boolean titleContainsCommand(String title, TrackProcess tracked) {
    for (int blank = title.indexOf(' '); blank >= 0; blank = title.indexOf(' ', blank + 1)) {
      String rest = title.substring(blank + 1);
      boolean brackets = rest.startsWith("[") && rest.endsWith("]");
      String command = brackets ? rest.substring(1, rest.length() - 1) : rest;
      if (matchesCommandLine(tracked, List.of(command.split(" ")))) {
        return true;
      }
    }
    return false;
  }

  /**
   * Returns whether a running program is the wanted one. A wanted name without a path matches in
   * any directory.
   */
  private static boolean matchesProgram(String wanted, String running) {
    return running.equals(wanted) || (wanted.indexOf('/') < 0 && baseName(running).equals(wanted));
  }

  /**
   * Joins parameters with spaces before they are compared, because configurations often quote two
   * parameters as one, as in {@code "-c x"}.
   */
  private static String joinParameters(List<String> parameters) {
    return String.join(" ", parameters).strip();
  }

  private static boolean matchesParameters(
      TrackProcess.Match match, String wanted, String running) {
    return switch (match) {
      case NONE -> true;
      case EXACT -> running.equals(wanted);
      case INITIAL -> running.startsWith(wanted);
      case PARTIAL -> wanted.isEmpty() || (running + " ").startsWith(wanted + " ");
    };
  }

  private static String baseName(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }

  private static String shortName(String program) {
    byte[] name = baseName(program).getBytes(StandardCharsets.UTF_8);
    return new String(
        name.length <= MAX_PROCESS_NAME_BYTES ? name : Arrays.copyOf(name, MAX_PROCESS_NAME_BYTES),
        StandardCharsets.UTF_8);
  }
}
