package dev.sluice.config.table;

import dev.sluice.config.SourcePosition;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.BlockSourceRange;
import dev.sluice.config.text.BlockSourceRange.Location;
import dev.sluice.config.text.ConfigPreprocessor;
import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.DiagnosticCollector;
import dev.sluice.config.text.ExpansionLimits;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.Tokenizer;
import dev.sluice.config.text.TracedText;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A table-driven recursive parser for the configuration. It takes lines from the {@link
 * ConfigPreprocessor}, looks up each line's keyword in the current {@link KeywordTable} table, and
 * stores the value in the block's builder or descends into a nested block. No keyword is hard-coded
 * here. An instance serves one parse, on the caller's thread.
 *
 * <p>The parser recovers from errors. An unknown keyword that opens a block causes one diagnostic,
 * and the whole block is skipped. Any other surplus brace is ignored, and the lines after it belong
 * to the enclosing block, as in keepalived. When a top-level block begins inside another block, the
 * parser reports a missing brace and closes the open blocks.
 */
public final class ConfigParser {
  private final ParseContext context;
  private final ConfigPreprocessor reader;
  private final DiagnosticCollector diagnostics;
  private final KeywordTable<?> root;
  private final KeywordSuggester suggestions;
  private final java.util.Set<String> topLevelOnlyKeywords = new java.util.HashSet<>();
  private final Map<KeywordTable<?>, ParsedBlockCache<?>> unchanged;

  /** Whether the open blocks are being closed because a top-level block has begun inside them. */
  private boolean unwinding;

  private int missingBraces;
  private int untrustedBlockCount;

  /**
   * The number of open blocks that only sluice supports. Inside them, the parser need not imitate
   * keepalived's handling of errors.
   */
  private int openSluiceBlocks;

  /** The header of the block that was still open at the end of the file. */
  private @Nullable TextSpan openBlock;

  /** The header of the block that is being parsed. */
  private @Nullable TextSpan innermost;

  /**
   * Creates a parser.
   *
   * @param unchanged the caches of blocks from earlier parses, keyed by their keyword table
   */
  public ConfigParser(
      ParseContext context,
      KeywordTable<?> root,
      Map<KeywordTable<?>, ParsedBlockCache<?>> unchanged) {
    this.unchanged = unchanged;
    this.context = context;
    this.reader = context.reader();
    this.diagnostics = context.diagnostics();
    this.root = root;
    this.suggestions = new KeywordSuggester(root);
  }

  /** Parses the whole configuration into the root builder. */
  public <R extends ParsedValues> void parse(KeywordTable<R> table, R builder) {
    findTopLevelOnlyKeywords();
    parseBody(table, builder, 0, null);
    diagnostics.beginBlock();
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

  private <B extends ParsedValues> void parseBody(
      KeywordTable<B> block, B builder, int depth, @Nullable TextSpan opened) {
    TextSpan around = innermost;
    innermost = opened;
    parseContent(block, builder, depth, opened);
    innermost = around;
  }

  private <B extends ParsedValues> void parseContent(
      KeywordTable<B> block, B builder, int depth, @Nullable TextSpan opened) {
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
      if (ConfigPreprocessor.isOpen(line)) {
        surplus++;
        diagnostics.error(
            TextSpan.all(line),
            "unexpected-brace",
            "unexpected '{'",
            "ignored",
            "remove it: the line before it does not begin a block");
      } else if (ConfigPreprocessor.isClose(line)) {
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
        parseLine(block, builder, line, depth);
      }
      if (unwinding) {
        if (depth > 0) {
          return; // A top-level block has begun, so this block ends here.
        }
        unwinding = false;
      }
    }
  }

  /** Collects the block keywords that are valid only at the top level. */
  private void findTopLevelOnlyKeywords() {
    java.util.Set<String> inner = new java.util.HashSet<>();
    collectNestedBlockNames(root, new java.util.HashSet<>(), inner);
    for (Keyword<?> row : root.rows()) {
      if (row.isBlock() && !inner.contains(row.name())) {
        topLevelOnlyKeywords.add(row.name());
      }
    }
  }

