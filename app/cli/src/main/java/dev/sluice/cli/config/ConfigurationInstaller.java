package dev.sluice.cli.config;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.Readers;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.rollout.UndoneChangeCheck;
import dev.sluice.cli.rollout.WorkingCopy;
import dev.sluice.daemon.reload.ConfigFileReplacer;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Activates another configuration file on the local daemon, for {@code sluice apply} and {@code
 * sluice rollback}.
 *
 * <p>The file always runs on trial first, which means that the daemon reverts it after a timeout.
 * Only when the daemon has accepted the file does {@link ConfigFileReplacer} write it over the
 * daemon's own file, and a reload then ends the trial. So an invalid file is never installed.
 *
 * @param force whether to apply the file even if it would leave nothing running, or if an error in
 *     it would remove a running instance, service or server
 */
record ConfigurationInstaller(Subcommand.Context context, boolean force) {
  /**
   * The length of the trial during which the file is written. If this command dies meanwhile, the
   * previous configuration returns.
   */
  private static final Duration INSTALL_TIMEOUT = Duration.ofSeconds(60);

  /** Activates a file on trial for the given time, without installing it. */
  ReloadAnswer startTrial(Path file, Duration time, boolean mayUndo) {
    try (var candidateFile = CandidateFile.of(file, context.runtime())) {
      checkUndoneChanges(file, candidateFile, mayUndo);
      return startTrial(candidateFile, time);
    }
  }

  private ReloadAnswer startTrial(CandidateFile candidateFile, Duration time) {
    int seconds = Math.toIntExact(Math.min(time.toSeconds(), Integer.MAX_VALUE));
    return send(new Request.Apply(candidateFile.candidate(), seconds, force));
  }

  /** Activates a file and installs it as the daemon's configuration file. */
  ReloadAnswer install(Path file, boolean mayUndo) {
    try (var candidateFile = CandidateFile.of(file, context.runtime())) {
      checkUndoneChanges(file, candidateFile, mayUndo);
      ReloadAnswer response = install(file, candidateFile, Readers.of(file));
      if (response.isApplied()) {
        WorkingCopy.at(file)
            .ifPresent(copy ->
                copy.onMainFileApplied(candidateFile.text(), context.terminal().err()::println));
      }
      return response;
    } catch (IOException e) {
      throw CommandException.failed("cannot read " + file + ": " + FileError.reason(e));
    }
  }

  /**
   * Activates and installs a stored copy. The copy's own mode does not restrict who may read the
   * installed file.
   */
  ReloadAnswer restore(Path copy) {
    try (var candidateFile = CandidateFile.of(copy, context.runtime())) {
      return install(copy, candidateFile, Readers.EVERYBODY);
    }
  }

  private void checkUndoneChanges(Path file, CandidateFile candidateFile, boolean mayUndo) {
    UndoneChangeCheck.checkLocally(
        file,
        candidateFile.text(),
        this::configFile,
        context.runtime(),
        mayUndo,
        context.terminal().err()::println);
  }

  private ReloadAnswer install(Path file, CandidateFile candidateFile, Readers readers) {
    ReloadAnswer trialResponse = startTrial(candidateFile, INSTALL_TIMEOUT);
    if (!trialResponse.isApplied()) {
      return trialResponse;
    }
    String configFile = configFile();
    try {
      var fileInstaller = ConfigFileReplacer.of(configFile);
      fileInstaller.restrictReaders(readers, context.runtime());
      fileInstaller.install(candidateFile.text());
    } catch (IOException e) {
      ReloadAnswer _ = send(new Request.Rollback());
      throw CommandException.failed(
          "cannot install "
              + file
              + " as "
              + configFile
              + ": "
              + FileError.reason(e)
              + "; the previous configuration stays active");
    }
    // The daemon's own file has the new content, so a forced reload makes the change permanent
    // and ends the trial.
    ReloadAnswer reloadResponse = send(new Request.Reload(true));
    return reloadResponse.isApplied()
        ? reloadResponse.with(trialResponse.changes())
        : reloadResponse;
  }

  /** Returns the path of the daemon's configuration file. */
  String configFile() {
    String file = DaemonClient.status(context.runtime()).configFile();
    if (file == null) {
      throw CommandException.failed("the daemon was started without a configuration file");
    }
    return file;
  }

  private ReloadAnswer send(Request request) {
    return DaemonClient.request(context.runtime(), request, ReloadAnswer.class);
  }
}
