package dev.sluice.config.read;

import dev.sluice.config.table.KeywordTable;

/**
 * Exposes the keyword tables of the whole configuration language, for generating the documentation
 * and for completion.
 */
public final class ConfigLanguage {
  private ConfigLanguage() {}

  /**
   * Returns the table of the top-level keywords, from which the tables of all nested blocks can be
   * reached.
   */
  public static KeywordTable<?> root() {
    return TopLevelKeywords.TABLE;
  }
}
