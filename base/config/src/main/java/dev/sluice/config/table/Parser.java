package dev.sluice.config.table;

import dev.sluice.config.SourcePosition;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.BlockLines;
import dev.sluice.config.text.BlockLines.Place;
import dev.sluice.config.text.Diagnostics;
import dev.sluice.config.text.ExpansionLimits;
import dev.sluice.config.text.LineReader;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Tokenizer;
import dev.sluice.config.text.TracedText;
import dev.sluice.config.text.Word;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Lines to builders, by the tables. Knows how to go on after a mistake; knows no keyword.
 *
 * <p>After an unknown word that opens a block, the block is skipped whole: one message. Elsewhere a
 * surplus brace is passed over and the lines behind it count as lines of the block they stand in,
 * as in the original.
 */
public final class Parser {
  private final Context context;
  private final LineReader reader;
  private final Diagnostics diagnostics;
  private final Block<?> root;
  private final Suggestions suggestions;
  private final java.util.Set<String> outermost = new java.util.HashSet<>();
  private final Map<Block<?>, UnchangedBlocks<?>> unchanged;
  private boolean unwinding;
  private int missingBraces;
  private int blocksFromOutside;

  /**
   * How many of the open blocks only sluice knows. Their lines need not be read as by keepalived.
   */
  private int openSluiceBlocks;

  private @Nullable TextSpan openBlock;
  private @Nullable TextSpan innermost;

  /**
   * Reads nothing yet.
   *
   * @param unchanged blocks of earlier readings, by their tables
   */
  public Parser(Context context, Block<?> root, Map<Block<?>, UnchangedBlocks<?>> unchanged) {
    this.unchanged = unchanged;
    this.context = context;
    this.reader = context.reader();
    this.diagnostics = context.diagnostics();
    this.root = root;
    this.suggestions = new Suggestions(root);
  }

  /** Reads everything into the root's builder. */
  public <R extends Values> void parse(Block<R> table, R builder) {
    outermostBlocks();
    body(table, builder, 0, null);
    if (missingBraces > 0) {
      TracedText last = reader.last();
      TextSpan at = openBlock != null ? openBlock : last == null ? null : TextSpan.all(last);
      diagnostics.error(
          at,
          "missing-close-brace",
          missingBraces == 1
              ? "this block is never closed: a '}' is missing"
              : "blocks are never closed: " + missingBraces + " '}' are missing",
          "the lines so far still apply",
          "close every block; 'sluice fmt' shows the nesting by indentation");
    }
  }

  private <B extends Values> void body(
      Block<B> block, B builder, int depth, @Nullable TextSpan opened) {
    TextSpan around = innermost;
    innermost = opened;
    content(block, builder, depth, opened);
    innermost = around;
  }

  private <B extends Values> void content(
      Block<B> block, B builder, int depth, @Nullable TextSpan opened) {
    int surplus = 0;
    while (true) {
      TracedText line = reader.next();
      if (line == null) {
        missingBraces += surplus + (depth > 0 ? 1 : 0);
        if (openBlock == null) {
          openBlock = opened;
        }
        return;
      }
      if (LineReader.isOpen(line)) {
        surplus++;
        diagnostics.error(
            TextSpan.all(line),
            "unexpected-brace",
            "unexpected '{'",
            "ignored",
            "remove it: the line before it does not begin a block");
      } else if (LineReader.isClose(line)) {
        if (surplus > 0) {
          surplus--;
        } else if (depth > 0) {
          return;
        } else {
          diagnostics.error(
              TextSpan.all(line),
              "extra-brace",
              "unexpected '}'",
              "ignored",
              "remove it: no block is open here");
        }
      } else {
        line(block, builder, line, depth);
      }
      if (unwinding) {
        if (depth > 0) {
          return; // A block that only stands at the outermost level has begun.
        }
        unwinding = false;
      }
    }
  }

  /** Blocks that stand nowhere but at the outermost level. */
  private void outermostBlocks() {
    java.util.Set<String> inner = new java.util.HashSet<>();
    innerNames(root, new java.util.HashSet<>(), inner);
    for (Keyword<?> row : root.rows()) {
      if (row.isBlock() && !inner.contains(row.name())) {
        outermost.add(row.name());
      }
    }
  }

