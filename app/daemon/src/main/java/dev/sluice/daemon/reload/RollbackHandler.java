package dev.sluice.daemon.reload;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.Readers;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Performs {@code sluice rollback} inside the daemon, for API clients that have no shell on this
 * host. If a configuration is on <em>trial</em>, which means that it runs provisionally until it is
 * confirmed, the rollback only ends the trial. Otherwise it installs the saved copy of the previous
 * configuration.
 *
 * <p>Runs on the client's thread, and performs the steps as ordinary requests to the daemon.
 *
 * @param daemon receives those requests
 * @param file the daemon's configuration file, or null if the daemon was started without one
 */
public record RollbackHandler(DaemonApi daemon, RuntimeDir runtime, @Nullable Path file) {
  private static final System.Logger LOG = System.getLogger(RollbackHandler.class.getName());

  /** Ends a trial if there is one, and otherwise restores the previous configuration file. */
  public ReloadAnswer run() {
    ReloadAnswer rollbackResponse = send(new Request.Rollback());
    if (rollbackResponse.result() != ReloadOutcome.NO_TRIAL || file == null) {
      return rollbackResponse;
    }
    var store = new AcceptedConfigStore(runtime);
    Path savedCopy = store.rollbackSource(file);
    String damage = store.checkIntegrity(savedCopy);
    if (damage != null) {
      return refused(rollbackResponse, damage);
    }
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
    Path written = runtime.directory();
    try (var installation = new MainFileInstallation(runtime, savedCopy.toString(), text)) {
      written = file;
      store.rollbackWarning(file).ifPresent(w -> LOG.log(System.Logger.Level.WARNING, w));
      return installation.install(file, Readers.EVERYBODY, false, this::send);
    } catch (IOException e) {
      return refused(
          send(new Request.Rollback()),
          "the daemon cannot write to %s: %s; the previous configuration stays active; remedy: 'sluice rollback' as root"
              .formatted(written, FileError.reason(e)));
    }
  }

  private ReloadAnswer refused(ReloadAnswer lastResponse, String reason) {
    return new ReloadResult.Refused(
            String.valueOf(file), lastResponse.generation(), Diagnosis.of(reason))
        .toResponse();
  }

  private ReloadAnswer send(Request request) {
    if (daemon.handle(request, null).value() instanceof ReloadAnswer response) {
      return response;
    }
    throw new IllegalStateException("no answer to " + request.verb());
  }
}
