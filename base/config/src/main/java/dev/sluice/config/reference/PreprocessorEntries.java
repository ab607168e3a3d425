package dev.sluice.config.reference;

import dev.sluice.config.KeywordDocs;
import dev.sluice.config.KeywordDocs.Entry;
import dev.sluice.config.model.script.Secrecy;
import java.util.List;

/** The reference entries of the lines that the preprocessor reads, which no keyword table has. */
final class PreprocessorEntries {
  static final List<Entry> ALL =
      List.of(
          entry(
              "include",
              "PATTERN",
              "Reads other files in place of this line, in any block.",
              "includer",
              "includem",
              "includew",
              "includeb",
              "includea"),
          entry(
              "$NAME", "=VALUE", "Defines a variable, which later lines use as $NAME or ${NAME}."),
          entry(
              "~SEQ",
              "(NAME, [START, [STEP,]] END) LINE",
              "Repeats a line for each number of a range.",
              "~SEQx"),
          entry("~LST", "(NAME, VALUE, VALUE …) LINE", "Repeats a line for each value of a list."));

  private PreprocessorEntries() {}

  /** Returns the keyword of the entry that a word asks for, or else the word itself. */
  static String keywordFor(String word) {
    if (word.startsWith("$") || word.matches("variables?")) {
      return "$NAME";
    }
    return word.matches("~?(SEQx?|LST)(\\(.*)?")
        ? "~" + word.replace("~", "").substring(0, 3)
        : word;
  }

  private static Entry entry(String keyword, String syntax, String meaning, String... aliases) {
    return new Entry(
        List.of(),
        keyword,
        List.of(aliases),
        List.of(),
        syntax,
        /* defaultText= */ "",
        /* since= */ "",
        meaning,
        /* deprecation= */ "",
        KeywordDocs.Status.IMPLEMENTED,
        /* opensBlock= */ false,
        List.of(),
        Secrecy.NONE);
  }
}
