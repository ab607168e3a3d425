package dev.sluice.config.text;

import dev.sluice.config.DecodedFileText;
import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.LoadResult;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Opens the main configuration file and its included files for the {@link ConfigPreprocessor}. It
 * reports unreadable files and circular includes, and enforces the limits on the files' number,
 * depth and size. An instance serves one parse, on the caller's thread.
 */
final class SourceFileOpener {
  private static final String CIRCULAR_INCLUDE_REMEDY = "remove the circular include";

  private final StringPool pool;
  private final ReadBudget budget;
  private final DiagnosticCollector diagnostics;
  private IncludeFiles.Strictness plainInclude = IncludeFiles.Strictness.NONE;
  private final FileEditDetector read = new FileEditDetector();
  private int files;
  private long totalBytes;

  /**
   * The directory that replaces {@code /} for includes, or null to read them at their real paths.
   */
  private @Nullable Path root;

  SourceFileOpener(StringPool pool, DiagnosticCollector diagnostics, ReadBudget budget) {
    this.budget = budget;
    this.pool = pool;
    this.diagnostics = diagnostics;
  }

  FileEditDetector read() {
    return read;
  }

  void includeFrom(Path folder) {
    root = folder;
  }

  /**
   * Returns the files that match a pattern. The paths are those that the files have, or will have,
   * on this host, without the substitute root.
   */
  private List<Path> matches(@Nullable Path directory, String pattern) {
    Path top = root;
    if (top == null || directory == null) {
      return IncludeFiles.matches(directory, pattern);
    }
    List<Path> found =
        pattern.startsWith("/")
            ? IncludeFiles.matches(top, pattern.replaceFirst("/+", ""))
            : IncludeFiles.matches(contentPath(directory), pattern);
    return found.stream()
        .map(path -> Path.of("/", path.toString().substring(top.toString().length())))
        .toList();
  }

  private Path contentPath(Path file) {
    return root == null ? file : Path.of(root.toString(), file.toString());
  }

  /** Opens a string as if it were a file. */
  SourceFileCursor text(String name, String text, @Nullable Path directory) {
    DecodedFileText saved = DecodedFileText.of(text);
    SourceFileCursor source =
        new SourceFileCursor(
            name,
            saved.text(),
            directory,
            /* real= */ null,
            /* includer= */ null,
            /* includedFrom= */ null,
            pool);
    reportEncoding(source, saved);
    files++;
    totalBytes += text.length();
    return source;
  }

  /**
   * Opens the main file. Returns null after reporting that it cannot be read.
   *
   * @param name the file name to show in diagnostics
   * @param targetPath the path against which relative includes are resolved; usually the file
   *     itself
   */
  @Nullable SourceFileCursor openMain(Path file, String name, Path targetPath) {
    return switch (read(file, files == 0 ? targetPath : null, file, /* isMain= */ true)) {
      case IncludeFiles.Content.TooLarge _ -> {
        diagnostics.add(
            Severity.FATAL,
            DiagnosticCollector.Effect.NO_CONFIGURATION,
            LoadResult.TOO_LARGE,
            null,
            "cannot read " + name + ": " + sizeFault(file),
            "there is no configuration",
            "check that it is the right file");
        yield null;
      }
      case IncludeFiles.Content.Unreadable(String reason) -> {
        diagnostics.add(
            Severity.FATAL,
            DiagnosticCollector.Effect.NO_CONFIGURATION,
            "unreadable-file",
            null,
            "cannot read " + name + ": " + reason,
            "there is no configuration",
            "check the path and its permissions");
        yield null;
      }
      case IncludeFiles.Content.Text text -> {
        files++;
        yield source(name, targetPath, text.saved(), real(file), null, null);
      }
    };
  }

  /**
   * Reads a file if it is within the limits. Only then does it get a checksum, because the users of
   * the checksums read those files again.
   *
   * @param checksumName the name under which the checksum is recorded, or null for none
   */
  private IncludeFiles.Content read(
      Path file, @Nullable Path checksumName, Path content, boolean isMain) {
    read.opening(file);
    long room = Math.min(ExpansionLimits.MAX_TOTAL_BYTES, budget.heap().inputBytes()) - totalBytes;
    var result = IncludeFiles.read(content, isMain, Math.min(ExpansionLimits.MAX_FILE_BYTES, room));
    if (!(result instanceof IncludeFiles.Content.TooLarge)) {
      totalBytes += content.toFile().length();
      if (checksumName != null) {
        read.fingerprint(checksumName, content);
      }
    }
    return result;
  }

