package dev.sluice.daemon.reload;

import dev.sluice.api.RuntimeDir;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.TextHistory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the text of the configuration file that came into force last, and of the one before, for
 * {@code sluice rollback}: most files are edited in place, and nobody else has the old text then.
 * Another thread writes, so that a slow disk delays no reload.
 */
final class PastFiles {
  private static final System.Logger LOG = System.getLogger(PastFiles.class.getName());

  private final TextHistory texts;
  private final Executor disk;
  private final AtomicBoolean retrying = new AtomicBoolean();

  /** The newest text while the disk refuses it; only the disk's thread sets it. */
  private volatile byte @Nullable [] unwritten;

  PastFiles(RuntimeDir directories, Executor disk) {
    this.texts = texts(directories);
    this.disk = disk;
  }

  static TextHistory texts(RuntimeDir directories) {
    return new TextHistory(directories.runningFile(), directories.previousFile());
  }

  /** The daemon's own file has come into force, at a start or by a reload. */
  void inForce(Path file) {
    byte[] text;
    try {
      // Here, and not on the other thread: the file may be edited again at any time.
      text = Files.readAllBytes(file);
    } catch (IOException e) {
      return;
    }
    disk.execute(() -> keep(text, false));
  }

  /** Housekeeping: a full disk may have room by now. */
  void tick() {
    if (unwritten != null && retrying.compareAndSet(false, true)) {
      disk.execute(() -> {
        byte[] text = unwritten;
        if (text != null) {
          keep(text, true);
        }
        retrying.set(false);
      });
    }
  }

  private void keep(byte[] text, boolean again) {
    String loss = "a configuration that was kept for 'sluice rollback' is lost";
    try {
      if (again) {
        texts.addAgain(text, loss);
      } else {
        texts.add(text, loss);
      }
      unwritten = null;
    } catch (IOException e) {
      unwritten = text;
      LOG.log(
          again ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
          "''sluice rollback'' will not be able to restore this configuration after the next change: cannot write {0}: {1}; it is retried every second",
          texts.current(),
          FileError.reason(e));
    }
  }
}
