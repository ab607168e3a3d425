package dev.sluice.api;

import java.util.List;
import java.util.Locale;

/**
 * A state in an answer, to which a later version may add words. Such an enum ends with the constant
 * {@code UNRECOGNIZED}, which stands for those words and is printed as "unrecognized". No daemon
 * sends it. It differs from {@code UNKNOWN}, by which a daemon says that it does not know a state.
 */
public interface OpenEnum {
  /** The constant's name. */
  String name();

  /** The word in JSON, metrics and texts. */
  default String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The constants that a daemon may send, in their order. */
  static <E extends OpenEnum> List<E> known(Class<E> type) {
    List<E> all = List.of(type.getEnumConstants());
    return all.subList(0, all.size() - 1);
  }

  /** The constant of a word. */
  static <E extends OpenEnum> E of(Class<E> type, String word) {
    E[] constants = type.getEnumConstants();
    for (E constant : constants) {
      if (constant.word().equals(word)) {
        return constant;
      }
    }
    return constants[constants.length - 1];
  }
}
