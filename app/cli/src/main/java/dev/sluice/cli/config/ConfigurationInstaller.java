package dev.sluice.cli.config;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Readers;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.Terminal;
import dev.sluice.daemon.history.ChangeNote;
import dev.sluice.daemon.history.CopiedFiles;
import dev.sluice.daemon.history.LocalChange;
import dev.sluice.daemon.history.LocalDirectorFiles;
import dev.sluice.daemon.history.StagedFiles;
import dev.sluice.linux.FileError;
import dev.sluice.linux.LimitedFile;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.rollout.UndoneChangeCheck;
import dev.sluice.rollout.WorkingCopy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Passes an operator's file to the local daemon, for {@code sluice apply} and {@code sluice diff}.
 * The daemon can read the file until {@link #close}.
 */
final class ConfigurationInstaller implements AutoCloseable {
  final StagedFiles staged;
  final LocalDirectorFiles director;
  private final RuntimeDir runtime;
  private final Terminal terminal;
  private final Path file;
  private final byte[] text;
  private final Readers readers;

  ConfigurationInstaller(Subcommand.Context context, Path file) {
    this.runtime = context.runtime();
    this.terminal = context.terminal();
    this.file = file;
    try (var _ = DaemonUser.at(file)) {
      text = LimitedFile.read(file);
      readers = Readers.of(file);
    } catch (IOException e) {
      throw CommandException.failed("cannot read " + file + ": " + FileError.reason(e));
    }
    director = new LocalDirectorFiles(runtime, DaemonClient.to(runtime));
    staged = StagedFiles.named(runtime, file.toString());
    try {
      staged.writeMain(text);
    } catch (CommandException e) {
      // If no daemon runs, this request throws and reports that as the real cause.
      if (!Files.exists(runtime.directory())) {
        var _ = DaemonClient.status(runtime);
      }
      throw e;
    }
  }

  /** Activates the file on trial for the given time, without installing it. */
  ReloadAnswer startTrial(Duration time, boolean force, boolean mayUndo) {
    checkUndoneChanges(mayUndo);
    int seconds = Math.toIntExact(Math.min(time.toSeconds(), Integer.MAX_VALUE));
    return DaemonClient.request(
        runtime, new Request.Apply(staged.candidate(), seconds, force), ReloadAnswer.class);
  }

  /** Activates the file, and installs it as the daemon's configuration file. */
  ReloadAnswer install(boolean force, boolean mayUndo) {
    checkUndoneChanges(mayUndo);
    var change =
        new LocalChange(
            director,
            staged.candidate(),
            List.of(FileText.of(FileText.MAIN, text, readers)),
            List.of(),
            force);
    List<String> kept = change.keptEdits();
    ReloadAnswer response =
        change.install(new CopiedFiles(director), ChangeNote.by(terminal.user()));
    if (response.isApplied()) {
      kept.forEach(sentence -> terminal.err().println("warning: " + sentence));
      WorkingCopy.at(file).ifPresent(copy -> copy.onMainFileApplied(text, terminal.err()::println));
    }
    return response;
  }

  private void checkUndoneChanges(boolean mayUndo) {
    UndoneChangeCheck.checkLocally(
        file, text, director.main(), runtime, mayUndo, terminal.wording(), terminal.err()::println);
  }

  @Override
  public void close() {
    staged.close();
  }
}
