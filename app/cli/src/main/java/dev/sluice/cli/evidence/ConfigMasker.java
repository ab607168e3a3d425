package dev.sluice.cli.evidence;

import dev.sluice.config.ConfigText;
import dev.sluice.config.KeywordDocs;
import dev.sluice.config.model.script.Secrecy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Masks the files of a configuration for a bug report. It works on the text as written, because a
 * file with errors is often the subject of the report, and it keeps the line numbers.
 *
 * <p>A line is shown up to its first word that is not known to be harmless. Comments are left out.
 * The {@link TextMasker} learns which words were shown and which were masked, so that it treats
 * them in the same way in the log.
 */
final class ConfigMasker {
  /** Matches the syntax of a value that is arbitrary data, in which even a number may be secret. */
  private static final Pattern FREE_TEXT =
      Pattern.compile("^(?!\\{).*\\b(?:TEXT|REGEX|VALUE|HEX|MD5|PASSWORD|PARAMETER)\\b");

  /** The keywords that give something a name, besides those that open a named block. */
  private static final Set<String> NAMING =
      Set.of("director", "name", "router_id", "interface", "dev", "label", "site", "pool", "vrf");

  /** The keywords that the preprocessor reads. */
  private static final Pattern INCLUDE = Pattern.compile("include[rmwba]?");

  private static final Pattern NAME = Pattern.compile("\"?[\\w.:-]{1,40}\"?");
  private static final Pattern CONDITION = Pattern.compile("@\\^?[\\w.-]{1,64}");
  private static final Pattern DEFINITION = Pattern.compile("\\$([A-Za-z_]\\w*)=");
  private static final Pattern VARIABLE = Pattern.compile("\\$\\{?([A-Za-z_]\\w*)}?");
  private static final Pattern NETWORK =
      Pattern.compile("(?:" + TextMasker.ADDRESS + ")(?:/\\d{1,3}|-[\\p{XDigit}.:]{1,39})?");

  /** Matches a variable in braces, a definition's name, a brace, or any other word. */
  private static final Pattern WORD =
      Pattern.compile("\\$\\{\\w+}(?!\\S)|\\$[A-Za-z_]\\w*=|[{}]|[^\\s{}]+");

  private static final Pattern COMMENT = Pattern.compile("(?:^|\\s)[#!].*");
  private static final Pattern TRAILING_BRACES = Pattern.compile("(?:\\s[{}]){1,8}$");

  /** Matches a number that is long enough to be a PIN or a token. */
  private static final Pattern LONG_NUMBER = Pattern.compile("\\d{4,}");

  /**
   * The usual arguments of notify scripts. They are no secrets, and masking them in the log would
   * hide every failover.
   */
  private static final Pattern STATE = Pattern.compile("(?i)master|backup|fault|start|stop|down");

  private final Set<String> keywords = new HashSet<>();
  private final Set<String> freeTextKeywords = new HashSet<>();
  private final Set<String> namingKeywords = new HashSet<>(NAMING);

  /** The keywords of the blocks whose lines begin with a value, such as {@code virtual_routes}. */
  private final Set<String> listKeywords = new HashSet<>();

  private final Set<String> variables = new HashSet<>();

  /** Caches a costly search, because lines repeat within a file and between its revisions. */
  private final Map<String, Integer> secretStarts = new HashMap<>();

  private final TextMasker text;
  private final Predicate<String> isFile;

  private boolean inList;

  /**
   * Creates a masker, and passes the names and secrets of the files to {@code text}.
   *
   * @param files the contents of all known files, including those of earlier configurations, whose
   *     secrets may still be in the log
   * @param isFile returns whether an absolute path exists, which shows that it is no password
   */
  ConfigMasker(Collection<String> files, TextMasker text, Predicate<String> isFile) {
    this.text = text;
    this.isFile = isFile;
    KeywordDocs.all().forEach(this::addKeyword);
    for (String file : files) {
      DEFINITION.matcher(file).results().forEach(found -> variables.add(found.group(1)));
    }
    // A line may use a name that a later line declares, so the names are collected first.
    files.forEach(file -> mask(file, _ -> {}));
    files.forEach(file -> mask(file, this::forbid));
  }

