package dev.sluice.config.text;

/**
 * Limits on the size of a configuration and on its expansion. They make a recursive include, a
 * self-doubling variable or a sequence up to 10^12 end in one clear error instead of exhausting
 * memory. {@link ReadBudget} adds the limit of the heap, and docs/reference/limits.md lists both.
 */
public final class ExpansionLimits {
  private ExpansionLimits() {}

  /** The maximum length of a line, which is the same as in keepalived. */
  public static final int MAX_LINE_BYTES = 1023;

  /** The maximum length of a line after its variables are expanded. */
  public static final int MAX_EXPANDED_LINE_CHARS = 8192;

  /** The maximum number of variable substitutions in one line. */
  public static final int MAX_REPLACEMENTS_PER_LINE = 1000;

  /** The maximum nesting of multi-line variables and generators. */
  public static final int MAX_EXPANSION_DEPTH = 64;

  /** The maximum number of lines that one {@code ~SEQ} or {@code ~LST} may produce. */
  public static final long MAX_LINES_PER_GENERATOR = 1_000_000;

  /** The maximum number of lines that all variables and generators together may produce. */
  public static final long MAX_GENERATED_LINES = 2_000_000;

  /** The maximum number of characters that all expansions together may produce. */
  public static final long MAX_EXPANDED_CHARS = 128L << 20;

  /** The maximum nesting of includes. */
  public static final int MAX_INCLUDE_DEPTH = 32;

  /** The maximum number of files in one configuration. */
  public static final int MAX_FILES = 10_000;

  /** The maximum number of alternatives that the braces of one include may stand for. */
  public static final int MAX_ALTERNATIVES = 1_000;

  /** The maximum size of one file. */
  public static final long MAX_FILE_BYTES = 64L << 20;

  /** The maximum size of all files together. */
  public static final long MAX_TOTAL_BYTES = 256L << 20;

  /** The maximum nesting of blocks. */
  public static final int MAX_BLOCK_DEPTH = 64;

  /**
   * The maximum number of warnings and hints that are kept. Errors are kept until there are twice
   * as many diagnostics in total, and the rest are only counted.
   */
  public static final int MAX_DIAGNOSTICS = 5_000;
}
