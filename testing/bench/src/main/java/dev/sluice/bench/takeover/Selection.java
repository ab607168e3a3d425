package dev.sluice.bench.takeover;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * The filter that {@code --only} sets for the pairwise test. Its names select values of {@link
 * Features}, such as {@code full-nat}, and kinds of events. If no value of a feature is named, all
 * of its values are selected.
 */
record Selection(List<String> names) {
  /** The word for a value, such as {@code full-nat}. */
  static String optionName(Enum<?> value) {
    return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** All words that select something. */
  static List<String> knownNames() {
    return Stream.concat(
            Features.all(Family.IPV4).getFirst().values().stream().flatMap(Selection::siblings),
            Stream.of(Series.Action.values()).filter(action -> !action.isReversal()))
        .map(Selection::optionName)
        .toList();
  }

  /** Whether the value is named, or no value of its feature is. */
  boolean includes(Enum<?> value) {
    return names.contains(optionName(value))
        || siblings(value).map(Selection::optionName).noneMatch(names::contains);
  }

  private static Stream<Enum<?>> siblings(Enum<?> value) {
    return Stream.of(value.getDeclaringClass().getEnumConstants());
  }
}
