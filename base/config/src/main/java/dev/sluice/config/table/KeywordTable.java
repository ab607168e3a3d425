package dev.sluice.config.table;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The keyword table of one kind of configuration block, such as {@code vrrp_instance}. Each row is
 * a {@link Keyword}.
 *
 * <p>The classes of the package {@code read} declare the rows once, through methods such as {@link
 * #flag(String)} and {@link #block}. The {@link ConfigParser} then looks up the first token of each
 * line with {@link #find}, on any thread. The keyword reference is generated from the same rows.
 *
 * @param <B> the builder that collects the block's values
 */
public final class KeywordTable<B extends ParsedValues> {
  private final String name;
  private final List<Keyword<?>> rows = new ArrayList<>();
  private final Map<String, Keyword<?>> byName = new HashMap<>();

  private KeywordTable(String name) {
    this.name = name;
  }

  /**
   * Creates an empty table.
   *
   * @param name the block's keyword, or "the configuration" for the top level
   */
  public static <B extends ParsedValues> KeywordTable<B> named(String name) {
    return new KeywordTable<>(name);
  }

  /** Creates an unnamed group of rows, which other tables include with {@link #add(Block)}. */
  public static <B extends ParsedValues> KeywordTable<B> part() {
    return new KeywordTable<>("");
  }

  public String name() {
    return name;
  }

  /** The rows in the order of the documentation. */
  public List<Keyword<?>> rows() {
    return List.copyOf(rows);
  }

  /**
   * Returns the row with this name, alias or deprecated name, or null if there is none. The first
   * call builds the index; any thread may call it.
   */
  public synchronized @Nullable Keyword<?> find(String keyword) {
    if (byName.size() < rows.size()) {
      for (Keyword<?> row : rows) {
        byName.put(row.name(), row);
        row.aliases().forEach(alias -> byName.put(alias, row));
        row.deprecatedNames().forEach(alias -> byName.put(alias, row));
      }
    }
    return byName.get(keyword);
  }

  /** Returns the names and aliases of all supported keywords. */
  public List<String> names() {
    List<String> names = new ArrayList<>();
    for (Keyword<?> row : rows) {
      if (row.dialect().isEmpty()) {
        names.add(row.name());
        names.addAll(row.aliases());
      }
    }
    return names;
  }

  /** Returns a row's shape, typed for this table's builder. */
  @SuppressWarnings("unchecked") // rows are added only for B or for a supertype
  Keyword.Shape<B> shapeOf(Keyword<?> row) {
    return (Keyword.Shape<B>) row.shape();
  }

  /** Appends the rows of a part. */
  public KeywordTable<B> add(KeywordTable<? super B> part) {
    rows.addAll(part.rows);
    return this;
  }

  private <K extends Keyword<K>> K add(K row) {
    rows.add(row);
    return row;
  }

  /** Declares a keyword with a value. */
  public <T> Setting<T> value(String keyword, ValueType<T> type) {
    return value(keyword, type, (_, value, _) -> value);
  }

  /**
   * Declares a keyword whose value is validated or converted further, possibly by reading more
   * tokens.
   */
  public <S, T> Setting<T> value(
      String keyword, ValueType<S> type, Setting.Refinement<B, S, T> refinement) {
    return add(new Setting<>(keyword, type, refinement));
  }

  /** Declares a keyword without arguments, whose value is true if it is present. */
  public Setting<Boolean> flag(String keyword) {
    return value(keyword, ValueTypes.flag()).byDefault(false);
  }

  /** Declares a flag with additional validation. */
  public Setting<Boolean> flag(String keyword, Setting.Refinement<B, Boolean, Boolean> check) {
    return value(keyword, ValueTypes.flag(), check).byDefault(false);
  }

  /**
   * Declares a block with one value per line. {@link ParsedValues#all} returns the values.
   *
   * @param line parses one line; it returns null after reporting an invalid line
   */
  public <T> Setting<T> list(
      String keyword, String lineSyntax, Function<LineArguments, @Nullable T> line) {
    return add(new Setting<>(keyword, lineSyntax, line));
  }

  /**
   * Adds a copy of another table's keyword, which shares its stored value but may be documented
   * differently.
   */
  public <T> Setting<T> addCopyOf(Setting<T> row) {
    return add(new Setting<>(row));
  }

  /**
   * Declares a keyword that only a fork of keepalived supports. The parser reports it as unknown,
   * with this explanation.
   */
  public void dialect(String keyword, String explanation) {
    flag(keyword).dialect(explanation);
  }

  /** Declares a keyword that runs a callback instead of storing a value. */
  public <T> ActionKeyword<B> action(String keyword, ValueType<T> type, Keyword.Setter<B, T> set) {
    return add(new ActionKeyword<B>(keyword, new Keyword.Shape.Line<>(type, set)));
  }

  /** Declares a block whose lines are data, such as names or addresses, instead of keywords. */
  public ActionKeyword<B> lines(
      String keyword, String lineSyntax, BiConsumer<B, LineArguments> line) {
    return add(new ActionKeyword<B>(keyword, new Keyword.Shape.Lines<>(lineSyntax, line)));
  }

  /**
   * Declares a block that has arguments in its header, and whose lines are data instead of
   * keywords.
   *
   * @param open creates the block's builder from the header; if it returns null, the whole block is
   *     skipped
   */
  public <C> ActionKeyword<B> namedLines(
      String keyword,
      String header,
      String lineSyntax,
      BiFunction<B, LineArguments, @Nullable C> open,
      BiConsumer<C, LineArguments> line,
      Keyword.Closer<B, C> close) {
    return add(
        new ActionKeyword<B>(
            keyword, new Keyword.Shape.NamedLines<>(header, lineSyntax, open, line, close)));
  }

  /**
   * Declares a nested block with its own keyword table.
   *
   * @param header the syntax of the arguments between the keyword and the brace
   * @param open creates the block's builder from the header; if it returns null, the whole block is
   *     skipped
   */
  public <C extends ParsedValues> ActionKeyword<B> block(
      String keyword,
      String header,
      KeywordTable<C> block,
      BiFunction<B, LineArguments, @Nullable C> open,
      Keyword.Closer<B, C> close) {
    return add(new ActionKeyword<B>(keyword, new Keyword.Shape.Sub<>(header, block, open, close)));
  }
}
