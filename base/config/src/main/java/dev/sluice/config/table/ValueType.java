package dev.sluice.config.table;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.linux.Addresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Parses a keyword's arguments into a value. A type also describes its syntax for the documentation
 * and for completion, and supplies valid and invalid examples for tests. {@link ValueTypes} has the
 * common types.
 *
 * @param <T> the type of the value
 */
public interface ValueType<T> {
  /** The syntax of the parameter: {@code 1..255}, {@code on|off}. Empty for a flag. */
  String syntax();

  /**
   * Returns whether the line is tokenized by the rules for scripts, with single quotes and
   * backslash escapes.
   */
  default boolean escaped() {
    return false;
  }

  /** Returns the part of the value that is secret for every keyword of this type. */
  default Secrecy secrecy() {
    return Secrecy.NONE;
  }

  /** Returns whether omitting the argument is an error. */
  default boolean required() {
    return true;
  }

  /** Parses the arguments. Returns null after reporting an invalid value. */
  @Nullable T read(LineArguments args);

  /**
   * Returns examples of valid arguments for tests, such as the minimum, the maximum and one of each
   * form.
   */
  default List<String> validExamples() {
    return List.of();
  }

  /**
   * Returns examples of invalid arguments for tests, such as values just out of bounds or of the
   * wrong kind.
   */
  default List<String> invalidExamples() {
    return List.of();
  }

  /** Formats a value in the file's syntax, to show a default. */
  default String text(Object value) {
    if (value instanceof Boolean on) {
      return on ? "on" : "off";
    }
    if (value instanceof Duration time) {
      return DurationValueType.decimal(time.toNanos() / 1000, 6);
    }
    return value instanceof InetAddress address ? Addresses.text(address) : value.toString();
  }

  /** Returns the fixed words that the type accepts, for completion in editors. */
  default List<String> choices() {
    return List.of();
  }
}
