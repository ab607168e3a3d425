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
 * Logs the parser's diagnostics for a configuration file, at the start and at each reload. Only the
 * first few diagnostics with the same severity and code are logged, because ten thousand services
 * may have the same fault. A reload does not repeat the warnings and notes that the running
 * configuration already had.
 */
public final class ConfigDiagnosticLogger {
  private static final System.Logger LOG = System.getLogger(ConfigDiagnosticLogger.class.getName());
  private static final int MAX_LINES_PER_KIND = 10;

  private ConfigDiagnosticLogger() {}

  record Line(System.Logger.Level level, String text) {}

  /**
   * Logs the diagnostics of {@code loaded}.
   *
   * @param before the running configuration, or null at the start
   */
  public static void write(LoadResult loaded, @Nullable LoadResult before, String file) {
    lines(loaded, before, file).forEach(line -> LOG.log(line.level, line.text));
  }

  static List<Line> lines(LoadResult loaded, @Nullable LoadResult before, String file) {
    List<Line> lines = new ArrayList<>();
    Set<String> known = new HashSet<>();
    if (before != null) {
      before.diagnostics().stream()
          .filter(ConfigDiagnosticLogger::isBelowError)
          .forEach(d -> known.add(identity(d)));
    }
    var printer = new DiagnosticPrinter(false);
    Map<Kind, Integer> countsByKind = new LinkedHashMap<>();
    int repeated = 0;
    for (Diagnostic d : loaded.diagnostics()) {
      if (isBelowError(d) && known.contains(identity(d))) {
        repeated++;
      } else if (countsByKind.merge(new Kind(d.severity(), d.code()), 1, Integer::sum)
          <= MAX_LINES_PER_KIND) {
        lines.add(new Line(level(d.severity()), printer.format(d).stripTrailing()));
      }
    }
    String hint = ": 'sluice check " + file + "' shows all";
    countsByKind.forEach((kind, n) -> {
      if (n > MAX_LINES_PER_KIND) {
        String more = (n - MAX_LINES_PER_KIND) + " more [" + kind.code + "]";
        lines.add(new Line(level(kind.severity), more + hint));
      }
    });
    if (repeated > 0) {
      lines.add(new Line(System.Logger.Level.INFO, "same warnings as before: " + repeated + hint));
    }
    return lines;
  }

  private record Kind(Diagnostic.Severity severity, String code) {}

  /**
   * Returns whether a diagnostic is only a note or a warning. These are not logged again at a
   * reload, whereas errors are.
   */
  private static boolean isBelowError(Diagnostic d) {
    return List.of(Diagnostic.Severity.INFO, Diagnostic.Severity.WARNING).contains(d.severity());
  }

  private static String identity(Diagnostic d) {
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