  private static void innerNames(
      Block<?> block, java.util.Set<Block<?>> visited, java.util.Set<String> into) {
    for (Keyword<?> row : block.rows()) {
      Block<?> table = row.block();
      if (table != null && visited.add(table)) {
        table.rows().stream().filter(Keyword::isBlock).forEach(inner -> into.add(inner.name()));
        innerNames(table, visited, into);
      }
    }
  }

  /** Whether a block of the outermost level begins here, where another is still open. */
  private boolean beginsOutermost(TracedText line) {
    String text = line.text();
    int end = 0;
    while (end < text.length() && text.charAt(end) != ' ' && text.charAt(end) != '\t') {
      end++;
    }
    if (!outermost.contains(text.substring(0, end))) {
      return false;
    }
    TracedText next = reader.next();
    if (next != null) {
      reader.pushBack(next);
    }
    return next != null && LineReader.isOpen(next);
  }

  /**
   * Ends the open blocks.
   *
   * @param open where the innermost of them begins; null: it was skipped
   */
  private void unwind(TracedText line, String what, @Nullable TextSpan open) {
    unwinding = true;
    reader.pushBack(line);
    TextSpan at = TextSpan.all(line);
    diagnostics.error(
        at,
        "missing-close-brace",
        "a '}' is missing before this line: " + what + begun(open, at) + " is still open",
        "the open blocks end here",
        "close them, or move this block out of them");
  }

  /** The place of a block, for a mistake that shows only later, or in another file. */
  private static String begun(@Nullable TextSpan open, TextSpan seen) {
    if (open == null) {
      return "";
    }
    SourcePosition begin = Diagnostics.position(open);
    return begin.file().equals(Diagnostics.position(seen).file())
        ? " of line " + begin.line()
        : " of " + begin.file() + ":" + begin.line();
  }

  private <B extends Values> void line(Block<B> block, B builder, TracedText line, int depth) {
    List<Word> words = Tokenizer.plain(line, diagnostics);
    if (words.isEmpty()) {
      return;
    }
    Word first = words.get(0);
    Keyword<?> row = block.find(first.text());
    // A line may refer to such a block by its keyword, as 'vrrp_instance NAME' does.
    if ((row == null || outermost.contains(row.name())) && depth > 0 && beginsOutermost(line)) {
      if (openSluiceBlocks == 0 || !skipWronglyNested(block, builder, first)) {
        unwind(line, block.name(), innermost);
      }
      return;
    }
    if (row == null || !row.dialect().isEmpty()) {
      unknown(block, builder, row, words, line);
      return;
    }
    if (reader.isFromOutside() && !allowedFromOutside(row, first, depth)) {
      return;
    }
    remarks(row, first);
    switch (block.shapeOf(row)) {
      case Keyword.Shape.Line<B, ?> values -> values(row, values, builder, words, line);
      case Keyword.Shape.Lines<B> lines -> lines(row, lines, builder, words);
      case Keyword.Shape.NamedLines<B, ?> lines -> namedLines(row, lines, builder, words);
      case Keyword.Shape.Sub<B, ?> sub -> {
        int before = openSluiceBlocks;
        openSluiceBlocks += row.isSluiceOnly() ? 1 : 0;
        sub(row, sub, builder, words, depth);
        openSluiceBlocks = before;
      }
    }
  }

  /**
   * Skips a top-level block that begins with a keyword of the block around it, as in {@code cluster
   * { site north { director ... } }}. Such a block was nested on purpose, and no brace is missing.
   *
   * @return false: the block begins otherwise, and nothing was consumed
   */
  private <B extends Values> boolean skipWronglyNested(Block<B> around, B builder, Word name) {
    TracedText brace = reader.next();
    TracedText first = reader.next();
    String keyword = first == null ? "" : first.text().split("[ \t]", 2)[0];
    if (first != null) {
      reader.pushBack(first);
    }
    Keyword<?> meant = around.find(keyword);
    Keyword<?> nested = root.find(name.text());
    Block<?> table = nested == null ? null : nested.block();
    if (meant == null || table == null || table.find(keyword) != null) {
      if (brace != null) {
        reader.pushBack(brace);
      }
      return false;
    }
    skip();
    context.failed(builder, meant.name());
    diagnostics.error(
        name.at(),
        "unknown-keyword",
        around.name() + " cannot contain a '" + name.text() + "' block",
        "the block is skipped",
        "write each line directly in "
            + around.name()
            + ": "
            + meant.name()
            + " "
            + meant.syntax());
    return true;
  }

