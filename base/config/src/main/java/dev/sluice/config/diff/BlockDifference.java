package dev.sluice.config.diff;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * One difference between two versions of a block, described with the keywords of the configuration
 * file.
 *
 * @param at the inner block that contains the line, such as {@code real_server 10.0.0.2:80}; empty
 *     for the block itself
 * @param what the line that differs, such as {@code weight}, {@code TCP_CHECK} or {@code
 *     virtual_ipaddress 10.0.0.9}
 * @param how the kind of change: "added", "removed", "changed", or a text such as "3 instead of 1"
 */
record BlockDifference(String at, String what, String how) {
  static final String ADDED = "added";
  static final String REMOVED = "removed";
  static final String CHANGED = "changed";

  private static final int MAX_LISTED = 4;

  /** Whether the new version lacks the line. */
  boolean lost() {
    return how.equals(REMOVED);
  }

  /** The line and its place inside the block. */
  String location() {
    return at.isEmpty() ? what : what + " of " + at;
  }

  /** All differences of a block with their places, however many they are. */
  static String describeAll(List<BlockDifference> of) {
    return of.stream()
        .map(d -> (d.at.isEmpty() ? "" : d.at + " ") + d.what + " " + d.how)
        .map(String::strip)
        .collect(Collectors.joining("; "));
  }

  /**
   * Summarizes a block's differences. A change that occurs in several inner blocks is listed once,
   * with a count.
   */
  static String summarize(List<BlockDifference> of) {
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
    int more = words.size() - MAX_LISTED;
    return String.join("; ", words.subList(0, Math.min(MAX_LISTED, words.size())))
        + (more > 0 ? "; " + more + " more" : "");
  }
}
