package dev.sluice.config;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.read.Loader;
import dev.sluice.config.read.service.UnchangedServices;
import dev.sluice.config.table.Context;
import dev.sluice.config.text.ConditionalId;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.ExpandedText;
import dev.sluice.config.text.LineReader;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A configuration that a daemon reads again at each reload. The result is that of a first reading,
 * with one exception: an interface that was there at an earlier reading counts as existing, so that
 * one that is away for the moment makes no file wrong. Used by one thread at a time.
 */
public final class ConfigFile {
  private final Predicate<LineReader> open;
  private UnchangedServices services = UnchangedServices.none();
  private final Set<String> interfaces;
  private boolean expanding;
  private ExpandedText expanded = ExpandedText.discarding();
  private volatile Reading last = List::of;

  /** One reading of the file. */
  public interface Reading {
    /**
     * The file and its includes, as far as they have other contents by now. Looks at the disk; for
     * one thread at a time.
     */
    List<Path> edited();
  }

  private ConfigFile(Predicate<LineReader> open, Set<String> interfaces) {
    this.open = open;
    this.interfaces = interfaces;
  }

  /** A file and what it includes. Reads nothing yet. */
  public ConfigFile(Path file) {
    this(reader -> reader.open(file, file.toString(), file), new HashSet<>());
  }

  /**
   * A text that may take this file's place. Reads nothing yet.
   *
   * @param content the file that has the text
   * @param name what diagnostics call it
   * @param place this file, beside which relative includes are looked up
   */
  public ConfigFile successor(Path content, String name, Path place) {
    return new ConfigFile(reader -> reader.open(content, name, place), new HashSet<>(interfaces));
  }

  /** The same with its own included files, which are in a folder that stands for {@code /}. */
  public ConfigFile successor(Path content, String name, Path place, Path includeRoot) {
    return new ConfigFile(
        reader -> {
          reader.includeFrom(includeRoot);
          return reader.open(content, name, place);
        },
        new HashSet<>(interfaces));
  }

  /** A text that is no file. */
  static ConfigFile ofText(String name, String text) {
    return new ConfigFile(
        reader -> {
          reader.open(name, text, directoryOf(name));
          return true;
        },
        new HashSet<>());
  }

  /** A text from outside; see {@link ServiceBlock}. */
  static ConfigFile fromOutside(String name, String text) {
    return new ConfigFile(
        reader -> {
          reader.openFromOutside(name, text);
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

  /** We have moved to another network namespace: the interfaces are others. */
  public void moved() {
    interfaces.clear();
  }

  /** Reads it. A file that cannot be read is a diagnostic, verdict 6. */
  public LoadResult read(ConfigEnvironment environment) {
    LoadResult result = read(environment, services, null);
    return result == null ? whole(environment) : result;
  }

  /** The last reading, whether its result was used or not; from any thread. */
  public Reading lastReading() {
    return last;
  }

  /**
   * Reads the file, and returns an equivalent one without a {@code cluster} block, includes,
   * variables and conditional lines. Secrets are not masked.
   */
  public String expand(ConfigEnvironment environment) {
    expanding = true;
    LoadResult _ = whole(environment);
    expanding = false;
    return Formatter.format(expanded.text());
  }

  private LoadResult whole(ConfigEnvironment environment) {
    LoadResult result = read(environment, UnchangedServices.none(), null);
    if (result == null) {
      throw new IllegalStateException("a first reading fits nothing");
    }
    return result;
  }

  /**
   * Null: the earlier services mean something else now.
   *
   * @param director who reads the lines above the {@code cluster} block, if known
   */
  private @Nullable LoadResult read(
      ConfigEnvironment environment,
      UnchangedServices unchanged,
      @Nullable ConditionalId director) {
    Diagnostics diagnostics = new Diagnostics();
    LineReader reader = new LineReader(environment, diagnostics);
    if (director != null) {
      reader.id().adopt(director);
    }
    if (expanding) {
      reader.recordExpansion();
    }
    expanded = reader.expanded();
    if (!open.test(reader)) {
      last = reader.filesRead()::edited;
      return new LoadResult(
          EmptyConfiguration.get(), diagnostics.list(), diagnostics.verdict(), Positions.none());
    }
    Context context = new Context(environment, diagnostics, reader, interfaces);
    Configuration configuration;
    List<Diagnostic> onIpvs = List.of();
    try {
      Loader.Loaded loaded = Loader.load(context, unchanged);
      if (loaded == null) {
        return null;
      }
      if (director == null && reader.id().changedLate()) {
        return read(environment, unchanged, reader.id());
      }
      last = reader.filesRead()::edited;
      configuration = loaded.configuration();
      services = loaded.services();
      onIpvs = loaded.onIpvs();
    } catch (RuntimeException e) {
      // A defect of ours must not stop a running daemon: it keeps the configuration it has.
      configuration = EmptyConfiguration.get();
      services = UnchangedServices.none();
      diagnostics.add(
          Diagnostic.Severity.FATAL,
          Diagnostics.Effect.NO_CONFIGURATION,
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
        new Positions(context.positions()),
        onIpvs,
        new ConfigText(reader.transcript(), reader.filesRead()));
  }
}