  /** Names the limit that a file exceeds. A fixed limit comes first, since no memory lifts it. */
  private String sizeFault(Path content) {
    long size = content.toFile().length();
    // A pipe has no size.
    long fileLimit = Math.min(ExpansionLimits.MAX_FILE_BYTES, budget.heap().inputBytes());
    if (size == 0) {
      return "it is larger than " + (fileLimit >> 20) + " MB";
    }
    String fact = "it has %.1f MB, and ".formatted(size / (double) (1 << 20));
    if (size > ExpansionLimits.MAX_FILE_BYTES) {
      return fact + "a file may have " + (ExpansionLimits.MAX_FILE_BYTES >> 20) + " MB";
    }
    return totalBytes + size > ExpansionLimits.MAX_TOTAL_BYTES
        ? fact + "all files together may have " + (ExpansionLimits.MAX_TOTAL_BYTES >> 20) + " MB"
        : fact
            + "%s holds %d MB of files"
                .formatted(budget.heap().describe(), budget.heap().inputBytes() >> 20);
  }

  private SourceFileCursor source(
      String name,
      Path targetPath,
      DecodedFileText saved,
      @Nullable Path real,
      @Nullable SourceFileCursor includer,
      @Nullable TextOrigin includedFrom) {
    Path directory = targetPath.toAbsolutePath().getParent();
    var source =
        new SourceFileCursor(name, saved.text(), directory, real, includer, includedFrom, pool);
    budget.chargeText(source);
    reportEncoding(source, saved);
    return source;
  }

  /**
   * Reports a file with a byte order mark, a wide encoding or CR line endings. sluice reads such a
   * file but keepalived does not, so the warning becomes an error if there is no cluster block.
   */
  private void reportEncoding(SourceFileCursor source, DecodedFileText saved) {
    if (saved.plain()) {
      return;
    }
    diagnostics.lint(
        TextSpan.all(
            TracedText.literal("", new TextOrigin(source, source.lineAt(0), 1, 1, 0, null))),
        "saved-as",
        saved.loneReturns()
            ? "the lines of this file end with CR alone"
            : "this file is saved as " + saved.markedAs(),
        "it is read anyway; keepalived does not understand it",
        "'sluice fmt -w " + source.name() + "' saves it as plain UTF-8");
  }

  private static @Nullable Path real(Path file) {
    try {
      return file.toRealPath();
    } catch (IOException e) {
      return null;
    }
  }

  /**
   * Sets the requirements of all later plain {@code include} lines, for the keyword {@code
   * include_check}.
   */
  void includeCheck(IncludeFiles.Strictness strictness) {
    plainInclude = strictness;
  }

  /**
   * Opens the files that a line includes, in the order in which they are to be read.
   *
   * @param includer the file that contains the line
   * @return null if the line is not an include
   */
  @Nullable List<SourceFileCursor> include(TracedText line, SourceFileCursor includer) {
    if (!line.text().startsWith("include")) {
      return null;
    }
    List<ConfigToken> tokens = Tokenizer.plain(line, diagnostics);
    IncludeFiles.Strictness strictness =
        tokens.isEmpty() ? null : IncludeFiles.variant(tokens.get(0).text());
    if (strictness == null || tokens.size() < 2) {
      return null;
    }
    if (tokens.get(0).text().equals("include")) {
      strictness = plainInclude;
    }
    ConfigToken pattern = pattern(line, tokens.get(1));
    List<SourceFileCursor> found = new ArrayList<>();
    boolean missed = false;
    boolean matched = false;
    List<String> alternatives = IncludeFiles.alternatives(pattern.text());
    if (alternatives == null) {
      String message =
          "the braces stand for more than " + ExpansionLimits.MAX_ALTERNATIVES + " names";
      reportLimit(pattern, strictness.readable(), message, "use a wildcard");
      return found;
    }
    for (String alternative : alternatives) {
      if (files > ExpansionLimits.MAX_FILES) {
        return found; // This has been reported, and a search may take long.
      }
      budget.chargeCopy(line);
      List<Path> matches = matches(includer.directory(), alternative);
      read.matched(includer.directory(), alternative, matches);
      missed |= matches.isEmpty();
      matched |= !matches.isEmpty();
      for (Path match : matches) {
        SourceFileCursor source = openIncluded(match, pattern, strictness.readable(), includer);
        if (source != null) {
          found.add(source);
        }
      }
    }
    boolean wildcard = IncludeFiles.hasWildcard(pattern.text());
    boolean faulty =
        (!matched && (wildcard ? strictness.wildcardMatch() : strictness.match()))
            || (matched && missed && strictness.braceMatch());
    if (!matched || faulty) {
      diagnostics.about(
          pattern.text(),
          () ->
              reportFailure(
                  faulty,
                  "include-no-match",
                  pattern,
                  "no file matches '" + pattern.text() + "'",
                  "nothing is included",
                  "the pattern is relative to the directory of this file"));
    }
    return found;
  }

