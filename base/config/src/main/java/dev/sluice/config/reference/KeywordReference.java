package dev.sluice.config.reference;

import dev.sluice.config.KeywordDocs;
import dev.sluice.config.KeywordDocs.Entry;
import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.read.check.CheckTimingKeywords;
import dev.sluice.config.read.service.LvsSettingsParser;
import dev.sluice.config.read.service.RealServerKeywords;
import dev.sluice.linux.SpellingSuggestions;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The articles of all keywords, and the forms in which sluice prints them. */
public final class KeywordReference {
  private static final String LVS_SETTINGS = "lvs_settings";

  private final List<KeywordArticle> articles;

  private KeywordReference(List<KeywordArticle> articles) {
    this.articles = List.copyOf(articles);
  }

  /** Builds the articles. This reads a resource and parses several sample files. */
  public static KeywordReference load() {
    Map<String, KeywordNotes> notes = KeywordNotes.load();
    List<Entry> entries = new ArrayList<>(PreprocessorEntries.ALL);
    for (Entry entry : KeywordDocs.all()) {
      entries.add(entry);
      if (entry.keyword().equals(LVS_SETTINGS)) {
        LvsSettingsParser.declarations().forEach(s -> entries.add(entryOf(s, notes)));
      }
    }
    var cluster = new ClusterDefaults();
    Set<String> unused = new HashSet<>(notes.keySet());
    List<KeywordArticle> articles = new ArrayList<>();
    for (Entry entry : entries) {
      String key = KeywordNotes.key(entry.path(), entry.keyword());
      KeywordNotes own = notes.getOrDefault(key, KeywordNotes.NONE);
      unused.remove(key);
      String plain = plainDefault(entry, own, entries);
      articles.add(
          new KeywordArticle(
              entry,
              plain,
              cluster.describe(key, own, plain),
              own.paragraphs(),
              own.links(),
              own.example()));
    }
    if (!unused.isEmpty()) {
      throw new IllegalStateException("keywords.txt describes unknown keywords: " + unused);
    }
    return new KeywordReference(articles);
  }

  /** The lines of {@code lvs_settings} are in no keyword table, so their notes complete them. */
  private static Entry entryOf(
      LvsSettingsParser.Declaration setting, Map<String, KeywordNotes> notes) {
    List<String> path = List.of(LVS_SETTINGS);
    KeywordNotes own =
        notes.getOrDefault(KeywordNotes.key(path, setting.name()), KeywordNotes.NONE);
    return new Entry(
        path,
        setting.name(),
        List.of(),
        List.of(),
        setting.syntax(),
        Objects.toString(setting.defaultValue(), own.field("default")),
        /* since= */ "",
        (setting.ipvsOnly() ? "IPVS only: " : "") + own.field("meaning"),
        /* deprecation= */ "",
        KeywordDocs.Status.IMPLEMENTED,
        /* opensBlock= */ false,
        List.of(),
        Secrecy.NONE);
  }

  /**
   * Returns the table's default, and adds the value if the default names a keyword of an outer
   * block.
   */
  private static String plainDefault(Entry entry, KeywordNotes notes, List<Entry> entries) {
    String text = entry.defaultText();
    if (PreprocessorEntries.ALL.contains(entry)) {
      return text;
    }
    if (text.equals(CheckTimingKeywords.DEPENDS_ON_CHECK)) {
      return defaultsOfChecks(entry.keyword(), entries);
    }
    if (CommonCheckKeywords.inCheck(entry) && dependsOnCheck(entry.keyword(), entries)) {
      return "the real server's, else " + text;
    }
    if (text.isEmpty()) {
      // A block has no default, unless a cluster adds the block.
      boolean needsNone = notes.example() != null && !entry.syntax().endsWith("{ … }");
      return !needsNone && notes.field("cluster").isEmpty()
          ? ""
          : entry.syntax().isEmpty() ? "off" : "none";
    }
    for (Entry outer : entries) {
      boolean isNamed =
          outer.path().equals(List.of("global_defs"))
              ? text.equals(outer.keyword())
              : outer.path().equals(List.of("virtual_server"))
                  && text.equals(RealServerKeywords.WEIGHT_OF_SERVICE)
                  && outer.keyword().equals(entry.keyword());
      if (isNamed && !outer.defaultText().isEmpty()) {
        return text + ", else " + plainDefault(outer, KeywordNotes.NONE, entries);
      }
    }
    return text;
  }

  /** Returns whether a check's own default applies only if its service and server set no value. */
  private static boolean dependsOnCheck(String keyword, List<Entry> entries) {
    return entries.stream()
        .anyMatch(e ->
            e.keyword().equals(keyword)
                && e.defaultText().equals(CheckTimingKeywords.DEPENDS_ON_CHECK));
  }

  /** Returns the default of most checks, followed by the exceptions. */
  private static String defaultsOfChecks(String keyword, List<Entry> entries) {
    Map<String, List<String>> checksByDefault = new LinkedHashMap<>();
    for (Entry entry : entries) {
      if (entry.keyword().equals(keyword) && CommonCheckKeywords.inCheck(entry)) {
        checksByDefault
            .computeIfAbsent(entry.defaultText(), _ -> new ArrayList<>())
            .add(entry.path().getLast());
      }
    }
    String usual =
        checksByDefault.entrySet().stream()
            .max(Comparator.comparingInt(group -> group.getValue().size()))
            .orElseThrow()
            .getKey();
    checksByDefault.remove(usual);
    return usual
        + checksByDefault.entrySet().stream()
            .map(group -> "; " + group.getKey() + " in " + String.join(" and ", group.getValue()))
            .collect(Collectors.joining());
  }

  /** Returns every article, in the order of the parser's tables. */
  public List<KeywordArticle> articles() {
    return articles;
  }

  /** Returns the articles by their {@link Entry#blockPath}, in the order of the parser's tables. */
  public Map<String, List<KeywordArticle>> byBlock() {
    return articles.stream()
        .collect(
            Collectors.groupingBy(
                a -> a.entry().blockPath(), LinkedHashMap::new, Collectors.toList()));
  }

  /** Returns the text of {@code check --explain}, or empty if no block has this keyword. */
  public Optional<String> explain(String keyword) {
    List<KeywordArticle> found =
        articles.stream()
            .filter(a -> a.entry().hasName(PreprocessorEntries.keywordFor(keyword)))
            .toList();
    return found.isEmpty() ? Optional.empty() : Optional.of(ExplainText.of(found));
  }

  /** Returns the keyword whose spelling is closest to a word, or empty if none is close. */
  public Optional<String> nearest(String word) {
    return SpellingSuggestions.forConfigKeyword(
        word, articles.stream().map(a -> a.entry().keyword()).distinct().toList());
  }

  /** Returns the manual's page, docs/reference/configuration.md. */
  public String markdown() {
    return new ReferencePage(List.copyOf(byBlock().values())).text();
  }
}