  private static void collectNestedBlockNames(
      KeywordTable<?> block, java.util.Set<KeywordTable<?>> visited, java.util.Set<String> into) {
    for (Keyword<?> row : block.rows()) {
      KeywordTable<?> table = row.block();
      if (table != null && visited.add(table)) {
        table.rows().stream().filter(Keyword::isBlock).forEach(inner -> into.add(inner.name()));
        collectNestedBlockNames(table, visited, into);
      }
    }
  }

  /**
   * Returns whether this line begins a block that is valid only at the top level. It peeks at the
   * next line for the opening brace.
   */
  private boolean beginsTopLevelBlock(TracedText line) {
    String text = line.text();
    int end = 0;
    while (end < text.length() && text.charAt(end) != ' ' && text.charAt(end) != '\t') {
      end++;
    }
    if (!topLevelOnlyKeywords.contains(text.substring(0, end))) {
      return false;
    }
    TracedText next = reader.next();
    if (next != null) {
      reader.pushBack(next);
    }
    return next != null && ConfigPreprocessor.isOpen(next);
  }

  /**
   * Reports a missing closing brace, and makes the parser return to the top level and read this
   * line again there.
   *
   * @param open the start of the innermost open block, or null if that block was being skipped
   */
  private void closeOpenBlocks(TracedText line, String what, @Nullable TextSpan open) {
    unwinding = true;
    reader.pushBack(line);
    TextSpan at = TextSpan.all(line);
    diagnostics.error(
        at,
        "missing-close-brace",
        "a '}' is missing before this line: "
            + what
            + describeBlockStart(open, at)
            + " is still open",
        "the open blocks end here",
        "close them, or move this block out of them");
  }

  /**
   * Returns a phrase such as " of line 12" that locates an open block. The phrase includes the file
   * name if the error was noticed in another file.
   */
  private static String describeBlockStart(@Nullable TextSpan open, TextSpan seen) {
    if (open == null) {
      return "";
    }
    SourcePosition begin = DiagnosticCollector.position(open);
    return begin.file().equals(DiagnosticCollector.position(seen).file())
        ? " of line " + begin.line()
        : " of " + begin.file() + ":" + begin.line();
  }

