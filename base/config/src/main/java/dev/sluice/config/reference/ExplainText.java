package dev.sluice.config.reference;

import dev.sluice.config.reference.KeywordArticle.Example;
import dev.sluice.config.reference.KeywordArticle.Fact;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Formats articles for {@code sluice check --explain}. */
final class ExplainText {
  private static final int WIDTH = 80;
  private static final int LABEL_WIDTH = 9;

  private static final Comparator<KeywordArticle> EXAMPLES_FIRST =
      Comparator.comparing(a -> a.example() == null);

  private ExplainText() {}

  /** Formats the articles of one keyword. Blocks in which it means the same share one entry. */
  static String of(List<KeywordArticle> articles) {
    Map<List<?>, List<KeywordArticle>> alike = new LinkedHashMap<>();
    for (KeywordArticle a : articles.stream().sorted(EXAMPLES_FIRST).toList()) {
      List<?> key = List.of(a.usage(), a.entry().meaning(), a.plainDefault(), a.clusterDefault());
      alike.computeIfAbsent(key, _ -> new ArrayList<>()).add(a);
    }
    return alike.values().stream().map(ExplainText::entry).collect(Collectors.joining("\n"));
  }

  private static String entry(List<KeywordArticle> alike) {
    KeywordArticle article = alike.getFirst();
    var out = new StringBuilder(article.usage()).append('\n');
    alike.forEach(a -> appendFact(out, new Fact("in", a.entry().blockPath())));
    appendFact(out, new Fact("meaning", article.entry().meaning()));
    article.facts().forEach(fact -> appendFact(out, fact));
    boolean inList = false;
    for (String paragraph : article.plainParagraphs()) {
      boolean item = paragraph.startsWith("- ");
      out.append(item && inList ? "" : "\n");
      appendWrapped(out, paragraph, item ? "    " : "  ");
      inList = item;
    }
    Example example = article.example();
    if (example != null) {
      out.append("\n  ")
          .append(article.exampleLabel())
          .append(":\n")
          .append(example.text().indent(4));
    }
    return out.toString();
  }

  /** A fact stays on one line, so that grep finds all of it. */
  private static void appendFact(StringBuilder out, Fact fact) {
    String gap = " ".repeat(Math.max(1, LABEL_WIDTH - fact.label().length()));
    out.append("  ").append(fact.label()).append(':').append(gap).append(fact.text()).append('\n');
  }

  private static void appendWrapped(StringBuilder out, String paragraph, String indent) {
    var line = new StringBuilder("  ");
    String gap = "";
    for (String word : paragraph.split(" ", -1)) {
      if (!gap.isEmpty() && line.length() + gap.length() + word.length() > WIDTH) {
        out.append(line).append('\n');
        line = new StringBuilder(indent);
        gap = "";
      }
      line.append(gap).append(word);
      gap = " ";
    }
    out.append(line).append('\n');
  }
}
