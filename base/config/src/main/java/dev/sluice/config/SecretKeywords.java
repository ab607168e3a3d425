package dev.sluice.config;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.linux.SpellingSuggestions;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * Looks up by a keyword's name which part of its value is secret, so that output can mask that
 * part. The data comes from the keyword tables. A name that is secret in one block is treated as
 * secret in all blocks.
 */
public final class SecretKeywords {
  private static final Map<String, Secrecy> SECRET = new TreeMap<>();
  private static final Set<String> KNOWN = new HashSet<>();

  /**
   * Maps secret keywords and their prefixes to their secrecy. The parts of an unknown word, such as
   * {@code redis_pass}, are looked up here.
   */
  private static final Map<String, Secrecy> BY_PART = new HashMap<>();

  /** The shortest beginning of a keyword that is taken for its abbreviation. */
  private static final int MIN_ABBREVIATION_CHARS = 4;

  static {
    for (KeywordDocs.Entry entry : KeywordDocs.all()) {
      add(entry.keyword(), entry.secrecy());
      entry.aliases().forEach(name -> add(name, entry.secrecy()));
      entry.oldNames().forEach(name -> add(name, entry.secrecy()));
    }
    SECRET.forEach((name, secrecy) -> {
      // Names of trackers often contain 'script' or 'notify', and are followed by no secret.
      if (secrecy != Secrecy.ARGUMENTS && name.indexOf('_') < 0) {
        for (int n = Math.min(MIN_ABBREVIATION_CHARS, name.length()); n <= name.length(); n++) {
          BY_PART.put(name.substring(0, n), secrecy);
        }
      }
    });
    BY_PART.put("token", Secrecy.NOT_A_PATH);
    BY_PART.put("login", Secrecy.NOT_A_PATH);
  }

  private SecretKeywords() {}

  private static void add(String name, Secrecy secrecy) {
    KNOWN.add(name);
    if (secrecy != Secrecy.NONE) {
      SECRET.merge(name, secrecy, (a, b) -> a == b ? a : Secrecy.VALUE);
    }
  }

  /** The secret part of this keyword's value. */
  public static Secrecy of(String keyword) {
    return SECRET.getOrDefault(keyword, Secrecy.NONE);
  }

  /** A value of this keyword, as outputs show it. */
  public static String mask(String keyword, String value) {
    return of(keyword).mask(value);
  }

  /** Like {@link #of}, also for a misspelt keyword: {@code pasword}, {@code http_header}. */
  public static Secrecy ofMisspelled(String word) {
    if (KNOWN.contains(word)) {
      return of(word);
    }
    String lower = word.toLowerCase(Locale.ROOT);
    Optional<String> near = SpellingSuggestions.forConfigKeyword(lower, SECRET.keySet());
    if (near.isPresent()) {
      return of(near.get());
    }
    Secrecy found = Secrecy.NONE;
    for (String part : lower.replace('-', '_').split("_", -1)) {
      Secrecy secrecy = BY_PART.get(part);
      // In 'proxy_password', 'password' overrides 'proxy', which masks only a URL's credentials.
      if (secrecy != null && (found == Secrecy.NONE || found == Secrecy.URL_WITH_CREDENTIALS)) {
        found = secrecy;
      }
    }
    return found;
  }
}
