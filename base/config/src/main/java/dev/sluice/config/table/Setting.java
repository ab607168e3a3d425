package dev.sluice.config.table;

import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A keyword that stores a value. The object both declares the keyword and is the typed key under
 * which {@link ParsedValues} stores the parsed value. It also defines the default and the
 * inheritance from other keywords and enclosing blocks. See
 * docs/development/walkthroughs.md#a-keyword.
 *
 * @param <T> the type of the value
 */
public final class Setting<T> extends Keyword<Setting<T>> {
  private final Shape<?> shape;
  private Setting<T> key = this;
  private @Nullable T defaultValue;
  private @Nullable Setting<T> inherited;
  private boolean cascades;
  private @Nullable String secondLineRemedy;

  /**
   * Validates or converts the value that the value type has parsed. It may consume further tokens.
   */
  @FunctionalInterface
  public interface Refinement<B, S, T> {
    /**
     * Returns the value to store, or null after reporting why the line is dropped.
     *
     * @param block the block's values from the lines above this one
     */
    @Nullable T refine(B block, S value, LineArguments args);
  }

  <B extends ParsedValues, S> Setting(
      String name, ValueType<S> type, Refinement<B, S, T> refinement) {
    super(name);
    shape =
        new Shape.Line<B, S>(
            type,
            (block, value, args) -> store(block, refinement.refine(block, value, args), args));
  }

  Setting(String name, String lineSyntax, Function<LineArguments, @Nullable T> line) {
    super(name);
    shape =
        new Shape.Lines<ParsedValues>(
            lineSyntax, (block, args) -> store(block, line.apply(args), args));
  }

  Setting(Setting<T> other) {
    super(other);
    shape = other.shape;
    key = other.key;
    defaultValue = other.defaultValue;
    inherited = other.inherited;
    cascades = other.cascades;
    secondLineRemedy = other.secondLineRemedy;
  }

  private void store(ParsedValues block, @Nullable T value, LineArguments args) {
    if (value != null && secondLineRemedy != null && block.has(this)) {
      args.diagnostics()
          .error(
              args.at(),
              "duplicate",
              "'" + args.subject() + "' is given twice",
              "the first one applies",
              secondLineRemedy);
    } else if (value != null) {
      block.store(this, value, args.tokens());
    }
  }

  /**
   * Sets the value that applies if none is configured or inherited. The reference and the
   * diagnostics show it.
   */
  public Setting<T> byDefault(T value) {
    defaultValue = value;
    return this;
  }

  /**
   * Makes the value of another keyword, in this block or an enclosing one, apply when this keyword
   * is absent.
   */
  public Setting<T> inherits(Setting<T> other) {
    inherited = other;
    return this;
  }

  /** Makes the value apply to nested blocks too, unless they set this keyword themselves. */
  public Setting<T> cascades() {
    cascades = true;
    return this;
  }

  /** Makes a repeated line an error with the given remedy. The first line then applies. */
  public Setting<T> once(String remedy) {
    secondLineRemedy = remedy;
    return this;
  }

  /** Makes this keyword another way to set the given keyword's value. */
  public Setting<T> sameAs(Setting<T> other) {
    key = other.key;
    return this;
  }

  Setting<T> key() {
    return key;
  }

  boolean isCascading() {
    return cascades;
  }

  @Nullable Setting<T> inherited() {
    return inherited;
  }

  @Nullable T defaultValue() {
    return defaultValue != null || inherited == null ? defaultValue : inherited.defaultValue();
  }

  /** Returns the default value, which must exist. */
  public T requireDefault() {
    return Objects.requireNonNull(defaultValue(), name());
  }

  /** Formats a value in the file's syntax. */
  public String text(T value) {
    ValueType<?> type = type();
    return type == null ? value.toString() : type.text(value);
  }

  @Override
  Setting<T> self() {
    return this;
  }

  @Override
  Shape<?> shape() {
    return shape;
  }

  @Override
  String printedDefault() {
    return inherited != null ? inherited.name() : defaultValue == null ? "" : text(defaultValue);
  }
}
