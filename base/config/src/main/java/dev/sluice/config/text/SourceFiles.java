package dev.sluice.config.text;

import dev.sluice.config.Diagnostic.Severity;
import dev.sluice.config.SavedText;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Opens the files of one configuration: the first one, and those that {@code include} lines name.
 * Reports what cannot be read, and keeps the limits on their number, depth and size.
 */
final class SourceFiles {
  private static final String CIRCLE = "remove the circular include";

  private final StringPool pool;
  private final Diagnostics diagnostics;
  private Includes.Strictness plainInclude = Includes.Strictness.NONE;
  private final FilesRead read = new FilesRead();
  private int files;
  private long totalBytes;

  /** Stands for {@code /} to the includes; null: they are read where they are. */
  private @Nullable Path root;

  SourceFiles(StringPool pool, Diagnostics diagnostics) {
    this.pool = pool;
    this.diagnostics = diagnostics;
  }

  FilesRead read() {
    return read;
  }

  void includeFrom(Path folder) {
    root = folder;
  }

  /** The matches of a pattern, by the paths that they have or will have on this machine. */
  private List<Path> matches(@Nullable Path directory, String pattern) {
    Path top = root;
    if (top == null || directory == null) {
      return Includes.matches(directory, pattern);
    }
    List<Path> found =
        pattern.startsWith("/")
            ? Includes.matches(top, pattern.replaceFirst("/+", ""))
            : Includes.matches(content(directory), pattern);
    return found.stream()
        .map(path -> Path.of("/", path.toString().substring(top.toString().length())))
        .toList();
  }

  private Path content(Path file) {
    return root == null ? file : Path.of(root.toString(), file.toString());
  }

  /** A text that is no file. */
  SourceText text(String name, String text, @Nullable Path directory) {
    SavedText saved = SavedText.of(text);
    SourceText source =
        new SourceText(
            name,
            saved.text(),
            directory,
            /* real= */ null,
            /* includer= */ null,
            /* includedFrom= */ null,
            pool);
    reportForm(source, saved);
    files++;
    totalBytes += text.length();
    return source;
  }

  /**
   * The file that a configuration begins with; null when it cannot be read.
   *
   * @param name what diagnostics call it
   * @param place the file whose place it takes, for relative includes; most often itself
   */
  @Nullable SourceText first(Path file, String name, Path place) {
    read.opening(file);
    if (files == 0) {
      read.fingerprint(place, file);
    }
    return switch (Includes.read(file, true)) {
      case Includes.Content.Unreadable(String reason) -> {
        diagnostics.add(
            Severity.FATAL,
            Diagnostics.Effect.NO_CONFIGURATION,
            "unreadable-file",
            null,
            "cannot read " + name + ": " + reason,
            "there is no configuration",
            "check the path and its permissions");
        yield null;
      }
      case Includes.Content.Text text -> {
        files++;
        totalBytes += text.bytes();
        yield source(name, place, text.saved(), real(file), null, null);
      }
    };
  }

  private SourceText source(
      String name,
      Path place,
      SavedText saved,
      @Nullable Path real,
      @Nullable SourceText includer,
      @Nullable Origin includedFrom) {
    Path directory = place.toAbsolutePath().getParent();
    var source = new SourceText(name, saved.text(), directory, real, includer, includedFrom, pool);
    reportForm(source, saved);
    return source;
  }

