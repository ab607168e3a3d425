package dev.sluice.daemon.reload;

import dev.sluice.config.Diagnostic;
import dev.sluice.config.DiagnosticPrinter;
import dev.sluice.config.LoadResult;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Logs the diagnostics of reading a configuration. It shows only the first ones of each kind,
 * because ten thousand services may have the same fault, and a reload repeats no remark.
 */
public final class ConfigurationLog {
  private static final System.Logger LOG = System.getLogger(ConfigurationLog.class.getName());
  private static final int MOST_OF_A_KIND = 10;

  private ConfigurationLog() {}

  /** A line of the log. */
  record Line(System.Logger.Level level, String text) {}

  /**
   * Logs new diagnostics.
   *
   * @param before the running configuration; null: there is none
   */
  public static void write(LoadResult loaded, @Nullable LoadResult before, String file) {
    lines(loaded, before, file).forEach(line -> LOG.log(line.level, line.text));
  }

  static List<Line> lines(LoadResult loaded, @Nullable LoadResult before, String file) {
    List<Line> lines = new ArrayList<>();
    Set<String> known = new HashSet<>();
    if (before != null) {
      before.diagnostics().stream()
          .filter(ConfigurationLog::remark)
          .forEach(d -> known.add(text(d)));
    }
    var printer = new DiagnosticPrinter(false);
    Map<Kind, Integer> written = new LinkedHashMap<>();
    int again = 0;
    for (Diagnostic d : loaded.diagnostics()) {
      if (remark(d) && known.contains(text(d))) {
        again++;
      } else if (written.merge(new Kind(d.severity(), d.code()), 1, Integer::sum)
          <= MOST_OF_A_KIND) {
        lines.add(new Line(level(d.severity()), printer.format(d).stripTrailing()));
      }
    }
    String all = ": 'sluice check " + file + "' shows all";
    written.forEach((kind, n) -> {
      if (n > MOST_OF_A_KIND) {
        String more = (n - MOST_OF_A_KIND) + " more [" + kind.code + "]";
        lines.add(new Line(level(kind.severity), more + all));
      }
    });
    if (again > 0) {
      lines.add(new Line(System.Logger.Level.INFO, "same warnings as before: " + again + all));
    }
    return lines;
  }

  private record Kind(Diagnostic.Severity severity, String code) {}

  /** Whether it is a remark, which is not repeated; errors are. */
  private static boolean remark(Diagnostic d) {
    return List.of(Diagnostic.Severity.INFO, Diagnostic.Severity.WARNING).contains(d.severity());
  }

  private static String text(Diagnostic d) {
    return d.code() + " " + d.message();
  }

  private static System.Logger.Level level(Diagnostic.Severity severity) {
    return switch (severity) {
      case INFO -> System.Logger.Level.INFO;
      case WARNING -> System.Logger.Level.WARNING;
      case ERROR, FATAL -> System.Logger.Level.ERROR;
    };
  }
}
