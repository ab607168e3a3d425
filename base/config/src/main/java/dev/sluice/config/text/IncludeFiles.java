package dev.sluice.config.text;

import dev.sluice.config.DecodedFileText;
import dev.sluice.linux.LimitedFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * File system helpers for {@code include} and its strict variants, such as {@code includer}. They
 * expand braces and glob patterns to paths, and read a file with checks on its type and size.
 * {@link SourceFileOpener} reports the failures.
 */
final class IncludeFiles {
  /**
   * The requirements of an include variant: that the files are readable, and that a plain name, a
   * wildcard or each brace alternative matches a file.
   */
  record Strictness(boolean readable, boolean match, boolean wildcardMatch, boolean braceMatch) {
    static final Strictness NONE = new Strictness(false, false, false, false);

    boolean any() {
      return readable || match || wildcardMatch || braceMatch;
    }
  }

  private static final Map<String, Strictness> VARIANTS =
      Map.of(
          "include", Strictness.NONE,
          "includer",
              new Strictness(
                  /* readable= */ true,
                  /* match= */ false,
                  /* wildcardMatch= */ false,
                  /* braceMatch= */ false),
          "includem",
              new Strictness(
                  /* readable= */ true,
                  /* match= */ true,
                  /* wildcardMatch= */ false,
                  /* braceMatch= */ false),
          "includew",
              new Strictness(
                  /* readable= */ true,
                  /* match= */ true,
                  /* wildcardMatch= */ true,
                  /* braceMatch= */ false),
          "includeb",
              new Strictness(
                  /* readable= */ true,
                  /* match= */ false,
                  /* wildcardMatch= */ false,
                  /* braceMatch= */ true),
          "includea",
              new Strictness(
                  /* readable= */ true,
                  /* match= */ true,
                  /* wildcardMatch= */ true,
                  /* braceMatch= */ true));

  /** More matches would exceed the limit on files anyway. */
  private static final int MAX_MATCHES = ExpansionLimits.MAX_FILES + 1;

  private IncludeFiles() {}

  static @Nullable Strictness variant(String keyword) {
    return keyword.startsWith("include") ? VARIANTS.get(keyword) : null;
  }

  static boolean hasWildcard(String pattern) {
    return pattern.indexOf('*') >= 0 || pattern.indexOf('?') >= 0 || pattern.indexOf('[') >= 0;
  }

  /**
   * Expands braces, which may be nested. For example, {@code a{b,c}d} yields {@code abd} and {@code
   * acd}. Returns null if there are too many alternatives.
   */
  static @Nullable List<String> alternatives(String pattern) {
    List<String> done = new ArrayList<>();
    List<String> todo = new ArrayList<>(List.of(pattern));
    while (!todo.isEmpty()) {
      if (done.size() + todo.size() > ExpansionLimits.MAX_ALTERNATIVES) {
        return null;
      }
      String next = todo.remove(todo.size() - 1);
      int open = next.indexOf('{');
      int close = open < 0 ? -1 : matchingBrace(next, open);
      if (close < 0) {
        done.add(next);
        continue;
      }
      List<String> parts = topLevelParts(next.substring(open + 1, close));
      for (int i = parts.size() - 1; i >= 0; i--) {
        todo.add(next.substring(0, open) + parts.get(i) + next.substring(close + 1));
      }
    }
    return done;
  }

  private static int matchingBrace(String text, int open) {
    int depth = 0;
    for (int i = open; i < text.length(); i++) {
      if (text.charAt(i) == '{') {
        depth++;
      } else if (text.charAt(i) == '}' && --depth == 0) {
        return i;
      }
    }
    return -1;
  }

