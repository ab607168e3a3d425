package dev.sluice.config.diff;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A difference between two versions of a block, in the words of the file.
 *
 * @param at the line inside the block that it belongs to: {@code real_server 10.0.0.2:80}; empty:
 *     the block itself
 * @param what the line that differs: {@code weight}, {@code TCP_CHECK}, {@code virtual_ipaddress
 *     10.0.0.9}
 * @param how "added", "removed", "3 instead of 1", "changed"
 */
record Difference(String at, String what, String how) {
  static final String ADDED = "added";
  static final String REMOVED = "removed";
  static final String CHANGED = "changed";

  private static final int MOST = 4;

  /** Whether the new version lacks the line. */
  boolean lost() {
    return how.equals(REMOVED);
  }

  /** The line and its place inside the block. */
  String place() {
    return at.isEmpty() ? what : what + " of " + at;
  }

  /** All differences of a block with their places, however many they are. */
  static String allWords(List<Difference> of) {
    return of.stream()
        .map(d -> (d.at.isEmpty() ? "" : d.at + " ") + d.what + " " + d.how)
        .map(String::strip)
        .collect(Collectors.joining("; "));
  }

  /** The differences of a block in a few words; what many lines have in common is named once. */
  static String words(List<Difference> of) {
    Map<String, List<String>> places = new LinkedHashMap<>();
    of.forEach(d ->
        places.computeIfAbsent((d.what + " " + d.how).strip(), _ -> new ArrayList<>()).add(d.at));
    List<String> words = new ArrayList<>();
    places.forEach((text, at) -> {
      String first = at.getFirst();
      words.add(
          at.size() > 1
              ? text + " in " + at.size() + " places"
              : first.isEmpty() ? text : first + " " + text);
    });
    int more = words.size() - MOST;
    return String.join("; ", words.subList(0, Math.min(MOST, words.size())))
        + (more > 0 ? "; " + more + " more" : "");
  }
}
