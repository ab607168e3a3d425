package dev.sluice.cli.evidence;

import dev.sluice.config.model.script.Secrecy;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Masks every word of a text that is not known to be harmless. A log can quote a script or a
 * server, and so contain secrets that are in no configuration file.
 *
 * <p>A harmless word consists of sluice's own words, allowed names, numbers, times and addresses.
 * Because a password can look like that too, known secrets are masked in addition.
 */
final class TextMasker {
  /** A shorter secret would mostly match other words and numbers. */
  private static final int MIN_SECRET_CHARS = 4;

  /** An IPv4, IPv6 or MAC address. */
  static final String ADDRESS =
      "\\d{1,3}(?:\\.\\d{1,3}){3}|(?:\\p{XDigit}{0,4}:){2,7}(?:\\d{1,3}(?:\\.\\d{1,3}){3}|\\p{XDigit}{0,4})";

  private static final String FRAME =
      "\\bat [\\w.@~+/$<>-]+\\((?:\\w+\\.java(?::\\d+)?|Native Method|Unknown Source)\\)";

  /** Matches a stack frame in group 1, or else a word with the punctuation inside it. */
  private static final Pattern FRAME_OR_WORD = Pattern.compile("(" + FRAME + ")|[^\\s'\"(),;]+");

  /**
   * Matches the parts of a word. Group 1 is set if the part's form does not make it harmless. The
   * digits are matched possessively, because backtracking through a long number would take minutes.
   */
  private static final Pattern PART =
      Pattern.compile(
          "(?:\\d{4}-\\d\\d-\\d\\dT[\\d:.]+Z?|"
              + ADDRESS
              + "|(?:\\d++(?:[num]?s|[mhdk]|[kKMGT]i?B?|B|th)?+){1,3}"
              + "|javax?\\.[a-z.]+[A-Z][A-Za-z]+(?:Exception|Error))(?![\\p{L}\\p{N}])"
              + "|([\\p{L}\\p{N}]+)");

  private static final Pattern RUN = Pattern.compile("[\\p{L}\\p{N}]+");

  private final Set<String> vocabulary;
  private final Set<String> allowedParts = new HashSet<>();
  private final Set<String> allowedWords = new HashSet<>();

  /** The secrets, by their first run of letters and digits. */
  private final Map<String, Set<String>> secrets = new HashMap<>();

  /** Creates a masker that shows these words, which are in lower case. */
  TextMasker(Set<String> vocabulary) {
    this.vocabulary = vocabulary;
  }

  /** Declares the words of a text harmless, such as a name or a path. */
  void allow(String text) {
    allowedWords.addAll(List.of(text.split("[\\s\"]+", -1)));
    RUN.matcher(text).results().forEach(run -> allowedParts.add(lower(run.group())));
  }

  /** Declares a word secret, unless the same word is also allowed, and so is shown anyway. */
  void forbid(String secret) {
    Matcher run = RUN.matcher(secret);
    if (secret.length() >= MIN_SECRET_CHARS && run.find()) {
      secrets.computeIfAbsent(run.group(), _ -> new HashSet<>()).add(secret.substring(run.start()));
    }
  }

  /** Returns whether all parts of a word are harmless. */
  boolean isHarmless(String word) {
    for (Matcher part = PART.matcher(word); part.find(); ) {
      String letters = part.group(1);
      if (letters != null
          && !vocabulary.contains(lower(letters))
          && !allowedParts.contains(lower(letters))) {
        return false;
      }
    }
    return true;
  }

  /** Returns a line with {@code ***} in place of each secret and each unknown word. */
  String mask(String line) {
    return FRAME_OR_WORD
        .matcher(withoutSecrets(line))
        .replaceAll(word ->
            word.group(1) != null || isHarmless(word.group())
                ? Matcher.quoteReplacement(word.group())
                : Secrecy.MASK);
  }

  private String withoutSecrets(String line) {
    List<String> pieces = new ArrayList<>();
    int copied = 0;
    for (Matcher run = RUN.matcher(line); run.find(); ) {
      int end = run.start();
      for (String secret : secrets.getOrDefault(run.group(), Set.of())) {
        if (line.startsWith(secret, run.start()) && !allowedWords.contains(secret)) {
          end = Math.max(end, run.start() + secret.length());
        }
      }
      if (end > run.start()) {
        if (run.start() >= copied) {
          pieces.add(line.substring(copied, run.start()) + Secrecy.MASK);
        }
        copied = Math.max(copied, end);
      }
    }
    return String.join("", pieces) + line.substring(copied);
  }

  private static String lower(String word) {
    return word.toLowerCase(Locale.ROOT);
  }
}
