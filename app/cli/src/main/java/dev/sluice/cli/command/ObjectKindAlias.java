package dev.sluice.cli.command;

import java.util.ArrayList;
import java.util.List;

/**
 * Translates the kinds of object that a user names, as in {@code sluice drain server}, into the
 * names in the daemon's requests. The command line accepts {@code server} wherever the requests say
 * {@code real} (for real server).
 */
public final class ObjectKindAlias {
  private ObjectKindAlias() {}

  /** Returns the daemon's word for a kind of object. Words without an alias are unchanged. */
  public static String resolve(String word) {
    return switch (word) {
      case "server" -> "real";
      case "servers" -> "reals";
      default -> word;
    };
  }

  /** Lists kinds for a help text or an error, as in "server (or real), service or all". */
  public static String describe(List<String> kinds) {
    List<String> words = new ArrayList<>(kinds);
    for (String kind : kinds) {
      String resolved = resolve(kind);
      if (!resolved.equals(kind)) {
        words.remove(resolved);
        words.set(words.indexOf(kind), kind + " (or " + resolved + ")");
      }
    }
    String last = words.removeLast();
    return String.join(", ", words) + " or " + last;
  }
}
