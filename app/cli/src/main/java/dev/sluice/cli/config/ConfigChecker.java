package dev.sluice.cli.config;

import dev.sluice.api.command.CommandException;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.doctor.FullNatCheck;
import dev.sluice.cli.doctor.ServerBehindRouterCheck;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.DiagnosticPrinter;
import dev.sluice.config.LoadResult;
import dev.sluice.config.SourcePosition;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.daemon.process.RunOptions.PlaneKind;
import dev.sluice.diagnose.host.LiveHostNetworkState;
import dev.sluice.linux.FileError;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.state.AtomicFile;
import io.avaje.json.JsonWriter;
import io.avaje.json.stream.JsonStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Validates a configuration file without a daemon, and formats the diagnostics as text or JSON.
 * {@link CheckConfigCommand} and keepalived's option {@code -t} share this code. The file is loaded
 * as the daemon on this host would load it, and warnings about the host's routes and addresses are
 * added.
 */
public final class ConfigChecker {
  private ConfigChecker() {}

  /**
   * Implements {@code -t}: prints the diagnostics, if there are any, and returns the exit status
   * that keepalived would.
   */
  public static int checkAndPrint(Path file, @Nullable String configId, PrintStream out) {
    LoadResult result = load(file, configId);
    out.print(formatDiagnostics(result, false));
    return result.verdict().exitStatus();
  }

  /**
   * Implements {@code -tLOG}: writes the diagnostics to a file, and returns the exit status that
   * keepalived would.
   */
  public static int checkAndWrite(Path file, @Nullable String configId, Path log) {
    LoadResult result = load(file, configId);
    try {
      AtomicFile.writeTo(log, formatDiagnostics(result, false), "rw-r--r--");
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot write " + log + " (" + FileError.reason(e) + "): name another file");
    }
    return result.verdict().exitStatus();
  }

  /** Loads a file for the data plane that the file itself selects. */
  public static LoadResult load(Path file, @Nullable String configId) {
    return load(file, configId, null);
  }

  /**
   * Loads a file.
   *
   * @param plane the value of {@code --plane}, or null to use the file's setting
   */
  public static LoadResult load(Path file, @Nullable String configId, @Nullable PlaneKind plane) {
    return forPlane(loadInConfiguredNamespace(file, configId), plane);
  }

  static LoadResult forPlane(LoadResult loaded, @Nullable PlaneKind plane) {
    return isIpvs(loaded, plane) ? loaded.forIpvs() : loaded;
  }

  static boolean isIpvs(LoadResult loaded, @Nullable PlaneKind plane) {
    return plane == null
        ? loaded.configuration().global().lvs().lvsPlane() == PlaneWish.IPVS
        : plane == PlaneKind.IPVS;
  }

  /**
   * Adds warnings about this host's routes and addresses. They do not change the exit status, which
   * must match keepalived's.
   */
  private static LoadResult withHostWarnings(LoadResult loaded) {
    List<Diagnostic> all = new ArrayList<>(loaded.diagnostics());
    all.addAll(ServerBehindRouterCheck.warnings(loaded));
    all.addAll(HmacKeyCheck.warnings(loaded));
    try (var kernel = new LiveHostNetworkState()) {
      all.addAll(FullNatCheck.warnings(kernel, loaded.configuration()));
    }
    return new LoadResult(
        loaded.configuration(),
        all,
        loaded.verdict(),
        loaded.positions(),
        loaded.onIpvs(),
        loaded.text());
  }

  /**
   * Loads the file. If it has {@code net_namespace}, loads it again inside that namespace, where
   * its interfaces are, provided that this process may enter the namespace.
   */
  private static LoadResult loadInConfiguredNamespace(Path file, @Nullable String configId) {
    LoadResult here = ConfigLoader.load(file, ConfigEnvironment.ofThisHost(configId));
    Path namespace = configuredNamespace(here);
    return namespace == null
        ? withHostWarnings(here)
        : inNamespace(
                namespace,
                () ->
                    withHostWarnings(
                        ConfigLoader.load(file, ConfigEnvironment.ofThisHost(configId))))
            .orElse(here);
  }

  /**
   * Returns the text of the file with its includes, variables and cluster block expanded for this
   * host.
   */
  static String expand(Path file, @Nullable String configId, LoadResult loaded) {
    Supplier<String> text =
        () -> new ConfigFile(file).expand(ConfigEnvironment.ofThisHost(configId));
    Path namespace = configuredNamespace(loaded);
    return namespace == null ? text.get() : inNamespace(namespace, text).orElseGet(text);
  }

