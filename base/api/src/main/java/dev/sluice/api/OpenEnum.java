package dev.sluice.api;

import java.util.List;
import java.util.Locale;

/**
 * An enum in a response to which later versions may add values. It lets the CLI read the response
 * of a newer daemon without failing.
 *
 * <p>The last constant of such an enum must be {@code UNRECOGNIZED}. It stands for every value that
 * this version does not know, and is printed as "unrecognized". No daemon sends it. It differs from
 * {@code UNKNOWN}, with which a daemon reports that it does not know a state.
 */
public interface OpenEnum {
  /** Returns the constant's Java name. {@link Enum} implements this method. */
  String name();

  /** Returns the name of this constant in JSON, in metrics and in messages. */
  default String wireName() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * Returns the constants that a daemon may send, which are all except {@code UNRECOGNIZED}, in
   * declaration order.
   */
  static <E extends OpenEnum> List<E> known(Class<E> type) {
    List<E> all = List.of(type.getEnumConstants());
    return all.subList(0, all.size() - 1);
  }

  /** Returns the constant with this wire name, or {@code UNRECOGNIZED} if there is none. */
  static <E extends OpenEnum> E of(Class<E> type, String wireName) {
    E[] constants = type.getEnumConstants();
    for (E constant : constants) {
      if (constant.wireName().equals(wireName)) {
        return constant;
      }
    }
    return constants[constants.length - 1];
  }
}
