package dev.sluice.config.table;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.ConfigToken;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Base class of the {@link ValueType} decorators that {@link ValueTypes} creates. Every method that
 * a subclass does not override is delegated to the wrapped type.
 *
 * @param <S> the value of the wrapped type
 * @param <T> the resulting value
 */
abstract class ValueTypeDecorator<S, T> implements ValueType<T> {
  final ValueType<S> type;

  ValueTypeDecorator(ValueType<S> type) {
    this.type = type;
  }

  @Override
  public String syntax() {
    return type.syntax();
  }

  @Override
  public Secrecy secrecy() {
    return type.secrecy();
  }

  @Override
  public boolean required() {
    return type.required();
  }

  @Override
  public boolean escaped() {
    return type.escaped();
  }

  @Override
  public List<String> validExamples() {
    return type.validExamples();
  }

  @Override
  public List<String> invalidExamples() {
    return type.invalidExamples();
  }

  @Override
  public List<String> choices() {
    return type.choices();
  }

  @Override
  public String text(Object value) {
    return type.text(value);
  }

  /** Converts a long to an int. The bounds of the wrapped type must fit into an int. */
  static final class Narrowed extends ValueTypeDecorator<Long, Integer> {
    Narrowed(ValueType<Long> type) {
      super(type);
    }

    @Override
    public @Nullable Integer read(LineArguments args) {
      Long value = type.read(args);
      return value == null ? null : value.intValue();
    }
  }

  /** Reads one or more integers. An invalid number after the first is skipped. */
  static final class Numbers extends ValueTypeDecorator<Integer, List<Integer>> {
    Numbers(ValueType<Integer> type) {
      super(type);
    }

    @Override
    public @Nullable List<Integer> read(LineArguments args) {
      Integer first = type.read(args);
      if (first == null) {
        return null;
      }
      List<Integer> all = new ArrayList<>(List.of(first));
      while (args.hasNext()) {
        Integer next = type.read(args);
        if (next != null) {
          all.add(next);
        }
      }
      return all;
    }
  }

  /** Returns the argument's token instead of its text, so that its position is kept. */
  static final class Located extends ValueTypeDecorator<String, ConfigToken> {
    Located(ValueType<String> type) {
      super(type);
    }

    @Override
    public @Nullable ConfigToken read(LineArguments args) {
      ConfigToken token = args.peek();
      return type.read(args) == null ? null : token;
    }
  }

  /** Makes the argument optional, with a fixed value when it is absent. */
  static final class Optional<T> extends ValueTypeDecorator<T, T> {
    private final T absent;

    Optional(ValueType<T> type, T absent) {
      super(type);
      this.absent = absent;
    }

    @Override
    public String syntax() {
      return "[" + type.syntax() + "]";
    }

    @Override
    public boolean required() {
      return false;
    }

    @Override
    public @Nullable T read(LineArguments args) {
      return args.hasNext() ? type.read(args) : absent;
    }
  }

  /** Converts the parsed value with a function. */
  static final class Mapped<S, T> extends ValueTypeDecorator<S, T> {
    private final Function<S, T> map;

    Mapped(ValueType<S> type, Function<S, T> map) {
      super(type);
      this.map = map;
    }

    @Override
    public @Nullable T read(LineArguments args) {
      S value = type.read(args);
      return value == null ? null : map.apply(value);
    }
  }

  /** Substitutes a fixed value for an invalid argument. */
  static final class OrElse<T> extends ValueTypeDecorator<T, T> {
    private final T faulty;

    OrElse(ValueType<T> type, T faulty) {
      super(type);
      this.faulty = faulty;
    }

    @Override
    public T read(LineArguments args) {
      T value = type.read(args);
      return value == null ? faulty : value;
    }
  }

  /** Replaces the wrapped type's valid and invalid examples for tests. */
  static final class Sampled<T> extends ValueTypeDecorator<T, T> {
    private final List<String> validExamples;
    private final List<String> invalidExamples;

    Sampled(ValueType<T> type, List<String> accepted, List<String> refused) {
      super(type);
      this.validExamples = accepted;
      this.invalidExamples = refused;
    }

    @Override
    public @Nullable T read(LineArguments args) {
      return type.read(args);
    }

    @Override
    public List<String> validExamples() {
      return validExamples;
    }

    @Override
    public List<String> invalidExamples() {
      return invalidExamples;
    }
  }
}
