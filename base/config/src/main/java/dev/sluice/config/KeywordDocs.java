package dev.sluice.config;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.read.ConfigLanguage;
import dev.sluice.config.read.track.TrackProgramBuilder;
import dev.sluice.config.table.Keyword;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ValueType;
import dev.sluice.linux.SpellingSuggestions;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Generates the documentation of every keyword from the parser's keyword tables: the text of {@code
 * check --explain}, the manual's configuration reference, and completion data for editors.
 */
public final class KeywordDocs {
  private KeywordDocs() {}

  /** Whether the daemon does what a keyword says. */
  public enum Status {
    /** It does. */
    IMPLEMENTED,
    /** It is accepted and has no effect. */
    NO_EFFECT
  }

  /**
   * The documentation of one keyword.
   *
   * @param path the enclosing blocks, outermost first; empty at the top level
   * @param syntax the syntax of the parameters; empty for a flag
   * @param defaultText the default value; empty if there is none
   * @param since the keepalived version that introduced the keyword; empty for 2.2.7 or older
   * @param deprecation what to write instead; empty if the keyword is not deprecated
   * @param choices the fixed values that may follow the keyword
   * @param secrecy the part of the value that is masked in all output
   */
  public record Entry(
      List<String> path,
      String keyword,
      List<String> aliases,
      List<String> oldNames,
      String syntax,
      String defaultText,
      String since,
      String meaning,
      String deprecation,
      Status status,
      boolean opensBlock,
      List<String> choices,
      Secrecy secrecy) {
    public Entry {
      path = List.copyOf(path);
      aliases = List.copyOf(aliases);
      oldNames = List.copyOf(oldNames);
      choices = List.copyOf(choices);
    }

    /** The block around a keyword, as people read it: {@code vrrp_instance > authentication}. */
    public String blockPath() {
      return path.isEmpty() ? "top level" : String.join(" > ", path);
    }
  }

  /** Every keyword, block by block. */
  public static List<Entry> all() {
    List<Entry> entries = new ArrayList<>();
    collect(ConfigLanguage.root(), List.of(), entries);
    return entries;
  }

  private static void collect(KeywordTable<?> block, List<String> path, List<Entry> into) {
    for (Keyword<?> row : block.rows()) {
      if (!row.dialect().isEmpty()) {
        continue;
      }
      into.add(entry(row, path));
      KeywordTable<?> inner = row.block();
      // The checks of a program are those of a real server, and are listed there.
      if (inner != null && path.size() < 6 && !path.contains(TrackProgramBuilder.KEYWORD)) {
        List<String> deeper = new ArrayList<>(path);
        deeper.add(row.name());
        collect(inner, deeper, into);
      }
    }
  }

  private static Entry entry(Keyword<?> row, List<String> path) {
    ValueType<?> type = row.type();
    return new Entry(
        path,
        row.name(),
        row.aliases(),
        row.deprecatedNames(),
        row.syntax(),
        row.defaultText(),
        row.since(),
        row.meaning(),
        row.deprecation(),
        switch (row.support()) {
          case YES -> Status.IMPLEMENTED;
          case NO_EFFECT -> Status.NO_EFFECT;
        },
        row.isBlock(),
        type == null ? List.of() : type.choices(),
        row.secrecy());
  }

  /**
   * Returns one entry for each block in which the keyword is valid, or an empty list for an unknown
   * keyword.
   */
  public static List<Entry> find(String keyword) {
    return all().stream()
        .filter(e ->
            e.keyword().equals(keyword)
                || e.aliases().contains(keyword)
                || e.oldNames().contains(keyword))
        .toList();
  }

  /** Returns the keyword whose spelling is closest to a word, or empty if none is close. */
  public static java.util.Optional<String> nearest(String word) {
    Set<String> names = new LinkedHashSet<>();
    all().forEach(e -> names.add(e.keyword()));
    return SpellingSuggestions.forConfigKeyword(word, names);
  }

  /** Formats an entry as the multi-line text of {@code check --explain}. */
  public static String explain(Entry entry) {
    StringBuilder out = new StringBuilder();
    out.append(entry.keyword());
    if (!entry.syntax().isEmpty()) {
      out.append(' ').append(entry.syntax());
    }
    out.append("\n  in:       ").append(entry.blockPath());
    out.append("\n  meaning:  ").append(entry.meaning());
    line(out, "default", entry.defaultText());
    line(out, "also", String.join(", ", entry.aliases()));
    line(out, "old name", String.join(", ", entry.oldNames()));
    if (entry.since().equals("sluice")) {
      line(out, "origin", "a keyword of sluice; keepalived does not know it");
    } else if (!entry.since().isEmpty()) {
      line(out, "since", "keepalived " + entry.since());
    }
    line(out, "instead", entry.deprecation());
    line(out, "secret", entry.secrecy().part());
    line(out, "note", note(entry));
    return out.append('\n').toString();
  }