  private <B extends ParsedValues> void parseLine(
      KeywordTable<B> block, B builder, TracedText line, int depth) {
    List<ConfigToken> tokens = Tokenizer.plain(line, diagnostics);
    if (tokens.isEmpty()) {
      return;
    }
    ConfigToken first = tokens.get(0);
    Keyword<?> row = block.find(first.text());
    // A top-level keyword may also be a mere reference, as in 'vrrp_instance NAME'. Only a
    // following brace makes it a block.
    if ((row == null || topLevelOnlyKeywords.contains(row.name()))
        && depth > 0
        && beginsTopLevelBlock(line)) {
      if (openSluiceBlocks == 0 || !skipWronglyNested(block, builder, first)) {
        closeOpenBlocks(line, block.name(), innermost);
      }
      return;
    }
    if (row == null || !row.dialect().isEmpty()) {
      reportUnknownKeyword(block, builder, row, tokens, line);
      return;
    }
    if (reader.isUntrusted() && !checkAllowedInUntrustedText(row, first, depth)) {
      return;
    }
    if (depth == 0 && row.isBlock()) {
      diagnostics.beginBlock();
    }
    reportKeywordStatus(row, first);
    switch (block.shapeOf(row)) {
      case Keyword.Shape.Line<B, ?> values -> parseValues(row, values, builder, tokens, line);
      case Keyword.Shape.Lines<B> lines -> parseListBlock(row, lines, builder, tokens);
      case Keyword.Shape.NamedLines<B, ?> lines -> parseNamedListBlock(row, lines, builder, tokens);
      case Keyword.Shape.Sub<B, ?> sub -> {
        int before = openSluiceBlocks;
        openSluiceBlocks += row.isSluiceOnly() ? 1 : 0;
        parseNestedBlock(row, sub, builder, tokens, depth);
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
  private <B extends ParsedValues> boolean skipWronglyNested(
      KeywordTable<B> around, B builder, ConfigToken name) {
    TracedText brace = reader.next();
    TracedText first = reader.next();
    String keyword = first == null ? "" : first.text().split("[ \t]", 2)[0];
    if (first != null) {
      reader.pushBack(first);
    }
    Keyword<?> meant = around.find(keyword);
    Keyword<?> nested = root.find(name.text());
    KeywordTable<?> table = nested == null ? null : nested.block();
    if (meant == null || table == null || table.find(keyword) != null) {
      if (brace != null) {
        reader.pushBack(brace);
      }
      return false;
    }
    skipBlock();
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

  /**
   * Checks that untrusted text consists of a single block and uses only keywords that are allowed
   * there. Reports a violation and returns false.
   */
  private boolean checkAllowedInUntrustedText(Keyword<?> row, ConfigToken token, int depth) {
    if (!row.isAllowedInUntrustedText()) {
      reader.refuse(
          token.at(),
          "'" + token.text() + "' is only allowed in the configuration file",
          "a block that is added at runtime cannot use scripts, files or other blocks");
      return false;
    }
    if (depth == 0 && ++untrustedBlockCount > 1) {
      reader.refuse(token.at(), "a second block begins here", "send each block on its own");
      return false;
    }
    return true;
  }

  private void reportKeywordStatus(Keyword<?> row, ConfigToken token) {
    if (row.deprecatedNames().contains(token.text())) {
      diagnostics.warning(
          token.at(),
          "deprecated",
          "'" + token.text() + "' is an old name",
          "it is accepted",
          "write '" + row.name() + "'");
    }
    if (!row.deprecation().isEmpty()) {
      diagnostics.warning(
          token.at(),
          "deprecated",
          "'" + token.text() + "' is deprecated",
          "it is accepted",
          row.deprecation());
    }
    if (row.support() == Keyword.Support.NO_EFFECT) {
      context.noEffect(
          token.at(),
          "'" + token.text() + "'",
          "'sluice check --explain " + row.name() + "' says why");
    }
  }

  private <B, T> void parseValues(
      Keyword<?> row,
      Keyword.Shape.Line<B, T> values,
      B builder,
      List<ConfigToken> plain,
      TracedText line) {
    ValueType<T> type = values.type();
    List<ConfigToken> tokens = type.escaped() ? Tokenizer.escaped(line, diagnostics) : plain;
    if (tokens.isEmpty()) {
      return;
    }
    if (tokens.size() == 1 && row.absenceTolerated() && hasQuote(line)) {
      return; // An unmatched quote took the parameter away; it has been reported.
    }
    if (tokens.size() == 1 && type.required() && row.absenceTolerated()) {
      diagnostics.error(
          tokens.get(0).at(),
          "missing-parameter",
          "'" + row.name() + "' is missing its parameter: " + type.syntax(),
          "ignored",
          "");
      return;
    }
    if (tokens.size() == 1 && plain.size() == 1 && type.escaped() && hasQuote(line)) {
      return; // An unmatched quote took the parameter away; it has been reported.
    }
    LineArguments args = new LineArguments(context, row.name(), row.fallback(), tokens, 1);
    T value = type.read(args);
    if (value == null) {
      context.failed(builder, row.name());
    } else {
      values.set().set(builder, value, args);
      ConfigToken surplus = args.peek();
      if (surplus != null && row.secrecy() != Secrecy.NONE) {
        diagnostics.lint(
            surplus.at(),
            "extra-words",
            "'" + row.name() + "' takes one word, but there are more",
            "they are ignored",
            row.name() + " \"all of them in quotes\"");
      } else if (surplus != null && continuesNumber(row, surplus)) {
        reportSplitNumber(row, tokens, surplus);
      } else if (surplus != null) {
        diagnostics.lint(
            surplus.at(),
            "extra-words",
            "'" + row.name() + "' does not accept '" + surplus.text() + "'",
            "the line applies without that word",
            type.escaped()
                ? row.name()
                    + " \""
                    + String.join(" ", texts(tokens.subList(1, tokens.size())))
                    + '"'
                : UnitSuffixAdvice.of(row.name(), type.syntax(), texts(tokens), value)
                    .orElse(type.syntax().isEmpty() ? "" : row.name() + " " + type.syntax()));
      }
    }
  }

  /**
   * Returns whether an extra token continues a number, as in {@code 10 000} or {@code 50 %}, which
   * is an error. This applies only to sluice's own keywords; keepalived silently accepts such lines
   * for its keywords, so those get a warning.
   */
  private boolean continuesNumber(Keyword<?> row, ConfigToken surplus) {
    return (openSluiceBlocks > 0 || row.isSluiceOnly()) && surplus.text().matches("[0-9%].*");
  }

  private void reportSplitNumber(Keyword<?> row, List<ConfigToken> tokens, ConfigToken surplus) {
    String used = String.join(" ", texts(tokens.subList(0, tokens.indexOf(surplus))));
    String value = String.join(" ", texts(tokens.subList(1, tokens.size())));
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

  private static List<String> texts(List<ConfigToken> tokens) {
    return tokens.stream().map(ConfigToken::text).toList();
  }

  private static boolean hasQuote(TracedText line) {
    return line.text().indexOf('"') >= 0 || line.text().indexOf('\'') >= 0;
  }

  private <B> void parseListBlock(
      Keyword<?> row, Keyword.Shape.Lines<B> lines, B builder, List<ConfigToken> header) {
    if (header.size() > 1) {
      ConfigToken surplus = header.get(1);
      diagnostics.error(
          surplus.at(),
          "extra-words",
          "block '" + row.name() + "' takes no parameter '" + surplus.text() + "'",
          "it is ignored",
          "");
    }

    TracedText line = reader.next();
    boolean braceMissing = false;
    if (line != null && !ConfigPreprocessor.isOpen(line)) {
      braceMissing = true;
      diagnostics.error(
          header.get(0).at(),
          "missing-open-brace",
          "'{' is missing after '" + row.name() + "'",
          "the lines that follow, up to the next '}', are read as its content",
          lines.lineSyntax().isEmpty() ? "" : row.name() + " { " + lines.lineSyntax() + " }");
      reader.pushBack(line);
    }
    diagnostics.quiet(braceMissing);
    parseContent(row, lines, builder, header, braceMissing);
    diagnostics.quiet(false);
  }

  /**
   * Parses the lines of a block that contains data instead of keywords.
   *
   * @param braceMissing whether the opening brace is missing, so that the lines may be keywords of
   *     the enclosing block
   */
  private <B> void parseContent(
      Keyword<?> row,
      Keyword.Shape.Lines<B> lines,
      B builder,
      List<ConfigToken> header,
      boolean braceMissing) {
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
      if (ConfigPreprocessor.isClose(line)) {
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
      } else if (ConfigPreprocessor.isOpen(line)) {
        surplus++;
        diagnostics.error(
            TextSpan.all(line),
            "unexpected-brace",
            "unexpected '{'",
            "ignored",
            "a line holds " + lines.lineSyntax());
      } else {
        if (beginsTopLevelBlock(line)) {
          closeOpenBlocks(line, row.name(), header.get(0).at());
          return;
        }
        List<ConfigToken> tokens = Tokenizer.plain(line, diagnostics);
        if (content++ == 0) {
          context.failed(
              // The block is not empty, so later validation must not report it as missing.
              builder, row.name());
        }
        if (braceMissing && !tokens.isEmpty()) {
          context.failed(builder, tokens.get(0).text());
        }
        if (!tokens.isEmpty()) {
          lines.line().accept(builder, new LineArguments(context, row.name(), "", tokens, 0));
        }
      }
    }
  }

  private <B, C> void parseNamedListBlock(
      Keyword<?> row, Keyword.Shape.NamedLines<B, C> lines, B builder, List<ConfigToken> header) {
    LineArguments args = new LineArguments(context, row.name(), "", header, 1);
    C child = lines.open().apply(builder, args);
    if (child == null) {
      TracedText line = reader.next();
      if (line != null && ConfigPreprocessor.isOpen(line)) {
        skipBlock();
      } else if (line != null) {
        reader.pushBack(line);
      }
      return;
    }
    parseListBlock(
        row,
        new Keyword.Shape.Lines<C>(lines.lineSyntax(), lines.line()),
        child,
        header.subList(0, 1));
    lines.close().close(builder, child, context);
  }

  private <B, C extends ParsedValues> void parseNestedBlock(
      Keyword<?> row, Keyword.Shape.Sub<B, C> sub, B builder, List<ConfigToken> header, int depth) {
    LineArguments args = new LineArguments(context, header.get(0).text(), "", header, 1);
    C child = depth >= ExpansionLimits.MAX_BLOCK_DEPTH ? null : sub.open().apply(builder, args);
    TracedText line = reader.next();
    boolean opened = line != null && ConfigPreprocessor.isOpen(line);
    if (!opened && line != null) {
      reader.pushBack(line);
    }
    if (child == null) {
      context.failed(builder, row.name());
      if (opened) {
        skipBlock();
      }
      return;
    }
    ConfigToken surplus = args.peek();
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
    context.opened(child, depth);
    ParsedBlockCache<C> blocks = opened ? unchanged(sub.block()) : null;
    Location begin = blocks == null ? null : reader.location();
    if (blocks == null || begin == null || blocks.restore(child, begin)) {
      parseBody(sub.block(), child, depth + 1, args.line());
    } else {
      long remarks = context.remarkCount();
      parseBody(sub.block(), child, depth + 1, args.line());
      BlockSourceRange lines =
          context.remarkCount() == remarks
              ? BlockSourceRange.between(begin, reader.location())
              : null;
      if (lines != null) {
        blocks.remember(child, lines);
      }
    }
    sub.close().close(builder, child, context);
  }

  /** Returns the cache for blocks of this kind, or null if they are always parsed. */
  @SuppressWarnings("unchecked") // each table is mapped to the cache for its own builder type
  private <C extends ParsedValues> @Nullable ParsedBlockCache<C> unchanged(KeywordTable<C> table) {
    return (ParsedBlockCache<C>) unchanged.get(table);
  }

  /** Skips a block whose opening brace has been read, and returns the number of its lines. */
  private int skipBlock() {
    int depth = 1;
    int lines = 0;
    while (depth > 0) {
      TracedText line = reader.next();
      if (line == null) {
        missingBraces += depth;
        return lines;
      }
      if (ConfigPreprocessor.isOpen(line)) {
        depth++;
      } else if (ConfigPreprocessor.isClose(line)) {
        depth--;
      } else if (beginsTopLevelBlock(line)) {
        closeOpenBlocks(line, "a block that was skipped", null);
        return lines;
      } else {
        lines++;
      }
    }
    return lines;
  }

  private <B extends ParsedValues> void reportUnknownKeyword(
      KeywordTable<B> block,
      B builder,
      @Nullable Keyword<?> dialect,
      List<ConfigToken> tokens,
      TracedText line) {
    ConfigToken token = tokens.get(0);
    TracedText next = reader.next();
    boolean opens = next != null && ConfigPreprocessor.isOpen(next);
    String consequence;
    if (opens) {
      int from = line.lineOf(0);
      skipBlock();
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
    // For HAProxy's syntax, such as "option redispatch", the suggestion is based on the second
    // token.
    ConfigToken name = token.text().equals("option") && tokens.size() == 2 ? tokens.get(1) : token;
    KeywordSuggester.Match meant =
        diagnostics.isFull() ? null : suggestions.findMatch(block, name.text());
    if (meant != null) {
      context.failed(builder, meant.keyword());
      if (tokens.size() > 1) {
        context.misnamed(meant.keyword(), tokens.get(1).text());
      }
    }
    diagnostics.error(
        new TextSpan(line, token.from(), token.to()),
        "unknown-keyword",
        "unknown keyword '" + token.text() + "'" + (block == root ? "" : " in " + block.name()),
        consequence,
        dialect != null
            ? dialect.dialect()
            : diagnostics.isFull() ? "" : suggestions.remedy(block, token.text(), meant));
  }
}