  /** A file that says how it is saved is read so; keepalived does not, which counts. */
  private void reportForm(SourceText source, SavedText saved) {
    if (saved.plain()) {
      return;
    }
    diagnostics.error(
        TextSpan.all(TracedText.literal("", new Origin(source, source.lineAt(0), 1, 1, 0, null))),
        "saved-as",
        saved.loneReturns()
            ? "the lines of this file end with CR alone"
            : "this file is saved as " + saved.form().words(),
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

  /** {@code include_check}: what a plain {@code include} insists on from here. */
  void includeCheck(Includes.Strictness strictness) {
    plainInclude = strictness;
  }

  /**
   * The files that a line includes, in the order in which they are read.
   *
   * @param includer the file that is being read
   * @return null: the line is no include
   */
  @Nullable List<SourceText> include(TracedText line, SourceText includer) {
    if (!line.text().startsWith("include")) {
      return null;
    }
    List<Word> words = Tokenizer.plain(line, diagnostics);
    Includes.Strictness strictness = words.isEmpty() ? null : Includes.variant(words.get(0).text());
    if (strictness == null || words.size() < 2) {
      return null;
    }
    if (words.get(0).text().equals("include")) {
      strictness = plainInclude;
    }
    Word pattern = pattern(line, words.get(1));
    List<SourceText> found = new ArrayList<>();
    boolean missed = false;
    boolean matched = false;
    for (String alternative : Includes.alternatives(pattern.text())) {
      List<Path> matches = matches(includer.directory(), alternative);
      read.matched(includer.directory(), alternative, matches);
      missed |= matches.isEmpty();
      matched |= !matches.isEmpty();
      for (Path match : matches) {
        SourceText source = included(match, pattern, strictness.readable(), includer);
        if (source != null) {
          found.add(source);
        }
      }
    }
    boolean wildcard = Includes.hasWildcard(pattern.text());
    boolean faulty =
        (!matched && (wildcard ? strictness.wildcardMatch() : strictness.match()))
            || (matched && missed && strictness.braceMatch());
    if (!matched || faulty) {
      failed(
          faulty,
          "include-no-match",
          pattern,
          "no file matches '" + pattern.text() + "'",
          "nothing is included",
          "the pattern is relative to the directory of this file");
    }
    return found;
  }

  /** All of the line behind the keyword: a name may have blanks, also without quotes. */
  private static Word pattern(TracedText line, Word first) {
    String rest = line.text().substring(first.from());
    return first.quoted()
        ? first
        : new Word(rest, line, first.from(), first.from() + rest.length(), false);
  }

  /** Null: the file is left out, which is reported. */
  private @Nullable SourceText included(
      Path file, Word pattern, boolean mustBeReadable, SourceText includer) {
    Path real = real(content(file));
    if (real != null && includer.isInside(real)) {
      refuse(pattern, file + " would include itself", "it is not read again", CIRCLE);
      return null;
    }
    if (includer.depth() >= ExpansionLimits.INCLUDE_DEPTH) {
      String message = "too many files include one another (" + file + ")";
      refuse(pattern, message, "it is not read", CIRCLE);
      return null;
    }
    if (++files > ExpansionLimits.FILES) {
      String message = "there are more than " + ExpansionLimits.FILES + " files";
      refuse(pattern, message, file + " is not read", "put some of them together");
      return null;
    }
    read.opening(file);
    read.fingerprint(file, content(file));
    return switch (Includes.read(content(file), false)) {
      case Includes.Content.Unreadable(String reason) -> {
        failed(
            mustBeReadable,
            "include-unreadable",
            pattern,
            "cannot include " + file + ": " + reason,
            "it is left out",
            "");
        yield null;
      }
      case Includes.Content.Text text -> {
        totalBytes += text.bytes();
        if (totalBytes > ExpansionLimits.TOTAL_BYTES) {
          refuse(pattern, "the files together are too large", file + " is not read", "");
          yield null;
        }
        if (text.bytes() == 0) {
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

  /** An include that does not find what it names; where it insists, nothing of all is used. */
  private void failed(
      boolean insists, String code, Word pattern, String message, String otherwise, String remedy) {
    diagnostics.add(
        insists ? Severity.FATAL : Severity.WARNING,
        insists ? Diagnostics.Effect.NO_CONFIGURATION : Diagnostics.Effect.NONE,
        code,
        pattern.at(),
        message,
        insists ? "the configuration is refused" : otherwise,
        remedy);
  }

  private void refuse(Word pattern, String message, String consequence, String remedy) {
    diagnostics.error(pattern.at(), "include", message, consequence, remedy);
  }
}