  private void addKeyword(KeywordDocs.Entry entry) {
    List<String> names = new ArrayList<>(List.of(entry.keyword()));
    names.addAll(entry.aliases());
    names.addAll(entry.oldNames());
    keywords.addAll(names);
    String syntax = entry.syntax();
    if (FREE_TEXT.matcher(syntax).find() && entry.secrecy() != Secrecy.HEADER_VALUE) {
      freeTextKeywords.addAll(names);
    } else if (syntax.startsWith("NAME {")) {
      namingKeywords.addAll(names);
    }
    if (syntax.matches(".*\\{ [^…].*")) {
      listKeywords.addAll(names);
    }
  }

  /** Returns the masked lines of one of the files. */
  List<String> mask(String file) {
    return mask(file, _ -> {});
  }

  private List<String> mask(String file, Consumer<String> onHidden) {
    inList = false;
    List<String> masked = new ArrayList<>();
    for (String written : file.lines().toList()) {
      String line = COMMENT.matcher(written).replaceFirst("").stripTrailing();
      int end = harmlessLength(line);
      String rest = line.substring(end);
      Matcher braces = TRAILING_BRACES.matcher(rest);
      masked.add(
          line.substring(0, end)
              + (rest.isEmpty() ? "" : Secrecy.MASK + (braces.find() ? braces.group() : "")));
      inList &= rest.indexOf('}') < 0;
      onHidden.accept(rest);
    }
    return masked;
  }

  /** Returns the index of the first word that must be masked, or the length of the line. */
  private int harmlessLength(String line) {
    int secretStart = secretStarts.computeIfAbsent(line, ConfigMasker::declaredSecretStart);
    String keyword = "";
    String previous = "";
    for (Matcher found = WORD.matcher(line); found.find(); ) {
      String word = found.group();
      if (found.end() > secretStart || !isHarmless(word, keyword, previous)) {
        return found.start();
      }
      text.allow(word);
      if (word.equals("{") || word.equals("}")) {
        inList = word.equals("{") && (inList || listKeywords.contains(keyword));
        keyword = "";
      } else if (freeTextKeywords.contains(word)
          || (keyword.isEmpty() && !CONDITION.matcher(word).matches())) {
        keyword = word;
        inList |= listKeywords.contains(word);
      }
      previous = word;
    }
    return line.length();
  }

  /** Returns the index of the first secret that a keyword declares, or the length of the line. */
  private static int declaredSecretStart(String line) {
    int start = Arrays.mismatch(line.toCharArray(), ConfigText.withoutSecrets(line).toCharArray());
    return start < 0 ? line.length() : start;
  }

  /**
   * Returns whether a word may be shown.
   *
   * @param keyword the first word of the statement, or an empty string if this word is the first
   */
  private boolean isHarmless(String word, String keyword, String previous) {
    if (freeTextKeywords.contains(keyword)) {
      return false;
    }
    Matcher variable = VARIABLE.matcher(word);
    if (word.equals("{")
        || word.equals("}")
        || NETWORK.matcher(word).matches()
        || (variable.matches() && variables.contains(variable.group(1)))) {
      return true;
    }
    if (keyword.isEmpty()) {
      return keywords.contains(word)
          || INCLUDE.matcher(word).matches()
          || CONDITION.matcher(word).matches()
          || DEFINITION.matcher(word).matches()
          || (inList && NAME.matcher(word).matches() && text.isHarmless(word));
    }
    if (keyword.startsWith("$")) {
      return false; // A variable can stand for any keyword, and can be used after any keyword.
    }
    if (namingKeywords.contains(previous) && NAME.matcher(word).matches()) {
      return true;
    }
    String unquoted = word.replace("\"", "");
    // A number in the path of a URL can be a token.
    int path = word.indexOf('/', word.contains("://") ? word.indexOf("://") + 3 : 0);
    boolean mayHaveToken = path >= 0 && LONG_NUMBER.matcher(word).find(path);
    return (!mayHaveToken && text.isHarmless(word))
        || (unquoted.startsWith("/") && isFile.test(unquoted));
  }

  /**
   * Declares each word of a masked text secret, and also the values in words like {@code a=b} and
   * {@code -p1234}.
   */
  private void forbid(String hidden) {
    LONG_NUMBER.matcher(hidden).results().forEach(number -> text.forbid(number.group()));
    for (String separators : List.of("[\\s\"']+", "https?://|[\\s\"'=&?:@,{}\\\\]+")) {
      for (String piece : hidden.split(separators, -1)) {
        if (!keywords.contains(piece) && !STATE.matcher(piece).matches()) {
          text.forbid(piece);
        }
      }
    }
  }
}