  private static String note(Entry entry) {
    return switch (entry.status()) {
      case IMPLEMENTED -> "";
      case NO_EFFECT -> "accepted, without effect";
    };
  }

  private static void line(StringBuilder out, String name, String text) {
    if (!text.isEmpty()) {
      out.append("\n  ")
          .append(name)
          .append(':')
          .append(" ".repeat(9 - name.length()))
          .append(text);
    }
  }

  /** The manual's page: a table per block, in Markdown. */
  public static String markdown() {
    Map<String, List<Entry>> byBlock = new LinkedHashMap<>();
    all()
        .forEach(
            entry -> byBlock.computeIfAbsent(entry.blockPath(), _ -> new ArrayList<>()).add(entry));
    StringBuilder out = new StringBuilder();
    out.append(
        """
        # Configuration

        This page lists every keyword that sluice reads, block by block. It is generated from the
        parser's tables. `sluice check --explain KEYWORD` prints the entry of one keyword.

        A keyword marked — is accepted and has no effect; `sluice check` names those of a file.
        "sluice only" means that keepalived does not know the keyword: in a file that both
        programs read, begin its line with `@sluice`.

        Values are parsed as keepalived parses them. Anything after a single address, such as the
        `/24` of `10.0.0.2/24`, is ignored. A number followed by punctuation or `s` (`80;`, `5s`) is
        reported but accepted, except for `priority`, `advert_int` and `virtual_router_id`. Text is
        kept byte for byte, whatever its encoding.
        """);
    var common = new CommonCheckKeywords(byBlock.values(), KeywordDocs::row);
    boolean commonListed = false;
    for (List<Entry> block : byBlock.values()) {
      List<String> rows = new ArrayList<>(block.stream().map(KeywordDocs::row).toList());
      String introduction = "";
      if (CommonCheckKeywords.inCheck(block)) {
        if (!commonListed) {
          section(
              out,
              CommonCheckKeywords.HEADING,
              "A check repeats one of these rows only where it differs.",
              common.rows());
          commonListed = true;
        }
        rows.removeAll(common.rows());
        introduction = common.describeAcceptedBy(block);
      }
      section(out, block.getFirst().blockPath(), introduction, rows);
    }
    return out.toString();
  }

  private static void section(
      StringBuilder out, String heading, String introduction, Collection<String> rows) {
    out.append("\n## ").append(heading).append('\n');
    if (!introduction.isEmpty()) {
      out.append('\n').append(introduction).append('\n');
    }
    if (!rows.isEmpty()) {
      out.append("\n| Keyword | Value | Default | Meaning |\n|---|---|---|---|\n");
      rows.forEach(out::append);
    }
  }

  private static String row(Entry entry) {
    StringBuilder out = new StringBuilder();
    out.append("| `").append(entry.keyword()).append('`');
    for (String alias : entry.aliases()) {
      out.append(", `").append(alias).append('`');
    }
    for (String old : entry.oldNames()) {
      out.append(" (old: `").append(old).append("`)");
    }
    switch (entry.status()) {
      case IMPLEMENTED -> {}
      case NO_EFFECT -> out.append(" —");
    }
    out.append(" | ").append(cell(entry.syntax())).append(" | ").append(cell(entry.defaultText()));
    out.append(" | ").append(cell(entry.meaning()));
    if (entry.secrecy() != Secrecy.NONE) {
      out.append(" Secret: ").append(entry.secrecy().part()).append('.');
    }
    if (!entry.since().isEmpty()) {
      out.append(
          entry.since().equals("sluice") ? " sluice only." : " Since " + entry.since() + ".");
    }
    if (!entry.deprecation().isEmpty()) {
      out.append(" Deprecated: ").append(cell(entry.deprecation())).append('.');
    }
    return out.append(" |\n").toString();
  }

  private static String cell(String text) {
    return text.replace("|", "\\|");
  }

  /** Completion data for editors: block to keywords with syntax and meaning, as JSON. */
  public static String completionJson() {
    return ModelJson.of(
        all().stream()
            .map(e ->
                new Completion(
                    e.blockPath(),
                    e.keyword(),
                    e.syntax(),
                    e.choices(),
                    e.opensBlock(),
                    e.meaning()))
            .toList());
  }

  /** One entry of {@link #completionJson}. */
  public record Completion(
      String place,
      String keyword,
      String syntax,
      List<String> words,
      boolean opensBlock,
      String meaning) {
    public Completion {
      words = List.copyOf(words);
    }
  }
}
