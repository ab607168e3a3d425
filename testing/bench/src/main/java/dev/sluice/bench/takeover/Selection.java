package dev.sluice.bench.takeover;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The words of {@code --only} in the pairwise test: values of features, and kinds of events. */
record Selection(List<String> words) {
  /** The word for a value, such as {@code full-nat}. */
  static String word(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** All words that select something. */
  static List<String> knownWords() {
    return Stream.concat(
            Features.all(Family.IPV4).getFirst().values().stream().flatMap(Selection::siblings),
            Stream.of(Series.Action.values()).filter(action -> !action.isReversal()))
        .map(Selection::word)
        .toList();
  }

  /** Whether the value is named, or no value of its feature is. */
  boolean includes(Enum<?> value) {
    return words.contains(word(value))
        || siblings(value).map(Selection::word).noneMatch(words::contains);
  }

  private static Stream<Enum<?>> siblings(Enum<?> value) {
    return Stream.of(value.getDeclaringClass().getEnumConstants());
  }
}
