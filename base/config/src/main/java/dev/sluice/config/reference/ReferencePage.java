package dev.sluice.config.reference;

import dev.sluice.config.KeywordDocs.Entry;
import dev.sluice.config.KeywordDocs.Status;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.reference.KeywordArticle.Example;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes the manual's keyword reference in Markdown. Each block is a chapter. In a chapter, each
 * keyword with an example gets a section, and the other keywords share a table.
 */
final class ReferencePage {
  private static final String INTRODUCTION =
      """
      # Configuration

      This page lists every keyword that sluice reads, block by block. The common keywords have a
      section with an example, and the others have a row in their block's table.
      `sluice check --explain KEYWORD` and `man sluice.conf` show the same text. The page is
      generated from the parser, and so are its defaults.

      """;

  private static final String NOTATION =
      """

      ## Notation

      | Notation | Meaning |
      |---|---|
      | `NAME`, `ADDRESS` | A value that you choose. |
      | `[X]`, `X\\|Y`, `X…` | X is optional; either X or Y; one or more X. |
      | `1..255` | A number in this range. |
      | `0..1000 s`, `1..4294967 ms` | A time in seconds or milliseconds. Write only the number. |
      | `[on\\|off]` | A switch. The keyword alone means `on`. |
      | — | The keyword is accepted and has no effect. `sluice check` names those of a file. |
      | sluice only | keepalived does not know the keyword. In a file that both programs read, begin the line with `@sluice`. |
      | Since 2.3 | keepalived has had the keyword since that version. |
      | Secret | sluice masks this part of the value in its output. |

      Values are parsed as keepalived parses them. Anything after a single address, such as the
      `/24` of `10.0.0.2/24`, is ignored. A number followed by punctuation or `s` (`80;`, `5s`) is
      reported but accepted, except for `priority`, `advert_int` and `virtual_router_id`. Text is
      kept byte for byte, whatever its encoding.

      ## Defaults of a cluster

      A file without a [`cluster` block](#cluster) follows keepalived. The block changes the
      following defaults. To see the result for your file, run `sluice check --expand FILE`.

      | Keyword | Block | Without a `cluster` block | With a `cluster` block |
      |---|---|---|---|
      """;

  private static final String COMMON_INTRODUCTION =
      "Most checks take these keywords. A check's own table repeats a keyword only where it"
          + " differs. If a check lacks a timing keyword such as `retry` or `rise`, the value in its"
          + " `real_server` applies, then the value in its `virtual_server`, and only then the"
          + " default.";

  /**
   * The part of the page about one block.
   *
   * @param opener the keyword that opens the block, or null if no single keyword does
   */
  private record Chapter(
      String heading,
      @Nullable KeywordArticle opener,
      String introduction,
      List<KeywordArticle> articles) {}

  private final List<Chapter> chapters = new ArrayList<>();

  /** The headings of the chapters and sections, by {@link #subject}. */
  private final Map<List<String>, String> headings = new HashMap<>();

  private final StringBuilder out = new StringBuilder();

  /** Plans the page for the articles of each block. The first block is the top level. */
  ReferencePage(List<List<KeywordArticle>> blocks) {
    var common = new CommonCheckKeywords(blocks);
    chapters.add(new Chapter("Top level", null, "", blocks.getFirst()));
    for (List<KeywordArticle> block : blocks.subList(1, blocks.size())) {
      Entry first = block.getFirst().entry();
      if (CommonCheckKeywords.inCheck(first) && !hasChapter(CommonCheckKeywords.HEADING)) {
        chapters.add(
            new Chapter(CommonCheckKeywords.HEADING, null, COMMON_INTRODUCTION, common.articles()));
      }
      // HTTP_GET and SSL_GET have the same url block, which needs only one chapter.
      String name = first.path().getLast();
      if (!hasChapter(name)) {
        KeywordArticle opener = openerOf(first.path(), blocks);
        List<KeywordArticle> own = block.stream().filter(a -> !common.covers(a)).toList();
        chapters.add(new Chapter(name, opener, common.describeAcceptedBy(block), own));
        headings.put(subject(opener), name);
      }
    }
    nameSections();
  }

  private static KeywordArticle openerOf(List<String> path, List<List<KeywordArticle>> blocks) {
    return blocks.stream()
        .flatMap(List::stream)
        .filter(a -> a.entry().keyword().equals(path.getLast()))
        .filter(a -> a.entry().path().equals(path.subList(0, path.size() - 1)))
        .findFirst()
        .orElseThrow();
  }

  private boolean hasChapter(String heading) {
    return chapters.stream().anyMatch(chapter -> chapter.heading().equals(heading));
  }

  /** A section's heading is its keyword. It also names the block if the keyword is ambiguous. */
  private void nameSections() {
    List<KeywordArticle> all = chapters.stream().flatMap(c -> sectionsOf(c).stream()).toList();
    for (KeywordArticle article : all) {
      String keyword = article.entry().keyword();
      boolean ambiguous =
          hasChapter(keyword)
              || all.stream().filter(a -> a.entry().keyword().equals(keyword)).count() > 1;
      headings.put(
          subject(article),
          ambiguous ? keyword + " in " + article.entry().path().getLast() : keyword);
    }
  }

  /** Returns what identifies a keyword across the blocks in which it means the same. */
  private static List<String> subject(KeywordArticle article) {
    return List.of(article.entry().keyword(), article.entry().meaning());
  }

  private List<KeywordArticle> sectionsOf(Chapter chapter) {
    return chapter.articles().stream()
        .filter(a -> a.example() != null)
        .filter(a -> !(a.entry().opensBlock() && hasChapter(a.entry().keyword())))
        .toList();
  }

