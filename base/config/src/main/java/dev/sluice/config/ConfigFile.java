package dev.sluice.config;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.read.ConfigurationLoader;
import dev.sluice.config.read.service.ParsedServiceCache;
import dev.sluice.config.table.ParseContext;
import dev.sluice.config.text.ConditionalId;
import dev.sluice.config.text.ConfigPreprocessor;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.ExpandedConfigRecorder;
import dev.sluice.config.text.ReadBudget;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.TracedText;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A configuration file that the daemon parses at startup and again at each reload.
 *
 * <p>The object caches the parsed {@code virtual_server} blocks, so that a reload skips blocks
 * whose text is unchanged. The result equals that of a first parse, with one exception: an
 * interface that existed during an earlier parse still counts as existing, so that a temporarily
 * missing interface does not make the file invalid. Used by one thread at a time.
 */
public final class ConfigFile {
  private final Predicate<ConfigPreprocessor> open;
  private ParsedServiceCache services = ParsedServiceCache.none();
  private final Set<String> interfaces;
  private boolean expanding;
  private ExpandedConfigRecorder expanded = ExpandedConfigRecorder.discarding();
  private volatile Reading lastReading = List::of;

  /** The set of files that one parse has read. */
  public interface Reading {
    /**
     * Returns those of the file and its includes whose contents have changed since the parse. This
     * method reads the disk.
     */
    List<Path> editedFiles();
  }

  private ConfigFile(Predicate<ConfigPreprocessor> open, Set<String> interfaces) {
    this.open = open;
    this.interfaces = interfaces;
  }

  /** Creates a configuration for a file and its includes. Nothing is read yet. */
  public ConfigFile(Path file) {
    this(reader -> reader.open(file, file.toString(), file), new HashSet<>());
  }

  /**
   * Returns a candidate configuration that may replace this file. Nothing is read yet.
   *
   * @param content the file that contains the candidate text
   * @param name the file name to show in diagnostics
   * @param targetPath the path of the file to be replaced, against which relative includes are
   *     resolved
   */
  public ConfigFile successor(Path content, String name, Path targetPath) {
    return successor(reader -> reader.open(content, name, targetPath));
  }

  /**
   * Returns a candidate configuration that brings its own included files. They are looked up below
   * {@code includeRoot} instead of {@code /}.
   */
  public ConfigFile successor(Path content, String name, Path targetPath, Path includeRoot) {
    return successor(reader -> {
      reader.includeFrom(includeRoot);
      return reader.open(content, name, targetPath);
    });
  }

  /** A candidate mostly has the same services, which it need not parse again. */
  private ConfigFile successor(Predicate<ConfigPreprocessor> opener) {
    var next = new ConfigFile(opener, new HashSet<>(interfaces));
    next.services = services;
    return next;
  }

  /** Returns a configuration that is parsed from a string instead of a file. */
  static ConfigFile ofText(String name, String text) {
    return new ConfigFile(
        reader -> {
          reader.open(name, text, directoryOf(name));
          return true;
        },
        new HashSet<>());
  }

  /**
   * Returns a configuration for untrusted text, such as a block sent through the API. See {@link
   * ParsedServiceBlock}.
   */
  static ConfigFile ofUntrustedText(String name, String text) {
    return new ConfigFile(
        reader -> {
          reader.openUntrusted(name, text);
          return true;
        },
        new HashSet<>());
  }

  private static @Nullable Path directoryOf(String fileName) {
    try {
      return Path.of(fileName).toAbsolutePath().getParent();
    } catch (InvalidPathException e) {
      return null;
    }
  }

  /** Forgets the known interfaces, because the process has entered another network namespace. */
  public void onNamespaceChanged() {
    interfaces.clear();
  }

  /** Parses the file. An unreadable file yields a diagnostic and the exit status 6. */
  public LoadResult read(ConfigEnvironment environment) {
    LoadResult result = read(environment, services, null);
    return result == null ? readWithoutCache(environment) : result;
  }

  /**
   * Returns the files of the latest parse, even if its result was rejected. Any thread may call
   * this method.
   */
  public Reading lastReading() {
    return lastReading;
  }

