package dev.sluice.config.table;

import dev.sluice.config.model.script.Secrecy;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The declaration of one configuration keyword: its names, syntax, default, documentation and
 * parsing options. It is a row of a {@link KeywordTable} table, and serves both the parser and the
 * generated reference.
 *
 * <p>A {@link Setting} stores a value, and an {@link ActionKeyword} runs a callback. The fluent
 * setters are called once, when the table is declared.
 *
 * @param <K> the subclass, which the fluent setters return
 */
public abstract sealed class Keyword<K extends Keyword<K>> permits Setting, ActionKeyword {
  /** Whether sluice implements a keyword. */
  public enum Support {
    /** The keyword is implemented. */
    YES,
    /**
     * The keyword is accepted but ignored, because keepalived ignores it too or it has no meaning
     * in sluice.
     */
    NO_EFFECT
  }

  private final String name;

  private List<String> aliases = List.of();
  private List<String> deprecated = List.of();
  private @Nullable String defaultText;
  private @Nullable String syntax;
  private String since = "";
  private String meaning = "";
  private String deprecation = "";
  private String dialect = "";
  private String invalidConsequence = "";
  private @Nullable String fallback;
  private boolean absentIsError;
  private boolean lineNeeded;
  private boolean allowUntrusted;
  private @Nullable Secrecy secrecy;
  private Support support = Support.YES;

  Keyword(String name) {
    this.name = name;
  }

  /** Copies another row's names, documentation and options. */
  Keyword(Keyword<?> other) {
    name = other.name;
    aliases = other.aliases;
    deprecated = other.deprecated;
    defaultText = other.defaultText;
    syntax = other.syntax;
    since = other.since;
    meaning = other.meaning;
    deprecation = other.deprecation;
    dialect = other.dialect;
    invalidConsequence = other.invalidConsequence;
    absentIsError = other.absentIsError;
    lineNeeded = other.lineNeeded;
    allowUntrusted = other.allowUntrusted;
    secrecy = other.secrecy;
    support = other.support;
  }

  abstract K self();

  abstract Shape<?> shape();

  /** Returns the default value in the file's syntax, or an empty string if there is none. */
  abstract String printedDefault();

  /** What follows the keyword: arguments on the same line, or one of three kinds of block. */
  sealed interface Shape<B> {
    /** Values on the line. */
    record Line<B, T>(ValueType<T> type, Setter<B, T> set) implements Shape<B> {}

    /** A block whose lines are data, such as names or addresses, instead of keywords. */
    record Lines<B>(String lineSyntax, BiConsumer<B, LineArguments> line) implements Shape<B> {}

    /** A block that has arguments in its header, and whose lines are data instead of keywords. */
    record NamedLines<B, C>(
        String header,
        String lineSyntax,
        BiFunction<B, LineArguments, @Nullable C> open,
        BiConsumer<C, LineArguments> line,
        Closer<B, C> close)
        implements Shape<B> {}

    /** A block with a table of its own. */
    record Sub<B, C extends ParsedValues>(
        String header,
        KeywordTable<C> block,
        BiFunction<B, LineArguments, @Nullable C> open,
        Closer<B, C> close)
        implements Shape<B> {}
  }

  /** Applies a parsed value to the block's builder. */
  @FunctionalInterface
  public interface Setter<B, T> {
    void set(B builder, T value, LineArguments args);
  }

  /** The callback that runs at the end of a nested block. */
  @FunctionalInterface
  public interface Closer<B, C> {
    void close(B builder, C child, ParseContext context);
  }

  public String name() {
    return name;
  }

  /** Other names of the same keyword. */
  public List<String> aliases() {
    return aliases;
  }

  /** Returns the deprecated names, which are accepted with a warning. */
  public List<String> deprecatedNames() {
    return deprecated;
  }

  /** Returns the default that the reference shows, or an empty string if there is none. */
  public String defaultText() {
    return defaultText != null ? defaultText : printedDefault();
  }

  /**
   * Returns the keepalived version that introduced the keyword, "sluice" if keepalived lacks it, or
   * an empty string for 2.2.7 or older.
   */
  public String since() {
    return since;
  }

  /** Whether no version of keepalived knows the keyword. */
  boolean isSluiceOnly() {
    return since.equals("sluice");
  }

  public String meaning() {
    return meaning;
  }

  /** Returns why the keyword is deprecated, or an empty string if it is not. */
  public String deprecation() {
    return deprecation;
  }

  /**
   * Returns the explanation for a keyword that only a fork of keepalived supports, or an empty
   * string for any other keyword.
   */
  public String dialect() {
    return dialect;
  }

