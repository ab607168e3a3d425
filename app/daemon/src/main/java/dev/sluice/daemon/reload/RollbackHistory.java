package dev.sluice.daemon.reload;

import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.TwoVersionTextStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Saves copies of the running configuration file and of its predecessor in the state directory, for
 * {@code sluice rollback}. Configuration files are usually edited in place, so the old text would
 * otherwise be lost.
 *
 * <p>{@link Reloader} reports each applied file on the main thread. The copies are written on a
 * background executor, so that a slow disk does not delay a reload.
 */
final class RollbackHistory {
  private static final System.Logger LOG = System.getLogger(RollbackHistory.class.getName());

  private final TwoVersionTextStore texts;
  private final Executor disk;
  private CompletableFuture<Void> retry = CompletableFuture.completedFuture(null);

  /**
   * The newest text if writing it failed, and otherwise null. Only the disk executor sets this
   * field.
   */
  private volatile byte @Nullable [] unwritten;

  RollbackHistory(RuntimeDir directories, Executor disk) {
    this.texts = texts(directories);
    this.disk = disk;
  }

  static TwoVersionTextStore texts(RuntimeDir directories) {
    return new TwoVersionTextStore(directories.runningFile(), directories.previousFile());
  }

  /** Saves the daemon's configuration file, which has just been applied by a start or a reload. */
  void onApplied(Path file) {
    byte[] text;
    try {
      // Read the file now, not on the disk executor, because it may be edited again at any time.
      text = Files.readAllBytes(file);
    } catch (IOException e) {
      return;
    }
    disk.execute(() -> write(text, false));
  }

  /** Retries a failed write, since a full disk may have space again. Called once a second. */
  void tick() {
    if (unwritten != null && retry.isDone()) {
      retry =
          CompletableFuture.runAsync(
              () -> {
                byte[] text = unwritten;
                if (text != null) {
                  write(text, true);
                }
              },
              disk);
    }
  }

  private void write(byte[] text, boolean isRetry) {
    String lossMessage = "a configuration that was kept for 'sluice rollback' is lost";
    try {
      if (isRetry) {
        texts.addAgain(text, lossMessage);
      } else {
        texts.add(text, lossMessage);
      }
      unwritten = null;
    } catch (IOException e) {
      unwritten = text;
      LOG.log(
          isRetry ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
          "''sluice rollback'' will not be able to restore this configuration after the next change: cannot write {0}: {1}; it is retried every second",
          texts.current(),
          FileError.reason(e));
    }
  }
}
