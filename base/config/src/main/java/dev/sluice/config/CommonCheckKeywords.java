package dev.sluice.config;

import dev.sluice.config.KeywordDocs.Entry;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Finds the keywords that most health checks share, so that the manual's keyword reference can list
 * them once instead of under every check. Used by {@link KeywordDocs#markdown}.
 */
final class CommonCheckKeywords {
  static final String HEADING = "Common check keywords";

  private static final List<String> SERVER = List.of("virtual_server", "real_server");
  private static final String LINK = "[common check keywords](#common-check-keywords)";

  /** Maps a keyword to its table row, for the rows that more than half of the checks share. */
  private final Map<String, String> rows = new LinkedHashMap<>();

  /**
   * Finds the common keywords.
   *
   * @param blocks the keywords of every block
   * @param row formats a keyword as a Markdown table row
   */
  CommonCheckKeywords(Collection<List<Entry>> blocks, Function<Entry, String> row) {
    List<List<Entry>> checks =
        blocks.stream()
            .filter(block -> inCheck(block) && block.getFirst().path().size() == SERVER.size() + 1)
            .toList();
    Map<String, Map<String, Integer>> variants = new LinkedHashMap<>();
    for (List<Entry> check : checks) {
      for (Entry entry : check) {
        variants
            .computeIfAbsent(entry.keyword(), _ -> new LinkedHashMap<>())
            .merge(row.apply(entry), 1, Integer::sum);
      }
    }
    variants.forEach((keyword, counts) ->
        counts.entrySet().stream()
            .filter(variant -> 2 * variant.getValue() > checks.size())
            .forEach(variant -> rows.put(keyword, variant.getKey())));
  }

  /** Whether a block is a check, or inside one. */
  static boolean inCheck(List<Entry> block) {
    List<String> path = block.getFirst().path();
    return path.size() > SERVER.size() && path.subList(0, SERVER.size()).equals(SERVER);
  }

  Collection<String> rows() {
    return rows.values();
  }

  /**
   * Returns a sentence that says which common keywords a block accepts, or an empty string if it
   * accepts none.
   */
  String describeAcceptedBy(List<Entry> block) {
    List<String> keywords = block.stream().map(Entry::keyword).toList();
    List<String> taken = rows.keySet().stream().filter(keywords::contains).toList();
    List<String> others = rows.keySet().stream().filter(k -> !keywords.contains(k)).toList();
    if (taken.isEmpty()) {
      return "";
    }
    if (others.isEmpty()) {
      return "Takes all " + LINK + ".";
    }
    return taken.size() > others.size()
        ? "Takes the " + LINK + " except " + list(others) + "."
        : "Of the " + LINK + ", it takes only " + list(taken) + ".";
  }

  private static String list(List<String> keywords) {
    return keywords.stream().collect(Collectors.joining("`, `", "`", "`"));
  }
}