  /**
   * Returns the rest of the line as the pattern, because a file name may contain spaces even
   * without quotes.
   */
  private static ConfigToken pattern(TracedText line, ConfigToken first) {
    String rest = line.text().substring(first.from());
    return first.quoted()
        ? first
        : new ConfigToken(rest, line, first.from(), first.from() + rest.length(), false);
  }

  /** Opens one included file. Returns null after reporting why it is skipped. */
  private @Nullable SourceFileCursor openIncluded(
      Path file, ConfigToken pattern, boolean mustBeReadable, SourceFileCursor includer) {
    Path real = real(contentPath(file));
    if (real != null && includer.isInside(real)) {
      diagnostics.error(
          pattern.at(),
          "include",
          file + " would include itself",
          "it is not read again",
          CIRCULAR_INCLUDE_REMEDY);
      return null;
    }
    if (includer.depth() >= ExpansionLimits.MAX_INCLUDE_DEPTH) {
      String message =
          "includes are nested more than " + ExpansionLimits.MAX_INCLUDE_DEPTH + " deep at " + file;
      reportLimit(pattern, mustBeReadable, message, "include it from a file further up");
      return null;
    }
    if (++files > ExpansionLimits.MAX_FILES) {
      String message = "there are more than " + ExpansionLimits.MAX_FILES + " files at " + file;
      reportLimit(pattern, mustBeReadable, message, "put some of them together");
      return null;
    }
    if (budget.skips(file.toString())) {
      read.opening(file);
      String message = "cannot include " + file + ": " + budget.doesNotFit("what it defines");
      reportLimit(pattern, mustBeReadable, message, ReadBudget.REMEDY);
      return null;
    }
    return switch (read(file, file, contentPath(file), /* isMain= */ false)) {
      case IncludeFiles.Content.TooLarge _ -> {
        String message = "cannot include " + file + ": " + sizeFault(contentPath(file));
        reportLimit(
            pattern,
            mustBeReadable,
            message,
            "move it away, or narrow the pattern, as in conf.d/*.conf");
        yield null;
      }
      case IncludeFiles.Content.Unreadable(String reason) -> {
        reportFailure(
            mustBeReadable,
            "include-unreadable",
            pattern,
            "cannot include " + file + ": " + reason,
            "it is left out",
            "");
        yield null;
      }
      case IncludeFiles.Content.Text text -> {
        if (text.saved().text().isEmpty()) {
          diagnostics.lint(
              pattern.at(), "include-empty", file + " is empty", "nothing is included", "");
        }
        yield source(
            file.toString(),
            file,
            text.saved(),
            real,
            includer,
            pattern.line().originAt(pattern.from()));
      }
    };
  }

  /**
   * Reports a failed include. If the include is strict ({@code insists}), the whole configuration
   * is rejected.
   */
  private void reportFailure(
      boolean insists,
      String code,
      ConfigToken pattern,
      String message,
      String otherwise,
      String remedy) {
    diagnostics.add(
        insists ? Severity.FATAL : Severity.WARNING,
        insists ? DiagnosticCollector.Effect.NO_CONFIGURATION : DiagnosticCollector.Effect.NONE,
        code,
        pattern.at(),
        message,
        insists ? "the configuration is refused" : otherwise,
        remedy);
  }

  /** Reports an include above a limit. A strict one rejects the whole configuration. */
  private void reportLimit(ConfigToken pattern, boolean strict, String message, String remedy) {
    String code = LoadResult.INCLUDE_TOO_LARGE;
    if (strict) {
      reportFailure(true, code, pattern, message, "", remedy);
    } else {
      String consequence =
          "a reload refuses the configuration, and a start does not load this file";
      diagnostics.error(pattern.at(), code, message, consequence, remedy);
    }
  }
}