  /**
   * Reads the file, and returns an equivalent one without a {@code cluster} block, includes,
   * variables and conditional lines. Secrets are not masked.
   */
  public String expand(ConfigEnvironment environment) {
    expanding = true;
    LoadResult _ = readWithoutCache(environment);
    expanding = false;
    return ConfigFormatter.format(expanded.text());
  }

  private LoadResult readWithoutCache(ConfigEnvironment environment) {
    LoadResult result = read(environment, ParsedServiceCache.none(), null);
    if (result == null) {
      throw new IllegalStateException("a first reading fits nothing");
    }
    return result;
  }

  /**
   * Parses the file. Returns null if the cached services cannot be reused, because their lines have
   * a different meaning in the edited file.
   *
   * @param director the director ID to apply to the conditional lines above the {@code cluster}
   *     block, if known
   */
  private @Nullable LoadResult read(
      ConfigEnvironment environment,
      ParsedServiceCache unchanged,
      @Nullable ConditionalId director) {
    Set<String> skipped = new HashSet<>();
    Set<String> blamed = new HashSet<>();
    while (true) {
      try {
        return readWithout(skipped, environment, unchanged, director);
      } catch (ReadBudget.ExhaustedException e) {
        String include = Objects.requireNonNull(e.include());
        if (blamed.add(include) && blamed.size() == 2) {
          // The first file may only have been the largest so far, and may fit without this one.
          skipped.clear();
        }
        skipped.add(include);
      }
    }
  }

  /**
   * Parses the file without some included files.
   *
   * @throws ReadBudget.ExhaustedException if another included file does not fit into the heap
   */
  private @Nullable LoadResult readWithout(
      Set<String> skipped,
      ConfigEnvironment environment,
      ParsedServiceCache unchanged,
      @Nullable ConditionalId director) {
    DiagnosticCollector diagnostics = new DiagnosticCollector();
    var budget = new ReadBudget(environment.heapLimit(), skipped, diagnostics);
    ConfigPreprocessor reader = new ConfigPreprocessor(environment, diagnostics, budget);
    if (director != null) {
      reader.id().adopt(director);
    }
    if (expanding) {
      reader.recordExpansion();
    }
    expanded = reader.expanded();
    if (!open.test(reader)) {
      lastReading = reader.filesRead()::edited;
      return new LoadResult(
          EmptyConfiguration.get(),
          diagnostics.list(),
          diagnostics.verdict(),
          BlockPositions.none());
    }
    ParseContext context = new ParseContext(environment, diagnostics, reader, budget, interfaces);
    Configuration configuration;
    List<Diagnostic> onIpvs = List.of();
    Map<Object, AccessListGaps> gaps = Map.of();
    try {
      ConfigurationLoader.Loaded loaded = ConfigurationLoader.load(context, unchanged);
      if (loaded == null) {
        return null;
      }
      if (director == null && reader.id().changedLate()) {
        return read(environment, unchanged, reader.id());
      }
      lastReading = reader.filesRead()::edited;
      configuration = loaded.configuration();
      services = loaded.services();
      onIpvs = loaded.onIpvs();
      gaps = loaded.gaps();
    } catch (ReadBudget.ExhaustedException e) {
      if (e.include() != null) {
        throw e;
      }
      lastReading = reader.filesRead()::edited;
      configuration = EmptyConfiguration.get();
      TracedText last = reader.last();
      diagnostics.add(
          Diagnostic.Severity.FATAL,
          DiagnosticCollector.Effect.NO_CONFIGURATION,
          LoadResult.TOO_LARGE,
          last == null ? null : TextSpan.all(last),
          budget.doesNotFit("the configuration up to this line"),
          "nothing of it is used",
          ReadBudget.REMEDY);
    } catch (RuntimeException e) {
      // A bug in the parser must not stop a running daemon, which keeps its active configuration.
      configuration = EmptyConfiguration.get();
      services = ParsedServiceCache.none();
      diagnostics.add(
          Diagnostic.Severity.FATAL,
          DiagnosticCollector.Effect.NO_CONFIGURATION,
          "internal",
          null,
          "sluice failed to read this configuration: " + e,
          "nothing of it is used",
          "this is a bug in sluice; please report it with the file");
    }
    return new LoadResult(
        configuration,
        diagnostics.list(),
        diagnostics.verdict(),
        new BlockPositions(context.positions()),
        onIpvs,
        new ConfigText(reader.transcript(), reader.filesRead(), gaps));
  }
}
