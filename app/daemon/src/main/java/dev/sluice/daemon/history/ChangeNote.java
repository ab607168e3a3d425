package dev.sluice.daemon.history;

import dev.sluice.api.ApiJson;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.rollout.StoredRevision.Note;
import dev.sluice.linux.FileError;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Tells the daemon what only a command knows about a reload: its author, and the copied files. The
 * note is a file in the runtime directory, because a request has no room for those files, and
 * because a daemon of 0.4.0 refuses unknown fields. No reload fails for the lack of its note.
 */
public final class ChangeNote {
  private ChangeNote() {}

  /** Returns the note of a local change that copies nothing. */
  public static Note by(String author) {
    return new Note(author, null, List.of());
  }

  /** Leaves a note for as long as a reload takes. */
  public static <T> T during(RuntimeDir runtime, Note note, Supplier<T> reload) {
    try (var _ = DaemonUser.owning(runtime.directory())) {
      AtomicFile.write(file(runtime), ApiJson.toJson(note), "rw-------");
    } catch (IOException _) {
      return reload.get();
    }
    try {
      return reload.get();
    } finally {
      boolean _ = file(runtime).toFile().delete();
    }
  }

  /** Reads and removes the note of the current reload. */
  public static Optional<Note> take(RuntimeDir runtime) {
    try {
      FileError.requireRegularFile(file(runtime));
      Note note = ApiJson.from(Note.class, Files.readString(file(runtime)));
      Files.delete(file(runtime));
      return Optional.of(note);
    } catch (IOException | RuntimeException _) {
      return Optional.empty();
    }
  }

  private static Path file(RuntimeDir runtime) {
    return runtime.directory().resolve("change.json");
  }
}
