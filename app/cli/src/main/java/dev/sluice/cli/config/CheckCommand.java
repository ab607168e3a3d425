package dev.sluice.cli.config;

import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.Terminal;
import dev.sluice.cli.doctor.FullNatCheck;
import dev.sluice.cli.doctor.RoutedServers;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigFile;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.Diagnostic;
import dev.sluice.config.DiagnosticPrinter;
import dev.sluice.config.LoadResult;
import dev.sluice.config.SourcePosition;
import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.daemon.process.RunOptions.PlaneKind;
import dev.sluice.diagnose.machine.LiveKernel;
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

/** Testing a configuration: {@code sluice check} and keepalived's {@code -t}. */
public final class CheckCommand {
  private CheckCommand() {}

  /** {@code -t}: the complaints, and silence when there is none; answers keepalived's status. */
  public static int text(Path file, @Nullable String configId, PrintStream out) {
    LoadResult result = load(file, configId);
    out.print(diagnostics(result, false));
    return result.verdict().exitStatus();
  }

  /** {@code -tLOG}: the complaints go to a file. */
  public static int textInto(Path file, @Nullable String configId, Path log) {
    LoadResult result = load(file, configId);
    try {
      AtomicFile.writeTo(log, diagnostics(result, false), "rw-r--r--");
    } catch (IOException e) {
      throw CommandException.failed(
          "cannot write " + log + " (" + FileError.reason(e) + "): name another file");
    }
    return result.verdict().exitStatus();
  }

  /** Reads a file for the plane that it names itself. */
  public static LoadResult load(Path file, @Nullable String configId) {
    return load(file, configId, null);
  }

  /**
   * Reads a file.
   *
   * @param plane what {@code --plane} says; null: nothing
   */
  public static LoadResult load(Path file, @Nullable String configId, @Nullable PlaneKind plane) {
    return forPlane(atHome(file, configId), plane);
  }

  static LoadResult forPlane(LoadResult loaded, @Nullable PlaneKind plane) {
    return isIpvs(loaded, plane) ? loaded.forIpvs() : loaded;
  }

  static boolean isIpvs(LoadResult loaded, @Nullable PlaneKind plane) {
    return plane == null
        ? loaded.configuration().global().lvs().lvsPlane() == PlaneWish.IPVS
        : plane == PlaneKind.IPVS;
  }

  /** Adds warnings about this machine, and leaves keepalived's exit status as it is. */
  private static LoadResult withMachine(LoadResult loaded) {
    List<Diagnostic> all = new ArrayList<>(loaded.diagnostics());
    all.addAll(RoutedServers.warnings(loaded));
    try (var kernel = new LiveKernel()) {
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

  /** With {@code net_namespace}, its interfaces are looked for in there, where that is allowed. */
  private static LoadResult atHome(Path file, @Nullable String configId) {
    LoadResult here = ConfigLoader.load(file, ConfigEnvironment.ofThisMachine(configId));
    Path home = home(here);
    return home == null
        ? withMachine(here)
        : inNamespace(
                home,
                () ->
                    withMachine(ConfigLoader.load(file, ConfigEnvironment.ofThisMachine(configId))))
            .orElse(here);
  }

  /** The expansion of a file that was loaded for this machine. */
  static String expand(Path file, @Nullable String configId, LoadResult loaded) {
    Supplier<String> text =
        () -> new ConfigFile(file).expand(ConfigEnvironment.ofThisMachine(configId));
    Path home = home(loaded);
    return home == null ? text.get() : inNamespace(home, text).orElseGet(text);
  }

  private static @Nullable Path home(LoadResult loaded) {
    String name = loaded.configuration().process().networkNamespace();
    return name != null && Files.exists(NetworkNamespace.named(name))
        ? NetworkNamespace.named(name)
        : null;
  }

  /** Empty: the namespace cannot be entered. */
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

  /** Every complaint, as a compiler prints it. */
  public static String diagnostics(LoadResult result, boolean color) {
    var printer = new DiagnosticPrinter(color);
    var text = new StringBuilder();
    result.diagnostics().forEach(d -> text.append(printer.format(d)));
    return text.toString();
  }

  /** One line that sums up. */
  static String summary(Path file, LoadResult result, int status) {
    List<Diagnostic> all = result.diagnostics();
    if (all.isEmpty()) {
      return file + ": ok";
    }
    var text = new StringBuilder(file + ": ");
    String separator = "";
    for (var severity : Diagnostic.Severity.values()) {
      long n = all.stream().filter(d -> d.severity() == severity).count();
      if (n > 0) {
        text.append(separator).append(n).append(' ').append(word(severity));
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

  private static String word(Diagnostic.Severity severity) {
    return severity.name().toLowerCase(Locale.ROOT);
  }

  /** The result as one JSON object. */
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
    json.value(word(d.severity()));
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

  /** Another place that belongs to it: a definition, an include. */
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

  /** Whether somebody reads and types at a terminal. */
  @SuppressWarnings("SystemConsoleNull") // JDK 25 answers null again where there is no terminal
  public static boolean isTerminal() {
    var console = System.console();
    return console != null && console.isTerminal();
  }

  /** A terminal that shows colours. */
  static boolean colorful(Terminal terminal) {
    return isTerminal()
        && !terminal.environment().containsKey("NO_COLOR")
        && !"dumb".equals(terminal.environment().get("TERM"));
  }
}
