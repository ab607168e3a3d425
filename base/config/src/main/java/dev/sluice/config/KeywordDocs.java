package dev.sluice.config;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.read.ConfigLanguage;
import dev.sluice.config.read.track.TrackProgramBuilder;
import dev.sluice.config.table.Keyword;
import dev.sluice.config.table.KeywordTable;
import dev.sluice.config.table.ValueType;
import java.util.ArrayList;
import java.util.List;

/**
 * Lists what the parser's keyword tables say about each keyword. The daemon reads this list at its
 * start, so the longer texts of the reference are kept apart, in the package {@code reference}.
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

    /** Returns whether this is the keyword's name, one of its aliases, or an old name. */
    public boolean hasName(String name) {
      return keyword.equals(name) || aliases.contains(name) || oldNames.contains(name);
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
}
