package dev.sluice.config.table;

import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A row with a value: the one declaration of a keyword, and the key under which {@link Values}
 * stores what a block says. See docs/development/walkthroughs.md#a-keyword.
 *
 * @param <T> the value
 */
public final class Setting<T> extends Keyword<Setting<T>> {
  private final Shape<?> shape;
  private Setting<T> key = this;
  private @Nullable T defaultValue;
  private @Nullable Setting<T> inherited;
  private boolean cascades;
  private @Nullable String secondLineRemedy;

  /** Checks what the type has read, and may read further words. */
  @FunctionalInterface
  public interface Refinement<B, S, T> {
    /**
     * The value to store; null: the line is dropped, which has been reported.
     *
     * @param block has the lines above this one
     */
    @Nullable T refine(B block, S value, Args args);
  }

  <B extends Values, S> Setting(String name, ValueType<S> type, Refinement<B, S, T> refinement) {
    super(name);
    shape =
        new Shape.Line<B, S>(
            type,
            (block, value, args) -> store(block, refinement.refine(block, value, args), args));
  }

  Setting(String name, String lineSyntax, Function<Args, @Nullable T> line) {
    super(name);
    shape =
        new Shape.Lines<Values>(lineSyntax, (block, args) -> store(block, line.apply(args), args));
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

  private void store(Values block, @Nullable T value, Args args) {
    if (value != null && secondLineRemedy != null && block.has(this)) {
      args.diagnostics()
          .error(
              args.at(),
              "duplicate",
              "'" + args.subject() + "' is given twice",
              "the first one applies",
              secondLineRemedy);
    } else if (value != null) {
      block.store(this, value, args.words());
    }
  }

  /** The value where nothing is written or inherited. The reference and messages print it. */
  public Setting<T> byDefault(T value) {
    defaultValue = value;
    return this;
  }

  /** Where it is not written, another keyword applies, of this block or of one around it. */
  public Setting<T> inherits(Setting<T> other) {
    inherited = other;
    return this;
  }

  /** The value also applies in the blocks inside, unless they have this keyword themselves. */
  public Setting<T> cascades() {
    cascades = true;
    return this;
  }

  /** A second line is an error with this remedy, and the first one applies. */
  public Setting<T> once(String remedy) {
    secondLineRemedy = remedy;
    return this;
  }

  /** Makes this keyword another way to set the value of that one. */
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

  /** The default of a row that has one. */
  public T requireDefault() {
    return Objects.requireNonNull(defaultValue(), name());
  }

  /** A value as the file would have it. */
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
