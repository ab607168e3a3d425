package dev.sluice.cli.command;

import java.util.Map;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/** The user who has started this command with sudo. */
public final class SudoUser {
  private static final Pattern ADVISED_CHANGE =
      Pattern.compile("(?<='|: )sluice (apply|edit|reload|rollback)\\b");

  private SudoUser() {}

  /** Returns the user's ID, or empty if there is no such user or it is root. */
  public static OptionalInt uid(Map<String, String> environment) {
    String uid = environment.getOrDefault("SUDO_UID", "0");
    return uid.matches("[1-9]\\d{0,9}") && Long.parseLong(uid) >> Integer.SIZE == 0
        ? OptionalInt.of(Integer.parseUnsignedInt(uid))
        : OptionalInt.empty();
  }

  /** For such a user, puts sudo before each change of the configuration that the text advises. */
  public static String adapt(String text, Map<String, String> environment) {
    return uid(environment).isEmpty() ? text : ADVISED_CHANGE.matcher(text).replaceAll("sudo $0");
  }
}
