package dev.sluice.config.text;

import dev.sluice.config.model.script.Secrecy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The lines that a {@link ConfigPreprocessor} has read, with includes, variables, generators and
 * conditional lines resolved. Nearly all lines are in a file as they were read, so it keeps ranges
 * of the files and copies only the others.
 */
public final class ConfigTranscript {
  /**
   * Matches a variable definition or a generator after a brace. Either may contain a secret that a
   * later line uses.
   */
  private static final Pattern LATE_DEFINITION = Pattern.compile("[{}]\\s*(?:@\\S+\\s+)?[$~]");

  private final List<Part> parts = new ArrayList<>();

  /** A range of whole lines of a file, or one line that was computed. */
  private static final class Part {
    final String characters;
    final boolean ofFile;
    final int from;
    int to;

    Part(String characters, boolean ofFile, int from, int to) {
      this.characters = characters;
      this.ofFile = ofFile;
      this.from = from;
      this.to = to;
    }
  }

  /** Adds the current line of a file, and any lines that were skipped just before it. */
  @SuppressWarnings("ReferenceEquality") // the same file, not an equal text
  void addFrom(SourceFileCursor source) {
    Part last = parts.isEmpty() ? null : parts.getLast();
    if (last != null && last.characters == source.characters() && last.to == source.previousEnd()) {
      last.to = source.nextLine();
    } else {
      parts.add(new Part(source.characters(), true, source.previousEnd(), source.nextLine()));
    }
  }

  /** Adds a line that is not in any file in this form. */
  void add(String line) {
    parts.add(new Part(line, false, 0, line.length()));
  }

  /** Passes each line without its comment to a reader, until that returns false. */
  public void forEachWhile(Predicate<String> reader) {
    var pool = new StringPool();
    var comments = new CommentStripper(pool, new DiagnosticCollector());
    for (Part part : parts) {
      if (!part.ofFile) {
        if (!reader.test(part.characters)) {
          return;
        }
        continue;
      }
      String text = part.characters.substring(part.from, part.to);
      var source =
          new SourceFileCursor(
              "",
              text,
              /* directory= */ null,
              /* real= */ null,
              /* includer= */ null,
              /* includedFrom= */ null,
              pool);
      while (source.advance()) {
        TracedText line = comments.strip(source);
        if (!line.isEmpty() && !reader.test(line.text())) {
          return;
        }
      }
    }
  }

  /**
   * Replaces the first secret of a line and the rest of the statement with {@link Secrecy#MASK}.
   */
  public static String withoutSecrets(String line) {
    Matcher late = LATE_DEFINITION.matcher(line);
    int start =
        Math.min(SecretRedactor.secretStart(line), late.find() ? late.end() : line.length());
    return start == line.length()
        ? line
        : line.substring(0, start) + Secrecy.MASK + line.substring(SecretRedactor.contentEnd(line));
  }
}