  private static List<String> topLevelParts(String text) {
    List<String> parts = new ArrayList<>();
    int depth = 0;
    int from = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c == '{') {
        depth++;
      } else if (c == '}') {
        depth--;
      } else if (c == ',' && depth == 0) {
        parts.add(text.substring(from, i));
        from = i + 1;
      }
    }
    parts.add(text.substring(from));
    return parts;
  }

  /** Returns the existing paths that match a pattern without braces, in the order of glob(3). */
  static List<Path> matches(@Nullable Path directory, String pattern) {
    Path base = directory == null ? Path.of("") : directory;
    try {
      if (!hasWildcard(pattern)) {
        Path path = base.resolve(pattern);
        return Files.exists(path) ? List.of(path) : List.of();
      }
      List<Path> found = new ArrayList<>();
      found.add(pattern.startsWith("/") ? Path.of("/") : base);
      for (String part : pattern.split("/+", -1)) {
        if (part.isEmpty()) {
          continue;
        }
        List<Path> deeper = new ArrayList<>();
        for (Path parent : found) {
          if (!hasWildcard(part)) {
            Path child = parent.resolve(part);
            if (Files.exists(child)) {
              deeper.add(child);
            }
          } else {
            addMatches(parent, regexOf(part), part.startsWith("."), deeper);
          }
        }
        found = deeper;
      }
      return found;
    } catch (InvalidPathException e) {
      return List.of();
    }
  }

  private static void addMatches(Path parent, Pattern part, boolean hidden, List<Path> to) {
    Path listed = parent.toString().isEmpty() ? Path.of(".") : parent;
    if (!Files.isDirectory(listed)) {
      return;
    }
    List<String> names = new ArrayList<>();
    try (var stream = Files.newDirectoryStream(listed)) {
      for (Path child : stream) {
        String name = String.valueOf(child.getFileName());
        if ((hidden || !name.startsWith(".")) && part.matcher(name).matches()) {
          names.add(name);
        }
        if (names.size() > MAX_MATCHES) {
          break;
        }
      }
    } catch (IOException | java.nio.file.DirectoryIteratorException e) {
      return; // A directory that cannot be listed matches nothing, as in glob.
    }
    names.sort(null);
    for (String name : names) {
      if (to.size() < MAX_MATCHES) {
        to.add(parent.resolve(name));
      }
    }
  }

  private static Pattern regexOf(String glob) {
    StringBuilder regex = new StringBuilder();
    for (int i = 0; i < glob.length(); i++) {
      char c = glob.charAt(i);
      switch (c) {
        case '*' -> regex.append(".*");
        case '?' -> regex.append('.');
        case '[' -> {
          int close = glob.indexOf(']', i + 2);
          if (close < 0) {
            regex.append("\\[");
          } else {
            String set = glob.substring(i + 1, close).replace("\\", "\\\\").replace("[", "\\[");
            regex
                .append('[')
                .append(set.startsWith("!") ? "^" + set.substring(1) : set)
                .append(']');
            i = close;
          }
        }
        default -> regex.append(Pattern.quote(String.valueOf(c)));
      }
    }
    try {
      return Pattern.compile(regex.toString());
    } catch (java.util.regex.PatternSyntaxException e) {
      return Pattern.compile(Pattern.quote(glob));
    }
  }

  /** The content of a file, or the reason why it cannot be read. */
  sealed interface Content {
    record Text(DecodedFileText saved) implements Content {}

    record Unreadable(String reason) implements Content {}

    record TooLarge() implements Content {}
  }

  static Content read(Path file, boolean mayBeExecutable, long maxBytes) {
    try {
      if (!Files.exists(file)) {
        return new Content.Unreadable("there is no such file");
      }
      if (Files.isDirectory(file)) {
        return new Content.Unreadable("it is a directory");
      }
      if (!Files.isRegularFile(file) && !mayBeExecutable) {
        return new Content.Unreadable("it is not a regular file");
      }
      if (Files.size(file) > maxBytes) {
        return new Content.TooLarge();
      }
      if (!mayBeExecutable && executable(file)) {
        return new Content.Unreadable("it is executable, and a configuration must not be");
      }
      return new Content.Text(DecodedFileText.of(LimitedFile.read(file, maxBytes)));
    } catch (LimitedFile.TooLargeException _) {
      return new Content.TooLarge();
    } catch (IOException | SecurityException e) {
      String reason =
          e instanceof java.nio.file.AccessDeniedException ? "permission denied" : e.getMessage();
      return new Content.Unreadable(reason == null ? "it cannot be read" : reason);
    }
  }

  private static boolean executable(Path file) throws IOException {
    try {
      return ((Integer) Files.getAttribute(file, "unix:mode") & 0111) != 0;
    } catch (UnsupportedOperationException | IllegalArgumentException e) {
      return false;
    }
  }
}
