package dev.sluice.daemon.reload;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.Readers;
import dev.sluice.daemon.process.RuntimeDirCheck;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/**
 * A new text for the daemon's main file, which is staged in the runtime directory until {@link
 * #close}. The daemon may be unable to see the original, for example in {@code /root}. The copy
 * also authorizes the request, because only root and the daemon's user may write there.
 */
public final class MainFileInstallation implements AutoCloseable {
  /** If the installation dies, the previous configuration returns after this time. */
  private static final int TRIAL_SECONDS = 60;

  private final RuntimeDir runtime;
  private final Candidate candidate;
  private final byte[] text;

  /**
   * Stages a text.
   *
   * @param name the name of its file, for messages
   */
  public MainFileInstallation(RuntimeDir runtime, String name, byte[] text) throws IOException {
    this.runtime = runtime;
    this.text = text.clone();
    candidate =
        new Candidate(
            "candidate-" + Long.toUnsignedString(ThreadLocalRandom.current().nextLong(), 36), name);
    try (var _ = RuntimeDirCheck.actAsDaemon(runtime)) {
      AtomicFile.write(candidate.file(runtime), text, "rw-------");
      Path _ = Files.setOwner(candidate.file(runtime), Files.getOwner(runtime.directory()));
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  /** Returns the name by which a request refers to the text. */
  public Candidate candidate() {
    return candidate;
  }

  /** Returns the staged text. */
  public byte[] text() {
    return text.clone();
  }

  /**
   * Runs the text on trial, writes it over the daemon's file, and ends the trial with a reload. So
   * a text that the daemon refuses is never installed.
   *
   * @param readers the users who may read the original
   * @throws IOException if the file cannot be written; the trial is then rolled back
   */
  public ReloadAnswer install(
      Path file, Readers readers, boolean force, Function<Request, ReloadAnswer> daemon)
      throws IOException {
    ReloadAnswer trial = daemon.apply(new Request.Apply(candidate, TRIAL_SECONDS, force));
    if (!trial.isApplied()) {
      return trial;
    }
    try (var _ = RuntimeDirCheck.actAsDaemon(runtime)) {
      var replacer = ConfigFileReplacer.of(file.toString());
      replacer.restrictReaders(readers, runtime);
      replacer.install(text);
    } catch (IOException e) {
      ReloadAnswer _ = daemon.apply(new Request.Rollback());
      throw e;
    }
    ReloadAnswer reload = daemon.apply(new Request.Reload(true));
    return reload.isApplied() ? reload.with(trial.changes()) : reload;
  }

  @Override
  public void close() {
    try {
      boolean _ = Files.deleteIfExists(candidate.file(runtime));
    } catch (IOException _) {
      // A leftover copy is harmless, because the runtime directory is emptied at the next boot.
    }
  }
}
