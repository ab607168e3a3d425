package dev.sluice.daemon.plane;

import dev.sluice.api.RuntimeDir;
import dev.sluice.daemon.plane.PlaneDecision.Kind;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.LostState;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;

/**
 * The kind of plane that forwarded last for a runtime directory. It outlives a stop and a boot: the
 * next daemon notices a change by it, and ipvsadm knows whose table is meant while none runs.
 */
public final class LastPlane {
  private static final System.Logger LOG = System.getLogger(LastPlane.class.getName());

  private LastPlane() {}

  /** Where it is written down. */
  public static Path file(RuntimeDir runtime) {
    return runtime.state().resolve("plane");
  }

  /** Empty: none has forwarded, or the file cannot be read. */
  public static Optional<Kind> of(RuntimeDir runtime) {
    try {
      FileError.demandRegular(file(runtime));
      String word = Files.readString(file(runtime)).strip();
      return Arrays.stream(Kind.values()).filter(k -> k.word().equals(word)).findFirst();
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /** Writes it down; a disk that refuses costs a line in the log. */
  static void keep(RuntimeDir runtime, Kind kind) {
    try {
      if (Files.exists(file(runtime)) && of(runtime).isEmpty()) {
        LostState.setAside(
            file(runtime),
            "sluice cannot tell which forwarding plane was used last",
            "it names no plane");
      }
      AtomicFile.createFolderOf(file(runtime));
      byte[] text = (kind.word() + "\n").getBytes(StandardCharsets.UTF_8);
      AtomicFile.writeSynced(file(runtime), text, "rw-r--r--");
    } catch (IOException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "the next daemon will not know which forwarding plane was used: cannot write {0}: {1}",
          file(runtime),
          FileError.reason(e));
    }
  }
}