  /** Text from outside is one block, of keywords whose rows allow it. Refuses anything else. */
  private boolean allowedFromOutside(Keyword<?> row, Word word, int depth) {
    if (!row.allowedFromOutside()) {
      reader.refuse(
          word.at(),
          "'" + word.text() + "' is only allowed in the configuration file",
          "a block that is added at runtime cannot use scripts, files or other blocks");
      return false;
    }
    if (depth == 0 && ++blocksFromOutside > 1) {
      reader.refuse(word.at(), "a second block begins here", "send each block on its own");
      return false;
    }
    return true;
  }

  private void remarks(Keyword<?> row, Word word) {
    if (row.deprecatedNames().contains(word.text())) {
      diagnostics.warning(
          word.at(),
          "deprecated",
          "'" + word.text() + "' is an old name",
          "it is accepted",
          "write '" + row.name() + "'");
    }
    if (!row.deprecation().isEmpty()) {
      diagnostics.warning(
          word.at(),
          "deprecated",
          "'" + word.text() + "' is deprecated",
          "it is accepted",
          row.deprecation());
    }
    if (row.built() == Keyword.Built.NO_EFFECT) {
      context.noEffect(
          word.at(),
          "'" + word.text() + "'",
          "'sluice check --explain " + row.name() + "' says why");
    }
  }

  private <B, T> void values(
      Keyword<?> row,
      Keyword.Shape.Line<B, T> values,
      B builder,
      List<Word> plain,
      TracedText line) {
    ValueType<T> type = values.type();
    List<Word> words = type.escaped() ? Tokenizer.escaped(line, diagnostics) : plain;
    if (words.isEmpty()) {
      return;
    }
    if (words.size() == 1 && row.absenceTolerated() && hasQuote(line)) {
      return; // An unmatched quote took the parameter away; it has been reported.
    }
    if (words.size() == 1 && type.required() && row.absenceTolerated()) {
      diagnostics.error(
          words.get(0).at(),
          "missing-parameter",
          "'" + row.name() + "' is missing its parameter: " + type.syntax(),
          "ignored",
          "");
      return;
    }
    if (words.size() == 1 && plain.size() == 1 && type.escaped() && hasQuote(line)) {
      return; // An unmatched quote took the parameter away; it has been reported.
    }
    Args args = new Args(context, row.name(), row.fallback(), words, 1);
    T value = type.read(args);
    if (value == null) {
      context.failed(builder, row.name());
    } else {
      values.set().set(builder, value, args);
      Word surplus = args.peek();
      if (surplus != null && row.secrecy() != Secrecy.NONE) {
        diagnostics.lint(
            surplus.at(),
            "extra-words",
            "'" + row.name() + "' takes one word, but there are more",
            "they are ignored",
            row.name() + " \"all of them in quotes\"");
      } else if (surplus != null && continuesNumber(row, surplus)) {
        reportSplitNumber(row, words, surplus);
      } else if (surplus != null) {
        diagnostics.lint(
            surplus.at(),
            "extra-words",
            "'" + row.name() + "' does not accept '" + surplus.text() + "'",
            "the line applies without that word",
            type.escaped()
                ? row.name() + " \"" + String.join(" ", texts(words.subList(1, words.size()))) + '"'
                : UnitAdvice.of(row.name(), type.syntax(), texts(words), value)
                    .orElse(type.syntax().isEmpty() ? "" : row.name() + " " + type.syntax()));
      }
    }
  }

  /**
   * Whether a surplus word is the rest of a number such as {@code 10 000} or {@code 50 %}. For its
   * own keywords keepalived accepts that in silence, so there it remains a warning.
   */
  private boolean continuesNumber(Keyword<?> row, Word surplus) {
    return (openSluiceBlocks > 0 || row.isSluiceOnly()) && surplus.text().matches("[0-9%].*");
  }