  public Support support() {
    return support;
  }

  boolean absenceTolerated() {
    return absentIsError;
  }

  /** The syntax of its parameters. */
  public String syntax() {
    if (syntax != null) {
      return syntax;
    }
    return switch (shape()) {
      case Shape.Line<?, ?> values -> values.type().syntax();
      case Shape.Lines<?> lines -> "{ " + lines.lineSyntax() + " … }";
      case Shape.NamedLines<?, ?> lines -> lines.header() + " { " + lines.lineSyntax() + " … }";
      case Shape.Sub<?, ?> sub -> (sub.header().isEmpty() ? "" : sub.header() + " ") + "{ … }";
    };
  }

  /** Returns the type of the keyword's arguments, or null if it opens a block. */
  public @Nullable ValueType<?> type() {
    return shape() instanceof Shape.Line<?, ?> values ? values.type() : null;
  }

  /** Returns the keyword table of the block that this keyword opens, or null if there is none. */
  public @Nullable KeywordTable<?> block() {
    return shape() instanceof Shape.Sub<?, ?> sub ? sub.block() : null;
  }

  /** Returns whether the keyword opens a block. */
  public boolean isBlock() {
    return !(shape() instanceof Shape.Line<?, ?>);
  }

  boolean escaped() {
    return shape() instanceof Shape.Line<?, ?> values && values.type().escaped();
  }

  public K alias(String... names) {
    aliases = List.of(names);
    return self();
  }

  public K old(String... names) {
    deprecated = List.of(names);
    return self();
  }

  /**
   * Sets the default that the reference shows, for a default that is not a plain value. An empty
   * text shows no default.
   */
  public K defaultText(String text) {
    defaultText = text;
    return self();
  }

  /** Sets the syntax, for a keyword that reads its line differently from its value type. */
  public K withSyntax(String text) {
    syntax = text;
    return self();
  }

  public K since(String version) {
    since = version;
    return self();
  }

  public K meaning(String text) {
    meaning = text;
    return self();
  }

  /**
   * Marks the keyword as accepted but ignored. The text given to {@link #meaning(String)} should
   * say why.
   */
  public K noEffect() {
    support = Support.NO_EFFECT;
    return self();
  }

  /** Sets whether the keyword is implemented, for declarations that get this as a parameter. */
  public K withSupport(Support how) {
    support = how;
    return self();
  }

  public K deprecated(String reason) {
    deprecation = reason;
    return self();
  }

  /** Makes a missing parameter of this keyword an ordinary error instead of a fatal one. */
  public K absentIsError() {
    absentIsError = true;
    return self();
  }

  /**
   * Sets the consequence that diagnostics state for an invalid value, if it is not that the default
   * applies.
   */
  public K invalidConsequence(String consequence) {
    invalidConsequence = consequence;
    return self();
  }

  /** Returns the text with which a diagnostic says what applies instead of an invalid value. */
  String fallback() {
    if (fallback == null) {
      String shownDefault = defaultText();
      if (!invalidConsequence.isEmpty() || shownDefault.isEmpty()) {
        fallback = invalidConsequence;
      } else if (defaultText == null) {
        fallback = "default " + shownDefault + " used";
      } else {
        fallback = "the default applies (" + shownDefault + ")";
      }
    }
    return fallback;
  }

  /**
   * Allows the keyword in untrusted text, such as a block that is added through the API. Do not use
   * this for a keyword that reads a file, runs a program or refers to another block of the
   * configuration.
   */
  public K allowUntrusted() {
    allowUntrusted = true;
    return self();
  }

  /** Returns whether untrusted text may contain the keyword. The default is false. */
  public boolean isAllowedInUntrustedText() {
    return allowUntrusted;
  }

  /** Declares the part of the value that no output may show. */
  public K secret(Secrecy part) {
    secrecy = part;
    return self();
  }

  /** Returns the secret part of the value, as declared by this row or else by its value type. */
  public Secrecy secrecy() {
    ValueType<?> type = type();
    return secrecy != null ? secrecy : type == null ? Secrecy.NONE : type.secrecy();
  }

  /** Makes an empty block an error. */
  public K atLeastOneLine() {
    lineNeeded = true;
    return self();
  }

  boolean lineNeeded() {
    return lineNeeded;
  }

  /**
   * Marks the keyword as one that only a fork of keepalived supports. The parser reports it as
   * unknown, with the given explanation.
   */
  public K dialect(String name) {
    dialect = name;
    return self();
  }
}
