package dev.sluice.cli.config;

import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.Readers;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.cli.command.Verb;
import dev.sluice.daemon.reload.ConfigurationPlace;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/**
 * Gives the daemon another configuration file.
 *
 * @param force also when nothing of what runs would be left
 */
record ConfigurationCall(Verb.Context context, boolean force) {
  /** The time for writing the file; if this command dies, what ran before comes back. */
  private static final Duration WRITING = Duration.ofSeconds(60);

  /** Has a file run on trial. */
  ReloadAnswer run(Path file, Duration time) {
    try (var offered = OfferedFile.of(file, context.runtime())) {
      return run(offered, time);
    }
  }

  private ReloadAnswer run(OfferedFile offered, Duration time) {
    int seconds = Math.toIntExact(Math.min(time.toSeconds(), Integer.MAX_VALUE));
    return ask(new Request.Apply(offered.candidate(), seconds, force));
  }

  /** Has a file run, and puts it in the place of the daemon's. */
  ReloadAnswer keep(Path file) {
    try {
      return keep(file, Readers.of(file));
    } catch (IOException e) {
      throw CommandException.failed("cannot read " + file + ": " + FileError.reason(e));
    }
  }

  /** The same for a stored copy, whose own mode says nothing about its readers. */
  ReloadAnswer restore(Path copy) {
    return keep(copy, Readers.EVERYBODY);
  }

  private ReloadAnswer keep(Path file, Readers readers) {
    try (var offered = OfferedFile.of(file, context.runtime())) {
      ReloadAnswer tried = run(offered, WRITING);
      if (!tried.inForce()) {
        return tried;
      }
      String configFile = configFile();
      try {
        var place = ConfigurationPlace.of(configFile);
        place.restrict(readers, context.runtime());
        place.put(offered.text());
      } catch (IOException e) {
        ReloadAnswer _ = ask(new Request.Rollback());
        throw CommandException.failed(
            "cannot install "
                + file
                + " as "
                + configFile
                + ": "
                + FileError.reason(e)
                + "; the previous configuration stays active");
      }
      // What runs is now the daemon's own file, which ends the trial.
      ReloadAnswer kept = ask(new Request.Reload(true));
      return kept.inForce() ? kept.with(tried.changes()) : kept;
    }
  }

  /** The path of the daemon's configuration file. */
  String configFile() {
    String file = DaemonQuestion.status(context.runtime()).configFile();
    if (file == null) {
      throw CommandException.failed("the daemon was started without a configuration file");
    }
    return file;
  }

  private ReloadAnswer ask(Request request) {
    return DaemonQuestion.ask(context.runtime(), request, ReloadAnswer.class);
  }
}