  String text() {
    out.append(INTRODUCTION).append("Blocks: ");
    out.append(
        chapters.stream()
            .map(c ->
                c.opener() == null
                    ? link(c.heading(), c.heading())
                    : link("`" + c.heading() + "`", c.heading()))
            .collect(Collectors.joining(", ")));
    out.append(".\n").append(NOTATION);
    chapters.forEach(chapter -> chapter.articles().forEach(this::appendClusterDefault));
    chapters.forEach(this::appendChapter);
    return out.toString();
  }

  private void appendClusterDefault(KeywordArticle a) {
    if (!a.clusterDefault().equals(a.plainDefault())) {
      appendRow(
          linkedName(a),
          a.entry().blockPath(),
          escape(a.plainDefault()),
          escape(a.clusterDefault()));
    }
  }

  private void appendChapter(Chapter chapter) {
    out.append("\n## ").append(chapter.heading()).append('\n');
    KeywordArticle opener = chapter.opener();
    if (opener != null) {
      appendArticle(opener);
    }
    if (!chapter.introduction().isEmpty()) {
      appendParagraph(chapter.introduction());
    }
    List<KeywordArticle> sections = sectionsOf(chapter);
    if (sections.size() > 2) {
      appendParagraph(
          sections.stream()
              .map(this::linkedName)
              .collect(Collectors.joining(", ", "Common keywords: ", ".")));
    }
    for (KeywordArticle article : sections) {
      out.append("\n### ").append(headings.get(subject(article))).append('\n');
      appendArticle(article);
    }
    List<KeywordArticle> rows =
        chapter.articles().stream().filter(a -> !sections.contains(a)).toList();
    if (rows.isEmpty()) {
      return;
    }
    if (!sections.isEmpty()) {
      String block =
          opener == null ? chapter.heading().toLowerCase(Locale.ROOT) : chapter.heading();
      out.append("\n### Other keywords (").append(block).append(")\n");
    }
    out.append("\n| Keyword | Value | Default | Meaning |\n|---|---|---|---|\n");
    rows.forEach(this::appendKeywordRow);
  }

  private void appendArticle(KeywordArticle article) {
    Entry entry = article.entry();
    appendParagraph(escape(entry.meaning()));
    out.append("\n- **Syntax:** `").append(article.usage()).append("`\n");
    if (hasChapter(entry.keyword()) && !entry.path().isEmpty()) {
      out.append("- **In:** ")
          .append(link("`" + entry.path().getLast() + "`", entry.path().getLast()))
          .append('\n');
    }
    for (KeywordArticle.Fact fact : article.facts()) {
      String label = Character.toUpperCase(fact.label().charAt(0)) + fact.label().substring(1);
      out.append("- **").append(label).append(":** ").append(escape(fact.text())).append('\n');
    }
    boolean inList = false;
    for (String paragraph : article.paragraphs()) {
      boolean item = paragraph.startsWith("- ");
      out.append(item && inList ? "" : "\n").append(paragraph).append('\n');
      inList = item;
    }
    if (!article.links().isEmpty()) {
      appendParagraph(
          article.links().stream()
              .map(l ->
                  "["
                      + l.title()
                      + "]("
                      + l.path().replaceFirst("^docs/", "../").replace("../reference/", "")
                      + ")")
              .collect(Collectors.joining(", ", "See also: ", ".")));
    }
    Example example = article.example();
    if (example != null) {
      appendParagraph(article.exampleLabel() + ":");
      out.append("\n```conf\n").append(example.text()).append("```\n");
    }
  }

  private void appendKeywordRow(KeywordArticle article) {
    Entry entry = article.entry();
    var names = new StringBuilder(linkedName(article));
    entry.aliases().forEach(alias -> names.append(", `").append(alias).append('`'));
    entry.oldNames().forEach(old -> names.append(" (old: `").append(old).append("`)"));
    names.append(entry.status() == Status.NO_EFFECT ? " —" : "");
    String defaults = article.plainDefault();
    if (!article.clusterDefault().equals(defaults)) {
      defaults += ". With a cluster block: " + article.clusterDefault();
    }
    var meaning = new StringBuilder(entry.meaning());
    if (entry.secrecy() != Secrecy.NONE) {
      meaning.append(" Secret: ").append(entry.secrecy().part()).append('.');
    }
    if (!entry.since().isEmpty()) {
      meaning.append(
          entry.since().equals("sluice") ? " sluice only." : " Since " + entry.since() + ".");
    }
    if (!entry.deprecation().isEmpty()) {
      meaning.append(" Deprecated: ").append(entry.deprecation()).append('.');
    }
    appendRow(names.toString(), entry.syntax(), escape(defaults), escape(meaning.toString()));
  }

  private String linkedName(KeywordArticle article) {
    String name = "`" + article.entry().keyword() + "`";
    String heading = headings.get(subject(article));
    return heading == null ? name : link(name, heading);
  }

  private static String link(String text, String heading) {
    return "["
        + text
        + "](#"
        + heading.toLowerCase(Locale.ROOT).replace(' ', '-').replaceAll("[$~]", "")
        + ")";
  }

  private void appendRow(String... cells) {
    for (String cell : cells) {
      out.append("| ").append(cell.replace("|", "\\|")).append(' ');
    }
    out.append("|\n");
  }

  private void appendParagraph(String text) {
    out.append('\n').append(text).append('\n');
  }

  /** Keeps Markdown from reading plain text as an HTML tag. */
  private static String escape(String plain) {
    return plain.replace("<", "\\<");
  }
}
