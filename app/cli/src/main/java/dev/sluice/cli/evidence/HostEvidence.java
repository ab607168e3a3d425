package dev.sluice.cli.evidence;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.BuildVersion;
import dev.sluice.diagnose.otherdaemons.DaemonDirectories;
import dev.sluice.linux.HostName;
import dev.sluice.linux.process.HostToolRunner;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Reads the parts of a bug report that come from the kernel and the system, not from the daemon.
 */
final class HostEvidence {
  private static final int MAX_JOURNAL_LINES = 5_000;
  private static final int MAX_OUTPUT_BYTES = 16_000_000;
  private static final int MAX_LINE_CHARS = 400;

  private HostEvidence() {}

  static List<String> versions() {
    String system =
        linesOrNone(Path.of("/etc/os-release")).stream()
            .filter(line -> line.startsWith("PRETTY_NAME="))
            .map(line -> line.substring(line.indexOf('=') + 1).replace("\"", ""))
            .findFirst()
            .orElse("unknown");
    return List.of(
        "sluice   " + BuildVersion.text(),
        "commit   " + BuildVersion.commit().orElse("unknown"),
        "Java     " + Runtime.version(),
        "kernel   " + System.getProperty("os.version") + " " + System.getProperty("os.arch"),
        "system   " + system,
        "host     " + HostName.ofKernel(),
        "CPUs     " + Runtime.getRuntime().availableProcessors());
  }

  static List<String> interfaceNames() {
    return linesOrNone(Path.of("/proc/net/dev")).stream()
        .filter(line -> line.contains(":"))
        .map(line -> line.substring(0, line.indexOf(':')).strip())
        .toList();
  }

  /** Returns the newest messages of the daemon, and those of systemd about its unit. */
  static List<String> journal() {
    List<String> lines =
        HostToolRunner.lines(
            "journalctl",
            "--quiet",
            "--no-pager",
            "--output=short-iso-precise",
            "--lines=" + MAX_JOURNAL_LINES,
            "SYSLOG_IDENTIFIER=sluice",
            "+",
            "UNIT=sluice.service");
    if (lines == null) {
      throw CommandException.failed("journalctl is not installed, has failed, or took too long");
    }
    if (lines.isEmpty()) {
      throw CommandException.failed("it has no line of sluice that this user may read");
    }
    return lines;
  }

  /**
   * Returns the output of some commands, each after a line with the command. A long line, such as
   * one with the members of a set, is cut off.
   */
  static List<String> outputOf(String... commands) {
    List<String> lines = new ArrayList<>();
    for (String command : commands) {
      String output = HostToolRunner.output(List.of(command.split(" ")), MAX_OUTPUT_BYTES);
      lines.add("# " + command + (output == null ? ": not installed, failed, or too long" : ""));
      Stream.ofNullable(output)
          .flatMap(String::lines)
          .map(line ->
              line.length() > MAX_LINE_CHARS ? line.substring(0, MAX_LINE_CHARS) + " ..." : line)
          .forEach(lines::add);
    }
    return lines;
  }

  /** Returns where each thread waits in the kernel, which is known even for a stopped process. */
  static List<String> kernelStacks(RuntimeDir runtime) throws IOException {
    int pid = DaemonDirectories.pid(runtime);
    if (pid == 0) {
      throw CommandException.failed("the daemon's process does not exist, or is not visible here");
    }
    List<String> lines = new ArrayList<>();
    try (var tasks = Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
      for (Path task : tasks) {
        List<String> fields = new ArrayList<>(List.of(task.getFileName().toString()));
        linesOrNone(task.resolve("status")).stream()
            .filter(line -> line.startsWith("Name:") || line.startsWith("State:"))
            .forEach(line -> fields.add(line.substring(line.indexOf(':') + 1).strip()));
        fields.addAll(linesOrNone(task.resolve("wchan")));
        lines.add(String.join("  ", fields));
        linesOrNone(task.resolve("stack")).forEach(frame -> lines.add("    " + frame));
      }
    }
    return lines;
  }

  private static List<String> linesOrNone(Path file) {
    try {
      return Files.readAllLines(file, StandardCharsets.ISO_8859_1);
    } catch (IOException _) {
      return List.of(); // A thread may have ended, and only root may read a kernel stack.
    }
  }
}
