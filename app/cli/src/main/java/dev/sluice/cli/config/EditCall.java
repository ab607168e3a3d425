package dev.sluice.cli.config;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.InterruptionNotice;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.Terminal;
import dev.sluice.linux.FileError;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.process.TerminalSignals;
import dev.sluice.rollout.EditFolder;
import dev.sluice.rollout.RolloutAgentSession;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.ParseResult;

/**
 * One run of {@code sluice edit}: copies the active configuration into an {@link EditFolder}, runs
 * the operator's editor, and rolls the result out. The folder is deleted only when every director
 * has the change, or when nothing was changed.
 */
public record EditCall(ParseResult line, Subcommand.Context context) {
  private static final String DEFAULT_EDITOR =
      "\"$(command -v editor || command -v vi || command -v nano || echo vi)\"";

  /**
   * Returns the exit status.
   *
   * @param arguments the files to open, after the main file of a kept edit if one is continued
   */
  public int run(List<Path> arguments) {
    var rollout = new RolloutCall(line, context);
    rollout.validateOptions();
    Optional<EditFolder> kept =
        arguments.stream().findFirst().map(Path::toAbsolutePath).flatMap(EditFolder::of);
    try {
      EditFolder folder = kept.isPresent() ? kept.get() : checkOut(rollout);
      List<Path> files = new ArrayList<>();
      for (Path named : arguments.subList(kept.isPresent() ? 1 : 0, arguments.size())) {
        files.add(folder.copyForEditing(named));
      }
      if (files.isEmpty()) {
        // A continued edit opens the files that hold the change.
        folder.changedNames().stream()
            .map(folder.tree()::copyOf)
            .filter(Files::exists)
            .forEach(files::add);
      }
      return editAndApply(folder, files.isEmpty() ? List.of(folder.copy().file()) : files, rollout);
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot use a copy of the configuration in "
              + kept.map(folder -> folder.tree().root()).orElse(parentFolder())
              + ": "
              + FileError.reason(e));
    }
  }

  private EditFolder checkOut(RolloutCall rollout) throws IOException {
    Step.State state;
    FileSet files;
    try (RolloutAgentSession agent = rollout.connectLocally()) {
      state = agent.request(Step.Plain.LOOK, Step.State.class);
      KnownRevisions revisions = state.revisions();
      if (!revisions.missed().isEmpty() && !line.hasMatchedOption("--force")) {
        throw CommandException.failed(
            "this director has missed a change; run '"
                + context.terminal().wording().command(revisions.missed().getFirst().command())
                + "' first");
      }
      // The daemon names its file. Root must not read what a file elsewhere includes for it.
      Path main = Path.of(state.running().configFile()).normalize();
      if (state.trust().confined() && !DaemonUser.controls(main)) {
        throw CommandException.failed(
            "the confined daemon cannot replace " + main + ": move it to /etc/sluice");
      }
      files = agent.request(Step.Plain.READ_FILES, FileSet.class);
    }
    rollout.requireReachable(state.running());
    for (Path kept : EditFolder.keptEdits(parentFolder(), state.running().configFile())) {
      context
          .terminal()
          .err()
          .println(
              "an earlier edit is kept; to continue it instead: " + editCommand(rollout, kept));
    }
    return EditFolder.create(parentFolder(), state.running(), files);
  }

  private Path parentFolder() {
    Map<String, String> environment = context.terminal().environment();
    String state = environment.getOrDefault("XDG_STATE_HOME", "");
    String home = environment.getOrDefault("HOME", "");
    return state.startsWith("/")
        ? Path.of(state, "sluice")
        : Path.of(
            home.startsWith("/") ? home : System.getProperty("user.home"), ".local/state/sluice");
  }

  private int editAndApply(EditFolder folder, List<Path> files, RolloutCall rollout)
      throws IOException {
    Terminal terminal = context.terminal();
    Path main = folder.copy().file();
    String what =
        folder.changedNames().isEmpty() ? "a copy of the active configuration" : "your kept edit";
    terminal.err().println("editing " + what + ": " + main);
    int status;
    boolean installed = false;
    do {
      try {
        boolean saved = runEditor(files);
        if (folder.changedNames().isEmpty()
            && !folder.copy().base().applied()
            && !(saved && line.hasMatchedOption("--copy"))) {
          folder.tree().delete();
          return reportNoChange(saved);
        }
        if (!saved) {
          terminal.printError("the editor has failed, so nothing was applied");
          status = ExitCode.FAILED;
          break;
        }
        RolloutAnswer outcome =
            InterruptionNotice.during(
                terminal, () -> keptMessage(rollout, main, false), () -> rollout.rollOut(main));
        status = RolloutCall.exitStatus(outcome);
        installed = outcome.result() == RolloutResult.DONE;
        if (installed && outcome.left().isEmpty()) {
          folder.tree().delete();
          return status;
        }
      } catch (CommandException e) {
        terminal.printError(String.valueOf(e.getMessage()));
        status = e.exitCode();
      }
    } while (status != ExitCode.OK && wantsToEditAgain());
    terminal.err().println(keptMessage(rollout, main, installed));
    return status;
  }

  /**
   * Says how to continue, with the options without which that would be refused, or would do less.
   * An edit that is already installed continues with the directors that were skipped.
   */
  private String keptMessage(RolloutCall rollout, Path main, boolean installed) {
    var text = new StringBuilder("your edit is kept; to continue: " + editCommand(rollout, main));
    for (String option : installed ? List.of("--copy") : List.of("--copy", "--skip")) {
      for (String value : line.matchedOptionValue(option, List.<String>of())) {
        text.append(" %s '%s'".formatted(option, value.replace("'", "'\\''")));
      }
    }
    return text.toString();
  }

  private static String editCommand(RolloutCall rollout, Path kept) {
    return rollout.login().wording().rollout("sluice edit " + kept);
  }

  private int reportNoChange(boolean editorSucceeded) {
    if (!editorSucceeded) {
      context
          .terminal()
          .printError(
              "the editor has failed, and nothing was changed; VISUAL or EDITOR selects the editor");
      return ExitCode.FAILED;
    }
    context
        .terminal()
        .out()
        .println(
            OutputFormat.of(line) == OutputFormat.JSON
                ? ApiJson.toJson(
                    new RolloutAnswer(
                        RolloutResult.DONE,
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of(),
                        List.of()))
                : "nothing was changed");
    return ExitCode.OK;
  }

  /** Runs the editor through the shell, as git does, and returns whether it has succeeded. */
  private boolean runEditor(List<Path> files) {
    Map<String, String> environment = context.terminal().environment();
    String editor =
        Stream.of("VISUAL", "EDITOR")
            .map(variable -> environment.getOrDefault(variable, ""))
            .filter(value -> !value.isBlank())
            .findFirst()
            .orElse(DEFAULT_EDITOR);
    var command =
        new ArrayList<>(List.of("/bin/sh", "-c", "trap : INT QUIT; " + editor + " \"$@\"", "sh"));
    files.forEach(file -> command.add(file.toAbsolutePath().toString()));
    try (var _ = new TerminalSignals()) {
      return new ProcessBuilder(command).inheritIO().start().waitFor() == 0;
    } catch (IOException e) {
      throw CommandException.failed("cannot start the editor: " + e.getMessage());
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null if there is no terminal
  private static boolean wantsToEditAgain() {
    Console console = System.console();
    String reply =
        console != null && console.isTerminal() ? console.readLine("Edit again? [Y/n] ") : null;
    return reply != null && reply.strip().matches("(?i)|y|yes");
  }
}
