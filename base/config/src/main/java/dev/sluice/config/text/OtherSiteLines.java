package dev.sluice.config.text;

import org.jspecify.annotations.Nullable;

/**
 * Drops a line for another site, together with the block that it opens. Variables and includes in
 * these lines are not resolved, so only the braces that are written there count.
 */
final class OtherSiteLines {
  private final ConditionalId id;
  private final Diagnostics diagnostics;

  /** The prefix of the lines that are being dropped; null: none are. */
  private @Nullable TextSpan prefix;

  private String reader = "";
  private int depth;

  OtherSiteLines(ConditionalId id, Diagnostics diagnostics) {
    this.id = id;
    this.diagnostics = diagnostics;
  }

  /** Begins at a line with a site's prefix, and returns what is left of it. */
  TracedText begin(Condition condition, TracedText line) {
    TracedText rest = condition.strip(line);
    if (isDefinition(rest)) {
      return nothing(line);
    }
    prefix = new TextSpan(line, 0, condition.length());
    reader = id.readerOf(condition);
    return drop(rest, true);
  }

  /** What is left of any other line. */
  TracedText filter(TracedText line) {
    if (prefix == null || line.isEmpty()) {
      return line;
    }
    // The opening brace may stand on the line below the block's name.
    if (depth == 0 && line.charAt(0) != '{') {
      prefix = null;
      return line;
    }
    Condition inner = Condition.of(line.text());
    TracedText rest = inner == null ? line : inner.strip(line);
    // Each director may have its own first line of one block.
    boolean unread = inner != null && !id.namesSite(inner) && !id.appliesTo(reader, inner);
    return unread || isDefinition(rest) ? nothing(line) : drop(rest, false);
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

  /** The prefix covers all of the first line, except a brace that closes the surrounding block. */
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
    return nothing(line);
  }

  /** Passes over {@code ${NAME}}, whose braces are not those of a block. */
  private static int nextBrace(String text, int from) {
    int at = LineReader.firstBrace(text, from);
    while (at > 0 && text.startsWith("${", at - 1) && text.indexOf('}', at) > 0) {
      at = LineReader.firstBrace(text, text.indexOf('}', at) + 1);
    }
    return at;
  }

  private static boolean isDefinition(TracedText line) {
    return Definitions.definedNameLength(line.text()) > 0;
  }

  private static TracedText nothing(TracedText line) {
    return line.substring(0, 0);
  }

  boolean isDropping() {
    return prefix != null;
  }
}
