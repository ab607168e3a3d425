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
 * The keywords of one block.
 *
 * @param <B> what the block builds
 */
public final class Block<B extends Values> {
  private final String name;
  private final List<Keyword<?>> rows = new ArrayList<>();
  private final Map<String, Keyword<?>> byName = new HashMap<>();

  private Block(String name) {
    this.name = name;
  }

  /**
   * A table.
   *
   * @param name the block's keyword; "the configuration" for the outermost
   */
  public static <B extends Values> Block<B> named(String name) {
    return new Block<>(name);
  }

  /** Rows that become a part of one or more tables, by {@link #add(Block)}. */
  public static <B extends Values> Block<B> part() {
    return new Block<>("");
  }

  public String name() {
    return name;
  }

  /** The rows in the order of the documentation. */
  public List<Keyword<?>> rows() {
    return List.copyOf(rows);
  }

  /** The row of a name, an alias or an old name. The first call fills the index, on any thread. */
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

  /** Every name that may be written. */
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

  /** The shape of one of its rows. */
  @SuppressWarnings("unchecked") // rows are added only for B or for a supertype
  Keyword.Shape<B> shapeOf(Keyword<?> row) {
    return (Keyword.Shape<B>) row.shape();
  }

  /** Appends the rows of a part. */
  public Block<B> add(Block<? super B> part) {
    rows.addAll(part.rows);
    return this;
  }

  private <K extends Keyword<K>> K add(K row) {
    rows.add(row);
    return row;
  }

  /** A keyword with a value. */
  public <T> Setting<T> value(String keyword, ValueType<T> type) {
    return value(keyword, type, (_, value, _) -> value);
  }

  /** A keyword whose value is checked further, or has more words than its type reads. */
  public <S, T> Setting<T> value(
      String keyword, ValueType<S> type, Setting.Refinement<B, S, T> refinement) {
    return add(new Setting<>(keyword, type, refinement));
  }

  /** A keyword without a value: true where it is written. */
  public Setting<Boolean> flag(String keyword) {
    return value(keyword, Types.flag()).byDefault(false);
  }

  /** A flag that is checked further. */
  public Setting<Boolean> flag(String keyword, Setting.Refinement<B, Boolean, Boolean> check) {
    return value(keyword, Types.flag(), check).byDefault(false);
  }

  /**
   * A block with a value on each line, for {@link Values#all}.
   *
   * @param line null: the line is faulty, which has been reported
   */
  public <T> Setting<T> list(String keyword, String lineSyntax, Function<Args, @Nullable T> line) {
    return add(new Setting<>(keyword, lineSyntax, line));
  }

  /** The keyword of another table. The new row may be described differently. */
  public <T> Setting<T> again(Setting<T> row) {
    return add(new Setting<>(row));
  }

  /** A keyword of a relative of keepalived: reported as unknown, with this explanation. */
  public void dialect(String keyword, String explanation) {
    flag(keyword).dialect(explanation);
  }

  /** A keyword whose line runs code instead of storing a value. */
  public <T> Action<B> action(String keyword, ValueType<T> type, Keyword.Setter<B, T> set) {
    return add(new Action<B>(keyword, new Keyword.Shape.Line<>(type, set)));
  }

  /** A block of lines that are no keywords. */
  public Action<B> lines(String keyword, String lineSyntax, BiConsumer<B, Args> line) {
    return add(new Action<B>(keyword, new Keyword.Shape.Lines<>(lineSyntax, line)));
  }

  /**
   * A block with a header, of lines that are no keywords.
   *
   * @param open what the block builds; null: its header is faulty, the whole block is skipped
   */
  public <C> Action<B> namedLines(
      String keyword,
      String header,
      String lineSyntax,
      BiFunction<B, Args, @Nullable C> open,
      BiConsumer<C, Args> line,
      Keyword.Closer<B, C> close) {
    return add(
        new Action<B>(
            keyword, new Keyword.Shape.NamedLines<>(header, lineSyntax, open, line, close)));
  }

  /**
   * A block with keywords of its own.
   *
   * @param header what stands between keyword and brace
   * @param open what the block builds; null: its header is faulty, the whole block is skipped
   */
  public <C extends Values> Action<B> block(
      String keyword,
      String header,
      Block<C> block,
      BiFunction<B, Args, @Nullable C> open,
      Keyword.Closer<B, C> close) {
    return add(new Action<B>(keyword, new Keyword.Shape.Sub<>(header, block, open, close)));
  }
}
