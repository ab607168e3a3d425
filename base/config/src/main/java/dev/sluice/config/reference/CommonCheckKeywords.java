package dev.sluice.config.reference;

import dev.sluice.config.KeywordDocs.Entry;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Finds the keywords that most health checks share, so that the manual's keyword reference can list
 * them once instead of under every check.
 */
final class CommonCheckKeywords {
  static final String HEADING = "Common check keywords";

  private static final List<String> SERVER = List.of("virtual_server", "real_server");
  private static final String LINK = "[common check keywords](#common-check-keywords)";

  /** Maps what more than half of the checks say about a keyword to the first check's article. */
  private final Map<List<String>, KeywordArticle> shared = new LinkedHashMap<>();

  /** Finds the common keywords among the articles of all blocks. */
  CommonCheckKeywords(List<List<KeywordArticle>> blocks) {
    List<List<KeywordArticle>> checks =
        blocks.stream()
            .filter(block -> inCheck(block.getFirst().entry()))
            .filter(block -> block.getFirst().entry().path().size() == SERVER.size() + 1)
            .toList();
    Map<List<String>, List<KeywordArticle>> variants = new LinkedHashMap<>();
    for (List<KeywordArticle> check : checks) {
      check.forEach(a -> variants.computeIfAbsent(variant(a), _ -> new ArrayList<>()).add(a));
    }
    variants.forEach((variant, articles) -> {
      if (2 * articles.size() > checks.size()) {
        shared.put(variant, articles.getFirst());
      }
    });
  }

  /** Whether a keyword belongs to a check, or to a block inside one. */
  static boolean inCheck(Entry entry) {
    List<String> path = entry.path();
    return path.size() > SERVER.size() && path.subList(0, SERVER.size()).equals(SERVER);
  }

  List<KeywordArticle> articles() {
    return List.copyOf(shared.values());
  }

  /** Returns whether the common keywords already say everything about this keyword of a check. */
  boolean covers(KeywordArticle article) {
    return inCheck(article.entry()) && shared.containsKey(variant(article));
  }

  /**
   * Returns a sentence that says which common keywords a block accepts, or an empty string if it
   * accepts none.
   */
  String describeAcceptedBy(List<KeywordArticle> block) {
    List<String> keywords = block.stream().map(a -> a.entry().keyword()).toList();
    List<String> common = shared.values().stream().map(a -> a.entry().keyword()).toList();
    List<String> taken = common.stream().filter(keywords::contains).toList();
    List<String> others = common.stream().filter(k -> !keywords.contains(k)).toList();
    if (taken.isEmpty() || !inCheck(block.getFirst().entry())) {
      return "";
    }
    if (others.isEmpty()) {
      return "The block takes all " + LINK + ".";
    }
    return taken.size() > others.size()
        ? "The block takes the " + LINK + " except " + list(others) + "."
        : "Of the " + LINK + ", the block takes only " + list(taken) + ".";
  }

  private static List<String> variant(KeywordArticle article) {
    return List.of(article.usage(), article.plainDefault(), article.entry().meaning());
  }

  private static String list(List<String> keywords) {
    return keywords.stream().collect(Collectors.joining("`, `", "`", "`"));
  }
}
