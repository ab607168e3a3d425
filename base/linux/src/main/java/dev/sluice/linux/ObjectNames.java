package dev.sluice.linux;

import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The optional names of services and real servers. A name is never an identity: it selects all
 * objects that have it, and whatever is stored or sent to a peer uses addresses.
 */
public final class ObjectNames {
  /** Room for a Kubernetes namespace, a slash and a DNS name. */
  private static final int MAX_LENGTH = 320;

  private static final Pattern SYNTAX = Pattern.compile("\\w[\\w./-]*");
  private static final Pattern ADDRESS = Pattern.compile("[\\d./-]+|\\d+(\\.\\d+){3}/.*");

  private ObjectNames() {}

  /** Why a text cannot be a name; null: it can. */
  public static @Nullable String fault(String text) {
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

  /** Whether a typed text is a name, and therefore no address. */
  public static boolean isName(String text) {
    return fault(text) == null;
  }

  /** {@code web1 (192.0.2.21:80)}, or the address alone. */
  public static String label(@Nullable String name, Object address) {
    return name == null ? address.toString() : name + " (" + address + ")";
  }
}
