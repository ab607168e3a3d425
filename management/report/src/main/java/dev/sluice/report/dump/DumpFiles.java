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
 * The files of the dumps. Exporters know one place: keepalived's, the temporary directory. A daemon
 * with a runtime directory of its own leaves a copy there, because others on the machine write to
 * the same temporary directory.
 */
final class DumpFiles {
  private final Path temporary;
  private final @Nullable Path own;

  /**
   * @param temporary {@code TMPDIR}, else {@code /tmp}
   * @param own null: the machine's only daemon
   */
  DumpFiles(Path temporary, @Nullable Path own) {
    this.temporary = temporary;
    this.own = own;
  }

  /** The files for a name such as {@code keepalived.data}. */
  List<Path> of(String name, ProcessSettings process, GlobalDefs.Dumps dumps) {
    String state = dumps.state();
    if (name.equals("keepalived.data") && state != null) {
      return List.of(Path.of(state));
    }
    String file = dumps.useInstance() ? withInstance(name, process) : name;
    List<Path> result = new ArrayList<>(List.of(temporary.resolve(file)));
    if (own != null && !own.equals(temporary)) {
      result.add(own.resolve(file));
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

  /** Mode 0600, or what {@code umask} leaves, as keepalived's. */
  static void write(Path file, String text) throws IOException {
    AtomicFile.write(file, text, Umask.permissions("rw-rw-rw-", "rw-------"));
  }
}
