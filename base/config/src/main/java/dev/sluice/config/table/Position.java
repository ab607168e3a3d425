package dev.sluice.config.table;

import dev.sluice.config.text.TextSpan;
import dev.sluice.config.text.TracedText;
import dev.sluice.config.text.Word;
import java.util.List;

/** The words of a line that messages point at, in less memory than the words themselves. */
record Position(
    TracedText text, int from, int keywordTo, int valueFrom, int valueTo, int endFrom, int to) {
  static Position of(List<Word> words) {
    Word keyword = words.getFirst();
    Word value = words.size() > 1 ? words.get(1) : keyword;
    Word end = words.getLast();
    return new Position(
        keyword.line().kept(),
        keyword.from(),
        keyword.to(),
        value.from(),
        value.to(),
        end.from(),
        end.to());
  }

  static Position of(TextSpan at) {
    return new Position(at.line(), at.from(), at.to(), at.from(), at.to(), at.from(), at.to());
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
