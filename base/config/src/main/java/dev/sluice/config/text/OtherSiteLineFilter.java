package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/**
 * Skips a conditional line that is meant for another site ({@code @SITE ...}), together with the
 * block that the line opens. Variables and includes in the skipped lines are not resolved, so only
 * literal braces count. The {@link ConfigPreprocessor} owns one instance for each parse.
 */
final class OtherSiteLineFilter {
  private final ConditionalId id;
  private final DiagnosticCollector diagnostics;

  /** The prefix that started the current skip, or null if no lines are being skipped. */
  private @Nullable TextSpan prefix;

  /**
   * A director to which the skipped lines apply. Nested conditions are evaluated for that director.
   */
  private String targetDirector = "";

  private int depth;

  OtherSiteLineFilter(ConditionalId id, DiagnosticCollector diagnostics) {
    this.id = id;
    this.diagnostics = diagnostics;
  }

  /**
   * Starts skipping at a line with another site's prefix. Returns the part of the line that is not
   * skipped.
   */
  TracedText begin(LineCondition condition, TracedText line) {
    TracedText rest = condition.strip(line);
    if (isDefinition(rest)) {
      return emptyLine(line);
    }
    prefix = new TextSpan(line, 0, condition.length());
    targetDirector = id.directorMatching(condition);
    return drop(rest, true);
  }

  /** Returns the part of a later line that is not skipped. */
  TracedText filter(TracedText line) {
    if (prefix == null || line.isEmpty()) {
      return line;
    }
    // The opening brace may stand on the line below the block's name.
    if (depth == 0 && line.charAt(0) != '{') {
      prefix = null;
      return line;
    }
    LineCondition inner = LineCondition.of(line.text());
    TracedText rest = inner == null ? line : inner.strip(line);
    // A block may have one header line per director; count only the braces that the target director
    // would see.
    boolean unread = inner != null && !id.namesSite(inner) && !id.appliesTo(targetDirector, inner);
    return unread || isDefinition(rest) ? emptyLine(line) : drop(rest, false);
  }

  /** Reports a block that is still open at the end of the text. */
  void end() {
    if (prefix != null && depth > 0) {
      diagnostics.error(
          prefix,
          "missing-close-brace",
          "this block for another site is never closed: a '}' is missing",
          "the rest of the file is skipped",
          "a site's prefix covers the whole block; to vary only its first line, use a variable:"
              + " @SITE $VIP=ADDRESS");
    }
    prefix = null;
    depth = 0;
  }

  /**
   * Skips text while counting braces, and returns what follows the skipped block. The first line is
   * skipped entirely, except from a brace that closes the enclosing block.
   */
  private TracedText drop(TracedText line, boolean first) {
    String text = line.text();
    boolean closed = false;
    for (int at = nextBrace(text, 0); at >= 0; at = nextBrace(text, at + 1)) {
      depth += text.charAt(at) == '{' ? 1 : -1;
      closed = depth == 0;
      if (depth < 0 || (closed && !first)) {
        int from = depth < 0 ? at : at + 1;
        prefix = null;
        depth = 0;
        return line.substring(from).strip();
      }
    }
    if (closed) {
      prefix = null;
    }
    return emptyLine(line);
  }

  /**
   * Returns the index of the next brace of a block, ignoring those of {@code ${NAME}}, or -1 if
   * there is none.
   */
  private static int nextBrace(String text, int from) {
    int at = ConfigPreprocessor.firstBrace(text, from);
    while (at > 0 && text.startsWith("${", at - 1) && text.indexOf('}', at) > 0) {
      at = ConfigPreprocessor.firstBrace(text, text.indexOf('}', at) + 1);
    }
    return at;
  }

  private static boolean isDefinition(TracedText line) {
    return ConfigVariables.definedNameLength(line.text()) > 0;
  }

  private static TracedText emptyLine(TracedText line) {
    return line.substring(0, 0);
  }

  boolean isDropping() {
    return prefix != null;
  }
}
