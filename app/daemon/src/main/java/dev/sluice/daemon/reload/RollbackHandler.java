package dev.sluice.daemon.reload;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.DaemonConnection;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.request.DaemonApi;
import dev.sluice.api.request.Request;
import dev.sluice.daemon.history.LocalDirectorFiles;
import dev.sluice.daemon.history.LocalRollback;
import dev.sluice.linux.Diagnosis;
import java.nio.file.Path;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link LocalRollback} inside the daemon, for API clients that have no shell on this host.
 * Runs on the client's thread, and performs the steps as ordinary requests.
 *
 * @param daemon receives those requests
 * @param file the daemon's configuration file, or null if the daemon was started without one
 */
public record RollbackHandler(
    DaemonApi daemon, RuntimeDir runtime, @Nullable Path file, LongSupplier generation)
    implements DaemonConnection {
  /** Returns the response to a rollback, or to its dry run. */
  public Answer run(Request.Restore request, boolean dryRun) {
    if (file == null) {
      return Answer.of(new ReloadResult.NoTrial(generation.getAsLong()).toResponse());
    }
    String basis = dryRun ? null : request.basis();
    try {
      ReloadAnswer answer =
          new LocalRollback(
                  new LocalDirectorFiles(runtime, this),
                  Objects.requireNonNullElse(request.by(), ""),
                  false)
              .run(null, preview -> !dryRun && (basis == null || basis.equals(preview.basis())));
      return Answer.of(
          !dryRun && answer.result() == ReloadOutcome.POSSIBLE
              ? Failure.outdatedPreview()
              : answer);
    } catch (CommandException e) {
      Diagnosis reason = Diagnosis.of(String.valueOf(e.getMessage()));
      return Answer.of(
          new ReloadResult.Refused(file.toString(), generation.getAsLong(), reason).toResponse());
    }
  }

  @Override
  public <T> T request(Request request, Class<T> responseType) {
    Object response = daemon.handle(request, null).value();
    if (response instanceof Failure failure) {
      throw CommandException.failed(failure.error());
    }
    return responseType.cast(Objects.requireNonNull(response));
  }
}