  private static @Nullable Path configuredNamespace(LoadResult loaded) {
    String name = loaded.configuration().process().networkNamespace();
    return name != null && Files.exists(NetworkNamespace.named(name))
        ? NetworkNamespace.named(name)
        : null;
  }

  /** Runs {@code read} in a network namespace. Returns empty if the namespace cannot be entered. */
  private static <T> Optional<T> inNamespace(Path namespace, Supplier<T> read) {
    try {
      return Optional.of(NetworkNamespace.in(namespace, read::get));
    } catch (SyscallException e) {
      return Optional.empty();
    } catch (RuntimeException e) {
      throw e;
    } catch (Exception e) {
      throw new IllegalStateException("interrupted in " + namespace, e);
    }
  }

  /** Formats all diagnostics in the style of compiler messages. */
  public static String formatDiagnostics(LoadResult result, boolean color) {
    var printer = new DiagnosticPrinter(color);
    var text = new StringBuilder();
    result.diagnostics().forEach(d -> text.append(printer.format(d)));
    return text.toString();
  }

  /**
   * Returns one line that counts the diagnostics by severity, and says whether the daemon would
   * start.
   */
  static String formatSummary(Path file, LoadResult result, int status) {
    List<Diagnostic> all = result.diagnostics();
    if (all.isEmpty()) {
      return file + ": ok";
    }
    var text = new StringBuilder(file + ": ");
    String separator = "";
    for (var severity : Diagnostic.Severity.values()) {
      long n = all.stream().filter(d -> d.severity() == severity).count();
      if (n > 0) {
        text.append(separator).append(n).append(' ').append(wireName(severity));
        text.append(n == 1 || severity == Diagnostic.Severity.INFO ? "" : "s");
        separator = ", ";
      }
    }
    if (!result.verdict().startable()) {
      return text + "; the daemon would not start with this file (status " + status + ")";
    }
    return status == 0
        ? text + "; the daemon would start with this file (status 0)"
        : text
            + "; the check fails (status "
            + status
            + "), although the daemon would start with this file";
  }

  private static String wireName(Diagnostic.Severity severity) {
    return severity.name().toLowerCase(Locale.ROOT);
  }

  /** Formats the result as one JSON object. */
  static String json(Path file, LoadResult result, int status) {
    var text = new StringWriter();
    try (JsonWriter json =
        JsonStream.builder().serializeNulls(true).serializeEmpty(true).build().writer(text)) {
      json.beginObject();
      json.name("file");
      json.value(file.toString());
      json.name("exit_status");
      json.value(status);
      json.name("startable");
      json.value(result.verdict().startable());
      json.name("diagnostics");
      json.beginArray();
      result.diagnostics().forEach(d -> write(d, json));
      json.endArray();
      json.endObject();
    }
    return text.toString();
  }

  private static void write(Diagnostic d, JsonWriter json) {
    json.beginObject();
    json.name("severity");
    json.value(wireName(d.severity()));
    json.name("code");
    json.value(d.code());
    SourcePosition at = d.position();
    if (at != null) {
      json.name("file");
      json.value(at.file());
      json.name("line");
      json.value(at.line());
      json.name("column");
      json.value(at.column());
      json.name("length");
      json.value(at.length());
    }
    json.name("message");
    json.value(d.message());
    json.name("consequence");
    json.value(d.consequence());
    json.name("remedy");
    json.value(d.remedy());
    json.name("notes");
    json.beginArray();
    d.notes().forEach(note -> write(note, json));
    json.endArray();
    json.endObject();
  }

  /** Writes a related source location of a diagnostic, such as a definition or an include. */
  private static void write(Diagnostic.Note note, JsonWriter json) {
    json.beginObject();
    json.name("file");
    json.value(note.position().file());
    json.name("line");
    json.value(note.position().line());
    json.name("column");
    json.value(note.position().column());
    json.name("length");
    json.value(note.position().length());
    json.name("message");
    json.value(note.text());
    json.endObject();
  }

  /** Returns whether this process is attached to an interactive terminal. */
  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null if there is no terminal
  public static boolean isTerminal() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  /** Returns whether the output may use colors. */
  static boolean supportsColor(Terminal terminal) {
    return isTerminal()
        && !terminal.environment().containsKey("NO_COLOR")
        && !"dumb".equals(terminal.environment().get("TERM"));
  }
}
