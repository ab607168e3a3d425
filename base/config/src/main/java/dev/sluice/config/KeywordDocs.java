package dev.sluice.config;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.read.Language;
import dev.sluice.config.read.track.ProgramBuilder;
import dev.sluice.config.table.Block;
import dev.sluice.config.table.Keyword;
import dev.sluice.config.table.ValueType;
import dev.sluice.linux.Suggestion;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The documentation of every keyword, from the tables that the parser uses: for {@code check
 * --explain}, the manual's page on the configuration, and editors.
 */
public final class KeywordDocs {
  private KeywordDocs() {}

  /** Whether the daemon does what a keyword says. */
  public enum Status {
    /** It does. */
    IN_FORCE,
    /** It is accepted and has no effect. */
    NO_EFFECT
  }

  /**
   * One keyword.
   *
   * @param path the blocks it stands in, outermost first; empty at the top level
   * @param syntax how its parameters are written; empty for a flag
   * @param standard what holds without it; empty: nothing
   * @param since the keepalived version that knows it first; empty: 2.2.7 or older
   * @param deprecation what to write instead; empty: it may be used
   * @param words fixed words that may follow
   * @param secrecy the part of its value that no output shows
   */
  public record Entry(
      List<String> path,
      String keyword,
      List<String> aliases,
      List<String> oldNames,
      String syntax,
      String standard,
      String since,
      String meaning,
      String deprecation,
      Status status,
      boolean opensBlock,
      List<String> words,
      Secrecy secrecy) {
    public Entry {
      path = List.copyOf(path);
      aliases = List.copyOf(aliases);
      oldNames = List.copyOf(oldNames);
      words = List.copyOf(words);
    }

    /** The block around a keyword, as people read it: {@code vrrp_instance > authentication}. */
    public String place() {
      return path.isEmpty() ? "top level" : String.join(" > ", path);
    }
  }

  /** Every keyword, block by block. */
  public static List<Entry> all() {
    List<Entry> entries = new ArrayList<>();
    collect(Language.root(), List.of(), entries);
    return entries;
  }

  private static void collect(Block<?> block, List<String> path, List<Entry> into) {
    for (Keyword<?> row : block.rows()) {
      if (!row.dialect().isEmpty()) {
        continue;
      }
      into.add(entry(row, path));
      Block<?> inner = row.block();
      // The checks of a program are those of a real server, and are listed there.
      if (inner != null && path.size() < 6 && !path.contains(ProgramBuilder.KEYWORD)) {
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
        row.standard(),
        row.since(),
        row.meaning(),
        row.deprecation(),
        switch (row.built()) {
          case YES -> Status.IN_FORCE;
          case NO_EFFECT -> Status.NO_EFFECT;
        },
        row.isBlock(),
        type == null ? List.of() : type.words(),
        row.secrecy());
  }

  /** Every place where a keyword may stand; empty when it is not known. */
  public static List<Entry> find(String keyword) {
    return all().stream()
        .filter(e ->
            e.keyword().equals(keyword)
                || e.aliases().contains(keyword)
                || e.oldNames().contains(keyword))
        .toList();
  }

  /** The known keyword nearest to a word; empty when none is near. */
  public static java.util.Optional<String> nearest(String word) {
    Set<String> names = new LinkedHashSet<>();
    all().forEach(e -> names.add(e.keyword()));
    return Suggestion.inFile(word, names);
  }

  /** A keyword in words, several lines. */
  public static String explain(Entry entry) {
    StringBuilder out = new StringBuilder();
    out.append(entry.keyword());
    if (!entry.syntax().isEmpty()) {
      out.append(' ').append(entry.syntax());
    }
    out.append("\n  in:       ").append(entry.place());
    out.append("\n  meaning:  ").append(entry.meaning());
    line(out, "default", entry.standard());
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
      case IN_FORCE -> "";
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
    Map<String, List<Entry>> byPlace = new LinkedHashMap<>();
    all()
        .forEach(
            entry -> byPlace.computeIfAbsent(entry.place(), _ -> new ArrayList<>()).add(entry));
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
    var common = new CommonCheckKeywords(byPlace.values(), KeywordDocs::row);
    boolean commonListed = false;
    for (List<Entry> block : byPlace.values()) {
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
        introduction = common.takenBy(block);
      }
      section(out, block.getFirst().place(), introduction, rows);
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
      case IN_FORCE -> {}
      case NO_EFFECT -> out.append(" —");
    }
    out.append(" | ").append(cell(entry.syntax())).append(" | ").append(cell(entry.standard()));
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
                    e.place(), e.keyword(), e.syntax(), e.words(), e.opensBlock(), e.meaning()))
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