  private void reportSplitNumber(Keyword<?> row, List<Word> words, Word surplus) {
    String used = String.join(" ", texts(words.subList(0, words.indexOf(surplus))));
    String value = String.join(" ", texts(words.subList(1, words.size())));
    boolean joinable =
        value.matches("\\d{1,3}( \\d{3})+")
            || (value.matches("\\d+ %") && row.syntax().contains("%"));
    diagnostics.error(
        surplus.at(),
        "extra-words",
        "'" + row.name() + "' does not accept '" + surplus.text() + "'",
        "the line is read as '" + used + "'",
        joinable
            ? "write the value without spaces: " + row.name() + " " + value.replace(" ", "")
            : (row.name() + " " + row.syntax()).strip());
  }

  private static List<String> texts(List<Word> words) {
    return words.stream().map(Word::text).toList();
  }

  private static boolean hasQuote(TracedText line) {
    return line.text().indexOf('"') >= 0 || line.text().indexOf('\'') >= 0;
  }

  private <B> void lines(
      Keyword<?> row, Keyword.Shape.Lines<B> lines, B builder, List<Word> header) {
    if (header.size() > 1) {
      Word surplus = header.get(1);
      diagnostics.error(
          surplus.at(),
          "extra-words",
          "block '" + row.name() + "' takes no parameter '" + surplus.text() + "'",
          "it is ignored",
          "");
    }

    TracedText line = reader.next();
    boolean swallows = false;
    if (line != null && !LineReader.isOpen(line)) {
      swallows = true;
      diagnostics.error(
          header.get(0).at(),
          "missing-open-brace",
          "'{' is missing after '" + row.name() + "'",
          "the lines that follow, up to the next '}', are read as its content",
          lines.lineSyntax().isEmpty() ? "" : row.name() + " { " + lines.lineSyntax() + " }");
      reader.pushBack(line);
    }
    diagnostics.quiet(swallows);
    content(row, lines, builder, header, swallows);
    diagnostics.quiet(false);
  }

  /**
   * The lines of a block.
   *
   * @param swallows its brace is missing, and the lines may be keywords of the block around it
   */
  private <B> void content(
      Keyword<?> row,
      Keyword.Shape.Lines<B> lines,
      B builder,
      List<Word> header,
      boolean swallows) {
    TracedText line;
    int surplus = 0;
    int content = 0;
    while (true) {
      line = reader.next();
      if (line == null) {
        missingBraces += 1 + surplus;
        if (openBlock == null) {
          openBlock = header.get(0).at();
        }
        return;
      }
      if (LineReader.isClose(line)) {
        if (surplus == 0) {
          if (content == 0 && row.lineNeeded()) {
            diagnostics.error(
                header.get(0).at(),
                "empty-block",
                "block '" + row.name() + "' is empty",
                "",
                lines.lineSyntax());
          }
          return;
        }
        surplus--;
      } else if (LineReader.isOpen(line)) {
        surplus++;
        diagnostics.error(
            TextSpan.all(line),
            "unexpected-brace",
            "unexpected '{'",
            "ignored",
            "a line holds " + lines.lineSyntax());
      } else {
        if (beginsOutermost(line)) {
          unwind(line, row.name(), header.get(0).at());
          return;
        }
        List<Word> words = Tokenizer.plain(line, diagnostics);
        if (content++ == 0) {
          context.failed(
              builder, row.name()); // Should nothing come of it, the reason is reported here.
        }
        if (swallows && !words.isEmpty()) {
          context.failed(builder, words.get(0).text());
        }
        if (!words.isEmpty()) {
          lines.line().accept(builder, new Args(context, row.name(), "", words, 0));
        }
      }
    }
  }

  private <B, C> void namedLines(
      Keyword<?> row, Keyword.Shape.NamedLines<B, C> lines, B builder, List<Word> header) {
    Args args = new Args(context, row.name(), "", header, 1);
    C child = lines.open().apply(builder, args);
    if (child == null) {
      TracedText line = reader.next();
      if (line != null && LineReader.isOpen(line)) {
        skip();
      } else if (line != null) {
        reader.pushBack(line);
      }
      return;
    }
    lines(
        row,
        new Keyword.Shape.Lines<C>(lines.lineSyntax(), lines.line()),
        child,
        header.subList(0, 1));
    lines.close().close(builder, child, context);
  }

