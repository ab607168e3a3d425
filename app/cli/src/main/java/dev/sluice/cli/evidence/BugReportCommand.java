package dev.sluice.cli.evidence;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.config.TextSanitizer;
import dev.sluice.linux.FileError;
import dev.sluice.linux.HostName;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code sluice bug-report}, which writes the evidence about a director to one file. */
public final class BugReportCommand implements Subcommand {
  /** Exceeds the time in which the daemon reports that its core thread is blocked. */
  private static final Duration TIME_LIMIT = Duration.ofSeconds(20);

  @Override
  public void declare(CommandSpec spec) {
    spec.usageMessage()
        .description(
            "Writes a text file for a bug report: versions, configuration, status, doctor, recent"
                + " events and logs, addresses, routes and firewall rules, and the stacks of the daemon's threads. The command also works"
                + " if the daemon hangs or is down. It waits at most "
                + TIME_LIMIT.toSeconds()
                + " s for these parts, and lists which are included and which are missing.",
            "Secrets and unknown words are masked; addresses and names are not. Only you can read"
                + " the file, and the command sends it nowhere.")
        .footer("The exit status is 0 if the file was written, even if parts are missing.");
    Declare.argument(
        spec,
        "FILE",
        "0..1",
        "the new file (default: sluice-report-HOST-TIME.txt in this directory)");
    Declare.value(
        spec,
        "-f",
        "--use-file",
        "FILE",
        "the configuration file (default: that of the daemon or of the service)");
  }

  @Override
  public List<Example> examples() {
    return List.of(new Example("Save the evidence before a restart", "sluice bug-report"));
  }

  @Override
  public int run(ParseResult line, Context context) {
    Path configFile = OptionParsers.configFile(line.matchedOptionValue("-f", (String) null));
    Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    String defaultName =
        "sluice-report-"
            + HostName.ofKernel()
            + "-"
            + now.toString().replaceAll("[-:]", "")
            + ".txt";
    Path target =
        OptionParsers.path("bug-report", line.matchedPositionalValue(0, defaultName))
            .toAbsolutePath();
    if (Files.exists(target, LinkOption.NOFOLLOW_LINKS)) {
      throw CommandException.failed(target + " exists already: name a new file");
    }
    List<ReportPart> parts =
        new ReportCollector(context, configFile, vocabulary(), TIME_LIMIT).collect();
    try {
      AtomicFile.createSynced(
          target, text(parts, now).getBytes(StandardCharsets.UTF_8), "rw-------");
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot write "
              + target
              + ": "
              + FileError.reason(e)
              + "; name a file in another directory");
    }
    PrintStream out = context.terminal().out();
    parts.forEach(part -> out.println(part.summary()));
    out.println();
    out.println("wrote " + target + ", and sent it nowhere");
    out.println(
        "Secrets are masked, but addresses and names are not: read it before you share it.");
    return ExitCode.OK;
  }

  private static Set<String> vocabulary() {
    try {
      return ProgramVocabulary.read();
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot read sluice's own program, which masking needs: " + FileError.reason(e));
    }
  }

  private static String text(List<ReportPart> parts, Instant now) {
    var text = new StringBuilder("Bug report of sluice, " + now + "\n");
    text.append("*** stands for a secret, or for a word that is not known to be harmless.\n\n");
    parts.forEach(part -> text.append(part.summary()).append('\n'));
    for (ReportPart part : parts) {
      if (part.failure() == null) {
        text.append("\n===== ").append(part.title()).append(" =====\n");
        part.lines().forEach(line -> text.append(line).append('\n'));
      }
    }
    return TextSanitizer.lines(text.toString());
  }
}
