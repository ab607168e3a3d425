package dev.sluice.config.table;

import dev.sluice.config.text.ConfigToken;
import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.TracedText;
import java.util.List;

/**
 * The offsets of a line's keyword, first argument and last token. {@link ParsedValues} keeps one
 * for each line, so that later diagnostics can point at these tokens. It needs less memory than the
 * tokens themselves.
 */
record LineTokenOffsets(
    TracedText text, int from, int keywordTo, int valueFrom, int valueTo, int endFrom, int to) {
  static LineTokenOffsets of(List<ConfigToken> tokens) {
    ConfigToken keyword = tokens.getFirst();
    ConfigToken value = tokens.size() > 1 ? tokens.get(1) : keyword;
    ConfigToken end = tokens.getLast();
    return new LineTokenOffsets(
        keyword.line().compact(),
        keyword.from(),
        keyword.to(),
        value.from(),
        value.to(),
        end.from(),
        end.to());
  }

  static LineTokenOffsets of(TextSpan at) {
    return new LineTokenOffsets(
        at.line(), at.from(), at.to(), at.from(), at.to(), at.from(), at.to());
  }

  TextSpan keyword() {
    return new TextSpan(text, from, keywordTo);
  }

  TextSpan value() {
    return new TextSpan(text, valueFrom, valueTo);
  }

  TextSpan end() {
    return new TextSpan(text, endFrom, to);
  }

  TextSpan line() {
    return new TextSpan(text, from, to);
  }
}
