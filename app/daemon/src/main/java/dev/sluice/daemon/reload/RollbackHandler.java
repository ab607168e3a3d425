package dev.sluice.daemon.reload;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Performs {@code sluice rollback} inside the daemon, for API clients that have no shell on this
 * host. If a configuration is on <em>trial</em>, which means that it runs provisionally until it is
 * confirmed, the rollback only ends the trial. Otherwise it restores the previous configuration in
 * three steps: it applies the saved copy on trial, overwrites the daemon's file with it, and
 * reloads that file, which confirms the trial.
 *
 * <p>Runs on the client's thread, and performs the steps as ordinary requests to the daemon.
 *
 * @param daemon receives those requests
 * @param file the daemon's configuration file, or null if the daemon was started without one
 */
public record RollbackHandler(DaemonApi daemon, RuntimeDir runtime, @Nullable Path file) {
  /**
   * The length of the trial, during which the file must be written. If the daemon dies meanwhile,
   * it restarts with whichever file is on disk.
   */
  private static final int TRIAL_SECONDS = 60;

  /** Ends a trial if there is one, and otherwise restores the previous configuration file. */
  public ReloadAnswer run() {
    ReloadAnswer rollbackResponse = send(new Request.Rollback());
    if (rollbackResponse.result() != ReloadOutcome.NO_TRIAL || file == null) {
      return rollbackResponse;
    }
    var installer = ConfigFileReplacer.of(file.toString());
    var store = new AcceptedConfigStore(runtime);
    Path savedCopy = store.rollbackSource(file);
    String damage = store.checkIntegrity(savedCopy);
    if (damage != null) {
      return refused(rollbackResponse, damage);
    }
    var candidate =
        new Candidate(
            "candidate-" + Long.toUnsignedString(ThreadLocalRandom.current().nextLong(), 36),
            savedCopy.toString());
    byte[] text;
    try {
      text = Files.readAllBytes(savedCopy);
    } catch (IOException e) {
      return refused(
          rollbackResponse,
          "no configuration is on trial, and no previous one can be read from "
              + savedCopy
              + ": nothing to roll back to");
    }
    try {
      AtomicFile.write(candidate.file(runtime), text, "rw-------");
    } catch (IOException e) {
      return refused(
          rollbackResponse,
          "the daemon cannot write to "
              + candidate.file(runtime).getParent()
              + ": "
              + FileError.reason(e));
    }
    try {
      ReloadAnswer trialResponse = send(new Request.Apply(candidate, TRIAL_SECONDS, false));
      return trialResponse.isApplied()
          ? installAndConfirm(text, trialResponse, installer)
          : trialResponse;
    } finally {
      remove(candidate.file(runtime));
    }
  }

  /**
   * Replaces the daemon's file with the text that is on trial, and confirms the trial. Rolls the
   * trial back if the file cannot be written.
   */
  private ReloadAnswer installAndConfirm(
      byte[] text, ReloadAnswer trialResponse, ConfigFileReplacer installer) {
    try {
      installer.install(text);
    } catch (IOException e) {
      return refused(
          send(new Request.Rollback()),
          "the daemon cannot write to "
              + installer.file()
              + ": "
              + FileError.reason(e)
              + "; the previous configuration stays active; remedy: 'sluice rollback' as root");
    }
    // The daemon's file now matches the running configuration, so this reload only ends the trial.
    ReloadAnswer reloadResponse = send(new Request.Reload(true));
    return reloadResponse.isApplied()
        ? reloadResponse.with(trialResponse.changes())
        : reloadResponse;
  }

  private static void remove(Path copy) {
    try {
      boolean _ = Files.deleteIfExists(copy);
    } catch (IOException e) {
      // Harmless: the runtime directory is emptied at the next boot.
    }
  }

  private ReloadAnswer refused(ReloadAnswer lastResponse, String reason) {
    return new ReloadAnswer(
        ReloadOutcome.REFUSED,
        String.valueOf(file),
        lastResponse.generation(),
        0,
        0,
        List.of(),
        reason,
        List.of());
  }

  private ReloadAnswer send(Request request) {
    if (daemon.handle(request, null).value() instanceof ReloadAnswer response) {
      return response;
    }
    throw new IllegalStateException("no answer to " + request.verb());
  }
}
