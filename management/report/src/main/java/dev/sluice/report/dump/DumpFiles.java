package dev.sluice.report.dump;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.ProcessSettings;
import dev.sluice.linux.process.Umask;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the paths of the dump files, and writes them atomically for {@link KeepalivedDumpWriter}.
 * A dump goes to the temporary directory, as with keepalived, because exporters expect it there. A
 * daemon with a runtime directory of its own also leaves a copy in that directory, because other
 * daemons on the host write to the same temporary directory.
 */
final class DumpFiles {
  private final Path temporary;
  private final @Nullable Path copyDirectory;

  /**
   * Creates the paths for one daemon.
   *
   * @param temporary {@code TMPDIR}, or else {@code /tmp}
   * @param copyDirectory the directory that gets a copy, or null for the host's only daemon
   */
  DumpFiles(Path temporary, @Nullable Path copyDirectory) {
    this.temporary = temporary;
    this.copyDirectory = copyDirectory;
  }

  /** Returns the paths to which a dump with a name such as {@code keepalived.data} is written. */
  List<Path> of(String name, ProcessSettings process, GlobalDefs.Dumps dumps) {
    String state = dumps.state();
    if (name.equals("keepalived.data") && state != null) {
      return List.of(Path.of(state));
    }
    String file = dumps.useInstance() ? withInstance(name, process) : name;
    List<Path> result = new ArrayList<>(List.of(temporary.resolve(file)));
    if (copyDirectory != null && !copyDirectory.equals(temporary)) {
      result.add(copyDirectory.resolve(file));
    }
    return result;
  }

  private static String withInstance(String name, ProcessSettings process) {
    int dot = name.lastIndexOf('.');
    String between =
        (process.networkNamespace() == null ? "" : "_" + process.networkNamespace())
            + (process.instance() == null ? "" : "_" + process.instance());
    return name.substring(0, dot) + between + name.substring(dot);
  }

  /**
   * Writes a file atomically. As in keepalived, its mode is 0600 unless {@code umask} is
   * configured.
   */
  static void write(Path file, String text) throws IOException {
    AtomicFile.write(file, text, Umask.permissions("rw-rw-rw-", "rw-------"));
  }
}
