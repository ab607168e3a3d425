package dev.sluice.linux;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Validates and formats the optional names that an operator can give to services and real servers,
 * such as {@code web1}. A name is not an identity: it selects all objects that have it, and stored
 * state and messages to peers always use addresses.
 */
public final class ObjectNames {
  /**
   * The maximum length of a name, which is enough for a Kubernetes namespace, a slash and a DNS
   * name.
   */
  private static final int MAX_LENGTH = 320;

  private static final Pattern SYNTAX = Pattern.compile("\\w[\\w./-]*");
  private static final Pattern ADDRESS = Pattern.compile("[\\d./-]+|\\d+(\\.\\d+){3}/.*");

  private ObjectNames() {}

  /** Returns why a text is not a valid name, or null if it is valid. */
  public static @Nullable String validationError(String text) {
    if (text.length() > MAX_LENGTH) {
      return "a name has at most " + MAX_LENGTH + " characters";
    }
    if (!SYNTAX.matcher(text).matches()) {
      return "a name begins with a letter, a digit or _, and may also contain . - and /";
    }
    return ADDRESS.matcher(text).matches()
        ? "a name must not look like a number or an address"
        : null;
  }

  /** Returns whether a text is a valid name. A valid name can never be read as an address. */
  public static boolean isName(String text) {
    return validationError(text) == null;
  }

  /**
   * Formats a label such as {@code web1 (192.0.2.21:80)}, or only the address if the name is null.
   */
  public static String label(@Nullable String name, Object address) {
    return name == null ? address.toString() : name + " (" + address + ")";
  }
}