  private <B, C extends Values> void sub(
      Keyword<?> row, Keyword.Shape.Sub<B, C> sub, B builder, List<Word> header, int depth) {
    Args args = new Args(context, header.get(0).text(), "", header, 1);
    C child = depth >= ExpansionLimits.BLOCK_DEPTH ? null : sub.open().apply(builder, args);
    TracedText line = reader.next();
    boolean opened = line != null && LineReader.isOpen(line);
    if (!opened && line != null) {
      reader.pushBack(line);
    }
    if (child == null) {
      context.failed(builder, row.name());
      if (opened) {
        skip();
      }
      return;
    }
    Word surplus = args.peek();
    if (surplus != null) {
      diagnostics.lint(
          surplus.at(),
          "extra-words",
          "'" + header.get(0).text() + "' does not accept '" + surplus.text() + "'",
          "it is ignored",
          "");
    }
    if (!opened) {
      diagnostics.error(
          new TextSpan(
              header.get(0).line(), header.get(0).from(), header.get(header.size() - 1).to()),
          "missing-open-brace",
          "'{' is missing after '" + header.get(0).text() + "'",
          "the lines that follow are read as its content",
          "write '{' at the end of this line");
    }
    reader.expanded().opened(child);
    UnchangedBlocks<C> blocks = opened ? unchanged(sub.block()) : null;
    Place begin = blocks == null ? null : reader.place();
    if (blocks == null || begin == null || blocks.repeat(child, begin)) {
      body(sub.block(), child, depth + 1, args.line());
    } else {
      long remarks = context.remarks();
      body(sub.block(), child, depth + 1, args.line());
      BlockLines lines =
          context.remarks() == remarks ? BlockLines.between(begin, reader.place()) : null;
      if (lines != null) {
        blocks.remember(child, lines);
      }
    }
    sub.close().close(builder, child, context);
  }

  /** Null: blocks of this kind are always read. */
  @SuppressWarnings("unchecked") // each table stands beside the blocks of its own kind
  private <C extends Values> @Nullable UnchangedBlocks<C> unchanged(Block<C> table) {
    return (UnchangedBlocks<C>) unchanged.get(table);
  }

  /** Passes over a block whose opening brace has been read; the number of its lines. */
  private int skip() {
    int depth = 1;
    int lines = 0;
    while (depth > 0) {
      TracedText line = reader.next();
      if (line == null) {
        missingBraces += depth;
        return lines;
      }
      if (LineReader.isOpen(line)) {
        depth++;
      } else if (LineReader.isClose(line)) {
        depth--;
      } else if (beginsOutermost(line)) {
        unwind(line, "a block that was skipped", null);
        return lines;
      } else {
        lines++;
      }
    }
    return lines;
  }

  private <B extends Values> void unknown(
      Block<B> block, B builder, @Nullable Keyword<?> dialect, List<Word> words, TracedText line) {
    Word word = words.get(0);
    TracedText next = reader.next();
    boolean opens = next != null && LineReader.isOpen(next);
    String consequence;
    if (opens) {
      int from = line.lineOf(0);
      skip();
      TracedText last = reader.last();
      int to = last == null ? from : last.lineOf(0);
      consequence =
          to > from ? "the block is skipped, lines " + from + " to " + to : "the block is skipped";
    } else {
      if (next != null) {
        reader.pushBack(next);
      }
      consequence = "ignored";
    }
    // HAProxy's "option redispatch"
    Word name = word.text().equals("option") && words.size() == 2 ? words.get(1) : word;
    Suggestions.Meant meant = diagnostics.full() ? null : suggestions.meant(block, name.text());
    if (meant != null) {
      context.failed(builder, meant.keyword());
      if (words.size() > 1) {
        context.misnamed(meant.keyword(), words.get(1).text());
      }
    }
    diagnostics.error(
        new TextSpan(line, word.from(), word.to()),
        "unknown-keyword",
        "unknown keyword '" + word.text() + "'" + (block == root ? "" : " in " + block.name()),
        consequence,
        dialect != null
            ? dialect.dialect()
            : diagnostics.full() ? "" : suggestions.remedy(block, word.text(), meant));
  }
}
