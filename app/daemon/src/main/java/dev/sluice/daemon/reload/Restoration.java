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
 * Does what {@code sluice rollback} does, for those who have no shell here.
 *
 * @param daemon puts configurations into force
 * @param file the daemon's configuration file; null: it was started without one
 */
public record Restoration(DaemonApi daemon, RuntimeDir runtime, @Nullable Path file) {
  /** The time for writing the file; if the daemon dies, it starts with the one that is there. */
  private static final int WRITING_SECONDS = 60;

  /** Ends a trial; without one, the file that ran before the present one comes back. */
  public ReloadAnswer run() {
    ReloadAnswer ended = ask(new Request.Rollback());
    if (ended.result() != ReloadOutcome.NO_TRIAL || file == null) {
      return ended;
    }
    var place = ConfigurationPlace.of(file.toString());
    Path before = place.before(runtime);
    String damage = ConfigurationPlace.damage(runtime, before);
    if (damage != null) {
      return refused(ended, damage);
    }
    var candidate =
        new Candidate(
            "candidate-" + Long.toUnsignedString(ThreadLocalRandom.current().nextLong(), 36),
            before.toString());
    byte[] text;
    try {
      text = Files.readAllBytes(before);
    } catch (IOException e) {
      return refused(
          ended,
          "no configuration is on trial, and no previous one can be read from "
              + before
              + ": nothing to roll back to");
    }
    try {
      AtomicFile.write(candidate.file(runtime), text, "rw-------");
    } catch (IOException e) {
      return refused(
          ended,
          "the daemon cannot write to "
              + candidate.file(runtime).getParent()
              + ": "
              + FileError.reason(e));
    }
    try {
      ReloadAnswer tried = ask(new Request.Apply(candidate, WRITING_SECONDS, false));
      return tried.inForce() ? keep(text, tried, place) : tried;
    } finally {
      remove(candidate.file(runtime));
    }
  }

  /** Puts what runs on trial in the place of the daemon's file. */
  private ReloadAnswer keep(byte[] text, ReloadAnswer tried, ConfigurationPlace place) {
    try {
      place.put(text);
    } catch (IOException e) {
      return refused(
          ask(new Request.Rollback()),
          "the daemon cannot write to "
              + place.file()
              + ": "
              + FileError.reason(e)
              + "; the previous configuration stays active; remedy: 'sluice rollback' as root");
    }
    // What runs is now the daemon's own file, which ends the trial.
    ReloadAnswer kept = ask(new Request.Reload(true));
    return kept.inForce() ? kept.with(tried.changes()) : kept;
  }

  private static void remove(Path copy) {
    try {
      boolean _ = Files.deleteIfExists(copy);
    } catch (IOException e) {
      // The directory is emptied with the next boot.
    }
  }

  private ReloadAnswer refused(ReloadAnswer now, String reason) {
    return new ReloadAnswer(
        ReloadOutcome.REFUSED,
        String.valueOf(file),
        now.generation(),
        0,
        0,
        List.of(),
        reason,
        List.of());
  }

  private ReloadAnswer ask(Request order) {
    if (daemon.answer(order, null).value() instanceof ReloadAnswer answer) {
      return answer;
    }
    throw new IllegalStateException("no answer to " + order.verb());
  }
}
