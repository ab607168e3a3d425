package dev.sluice.api.command;

import java.util.Map;
import java.util.OptionalInt;

/** The user who has started this command with sudo. */
public final class SudoUser {
  private SudoUser() {}

  /** Returns the user's ID, or empty if there is no such user or it is root. */
  public static OptionalInt uid(Map<String, String> environment) {
    String uid = environment.getOrDefault("SUDO_UID", "0");
    return uid.matches("[1-9]\\d{0,9}") && Long.parseLong(uid) >> Integer.SIZE == 0
        ? OptionalInt.of(Integer.parseUnsignedInt(uid))
        : OptionalInt.empty();
  }
}
