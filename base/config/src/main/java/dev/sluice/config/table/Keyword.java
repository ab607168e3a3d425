package dev.sluice.config.table;

import dev.sluice.config.model.script.Secrecy;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * One row of a block's table: what the parser and the reference know about a keyword.
 *
 * @param <K> the kind of row, which the methods that describe it return
 */
public abstract sealed class Keyword<K extends Keyword<K>> permits Setting, Action {
  /** Whether the running daemon does what the keyword says. */
  public enum Built {
    /** It does. */
    YES,
    /** keepalived itself ignores it, or it has no meaning here. */
    NO_EFFECT
  }

  private final String name;

  private List<String> aliases = List.of();
  private List<String> deprecated = List.of();
  private @Nullable String standard;
  private String since = "";
  private String meaning = "";
  private String deprecation = "";
  private String dialect = "";
  private String faultMeans = "";
  private @Nullable String fallback;
  private boolean absentIsError;
  private boolean lineNeeded;
  private boolean fromOutside;
  private @Nullable Secrecy secrecy;
  private Built built = Built.YES;

  Keyword(String name) {
    this.name = name;
  }

  /** A row with the same description. */
  Keyword(Keyword<?> other) {
    name = other.name;
    aliases = other.aliases;
    deprecated = other.deprecated;
    standard = other.standard;
    since = other.since;
    meaning = other.meaning;
    deprecation = other.deprecation;
    dialect = other.dialect;
    faultMeans = other.faultMeans;
    absentIsError = other.absentIsError;
    lineNeeded = other.lineNeeded;
    fromOutside = other.fromOutside;
    secrecy = other.secrecy;
    built = other.built;
  }

  abstract K self();

  abstract Shape<?> shape();

  /** The default as the file would have it; empty: none. */
  abstract String printedDefault();

  /** The parameters of the keyword. */
  sealed interface Shape<B> {
    /** Values on the line. */
    record Line<B, T>(ValueType<T> type, Setter<B, T> set) implements Shape<B> {}

    /** A block of lines that are no keywords: names, addresses. */
    record Lines<B>(String lineSyntax, BiConsumer<B, Args> line) implements Shape<B> {}

    /** A block with a header, of lines that are no keywords. */
    record NamedLines<B, C>(
        String header,
        String lineSyntax,
        BiFunction<B, Args, @Nullable C> open,
        BiConsumer<C, Args> line,
        Closer<B, C> close)
        implements Shape<B> {}

    /** A block with a table of its own. */
    record Sub<B, C extends Values>(
        String header, Block<C> block, BiFunction<B, Args, @Nullable C> open, Closer<B, C> close)
        implements Shape<B> {}
  }

  /** Puts a value into what is being built. */
  @FunctionalInterface
  public interface Setter<B, T> {
    void set(B builder, T value, Args args);
  }

  /** The action at the end of a sub-block. */
  @FunctionalInterface
  public interface Closer<B, C> {
    void close(B builder, C child, Context context);
  }

  public String name() {
    return name;
  }

  /** Other names of the same keyword. */
  public List<String> aliases() {
    return aliases;
  }

  /** Old names, accepted with a message. */
  public List<String> deprecatedNames() {
    return deprecated;
  }

  /** The default, as one would write it; empty: none. */
  public String standard() {
    return standard != null ? standard : printedDefault();
  }

  /** The keepalived version that knows it first; empty: older than 2.2.7. */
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

  /** Why the keyword should no longer be used; empty: it may. */
  public String deprecation() {
    return deprecation;
  }

  /** The dialect of keepalived that knows the keyword; empty: the original. */
  public String dialect() {
    return dialect;
  }

  public Built built() {
    return built;
  }

  boolean absenceTolerated() {
    return absentIsError;
  }

  /** The syntax of its parameters. */
  public String syntax() {
    return switch (shape()) {
      case Shape.Line<?, ?> values -> values.type().syntax();
      case Shape.Lines<?> lines -> "{ " + lines.lineSyntax() + " … }";
      case Shape.NamedLines<?, ?> lines -> lines.header() + " { " + lines.lineSyntax() + " … }";
      case Shape.Sub<?, ?> sub -> (sub.header().isEmpty() ? "" : sub.header() + " ") + "{ … }";
    };
  }

  /** The type of its parameter; null for blocks. */
  public @Nullable ValueType<?> type() {
    return shape() instanceof Shape.Line<?, ?> values ? values.type() : null;
  }

  /** The table of its block; null where it has none. */
  public @Nullable Block<?> block() {
    return shape() instanceof Shape.Sub<?, ?> sub ? sub.block() : null;
  }

  /** Whether a brace follows. */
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

  /** Describes the default, where it is no plain value; empty: the reference shows none. */
  public K standard(String words) {
    standard = words;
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

  /** Nothing acts on it; its meaning says why. */
  public K noEffect() {
    built = Built.NO_EFFECT;
    return self();
  }

  /** Whether anything acts on it, where that is decided elsewhere. */
  public K as(Built how) {
    built = how;
    return self();
  }

  public K deprecated(String reason) {
    deprecation = reason;
    return self();
  }

  /** An absent parameter is an ordinary error with this keyword, not the deadly one. */
  public K absentIsError() {
    absentIsError = true;
    return self();
  }

  /** The consequence of a value that cannot be used, where that is not the default. */
  public K faultMeans(String consequence) {
    faultMeans = consequence;
    return self();
  }

  /** The consequence of a dropped value, as messages say it. */
  String fallback() {
    if (fallback == null) {
      String usual = standard();
      if (!faultMeans.isEmpty() || usual.isEmpty()) {
        fallback = faultMeans;
      } else if (standard == null) {
        fallback = "default " + usual + " used";
      } else {
        fallback = "the default applies (" + usual.replaceFirst(",$", "") + ")";
      }
    }
    return fallback;
  }

  /**
   * Allows the keyword in text from outside, such as a block that is added through the API. Not for
   * a keyword that reads a file, runs a program or refers to another block of the configuration.
   */
  public K fromOutside() {
    fromOutside = true;
    return self();
  }

  /** Whether text from outside may contain it; no keyword may unless its row says so. */
  public boolean allowedFromOutside() {
    return fromOutside;
  }

  /** Declares the part of the value that no output may show. */
  public K secret(Secrecy part) {
    secrecy = part;
    return self();
  }

  /** The secret part of its value; unless the row declares one, that of its type. */
  public Secrecy secrecy() {
    ValueType<?> type = type();
    return secrecy != null ? secrecy : type == null ? Secrecy.NONE : type.secrecy();
  }

  /** An empty block is a mistake. */
  public K atLeastOneLine() {
    lineNeeded = true;
    return self();
  }

  boolean lineNeeded() {
    return lineNeeded;
  }

  /** A keyword of a relative of keepalived: reported as unknown, with an explanation. */
  public K dialect(String name) {
    dialect = name;
    return self();
  }
}
