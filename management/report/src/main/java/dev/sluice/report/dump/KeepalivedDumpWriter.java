package dev.sluice.report.dump;

import dev.sluice.config.model.Configuration;
import dev.sluice.linux.FileError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Writes keepalived's dump files, such as {@code keepalived.data} and {@code keepalived.stats},
 * which monitoring tools read. The daemon calls {@link #write} when a signal or a D-Bus method
 * requests a dump. The class remembers when the statistics were last cleared, and must be used by
 * one thread.
 */
public final class KeepalivedDumpWriter {
  private static final System.Logger LOG = System.getLogger(KeepalivedDumpWriter.class.getName());

  private final DumpFiles files;
  private final VrrpStatsBaseline baseline = new VrrpStatsBaseline();

  /** The kinds of dumps. */
  public enum Kind {
    /**
     * {@code keepalived.data}, {@code keepalived_parent.data} and, where there are BFD sessions,
     * {@code keepalived_bfd.data}.
     */
    DATA,
    /** {@code keepalived.stats}. */
    STATS,
    /** Writes {@code keepalived.stats}, and then restarts its counters from zero. */
    STATS_CLEAR,
    /** {@code keepalived.json}. */
    JSON
  }

  /**
   * Creates a writer for the temporary directory of this environment.
   *
   * @param copyDirectory a directory that gets a copy of each dump, or null
   */
  public KeepalivedDumpWriter(Map<String, String> environment, @Nullable Path copyDirectory) {
    String temporary = environment.getOrDefault("TMPDIR", "");
    this.files = new DumpFiles(Path.of(temporary.isEmpty() ? "/tmp" : temporary), copyDirectory);
  }

  /** Writes a dump; a file that cannot be written is reported in the log. */
  public void write(Kind kind, KeepalivedDumpSnapshot input) {
    String text =
        switch (kind) {
          case DATA -> data(input);
          case STATS, STATS_CLEAR -> StatsDumpFormatter.of(input.vrrp(), baseline);
          case JSON -> JsonDumpFormatter.of(input, baseline);
        };
    if (kind == Kind.STATS_CLEAR) {
      baseline.clear(input.vrrp());
    }
    String name =
        switch (kind) {
          case DATA -> "keepalived.data";
          case STATS, STATS_CLEAR -> "keepalived.stats";
          case JSON -> "keepalived.json";
        };
    put(name, text, input.configuration());
    if (kind == Kind.DATA) {
      put("keepalived_parent.data", parent(input), input.configuration());
      if (!input.bfd().sessions().isEmpty()) {
        put("keepalived_bfd.data", bfd(input), input.configuration());
      }
    }
  }

  private void put(String name, String text, Configuration configuration) {
    for (Path file :
        files.of(name, configuration.process(), configuration.global().files().dumps())) {
      try {
        DumpFiles.write(file, text);
        LOG.log(System.Logger.Level.INFO, "dump written to {0}", file);
      } catch (IOException e) {
        LOG.log(
            System.Logger.Level.WARNING,
            "the dump was not written to {0}: {1}; make room or its directory writable, or set"
                + " TMPDIR",
            file,
            FileError.reason(e));
      }
    }
  }

  /** Formats the data dump that keepalived's parent process would write. */
  static String parent(KeepalivedDumpSnapshot input) {
    var out = new DumpTextBuilder();
    GlobalDefsDumpSection.write(input, true, out);
    return out.text();
  }

  /** Formats the data dump that keepalived's BFD process would write. */
  static String bfd(KeepalivedDumpSnapshot input) {
    var out = new DumpTextBuilder();
    GlobalDefsDumpSection.write(input, false, out);
    BfdSessionDumpSection.write(input, out);
    return out.text();
  }

  static String data(KeepalivedDumpSnapshot input) {
    var out = new DumpTextBuilder();
    GlobalDefsDumpSection.write(input, false, out);
    HostDumpSections.statics(input, out);
    VrrpInstanceDumpSection.write(input, out);
    TrackerDumpSections.write(input, out);
    HostDumpSections.interfaces(input, out);
    return out.text();
  }
}
