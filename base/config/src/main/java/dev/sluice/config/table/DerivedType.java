package dev.sluice.config.table;

import dev.sluice.config.model.script.Secrecy;
import dev.sluice.config.text.Word;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A type made of another one: what it does not say itself, the other one answers.
 *
 * @param <S> the value of the type inside
 * @param <T> the value
 */
abstract class DerivedType<S, T> implements ValueType<T> {
  final ValueType<S> type;

  DerivedType(ValueType<S> type) {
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
  public List<String> accepted() {
    return type.accepted();
  }

  @Override
  public List<String> refused() {
    return type.refused();
  }

  @Override
  public List<String> words() {
    return type.words();
  }

  @Override
  public String text(Object value) {
    return type.text(value);
  }

  /** A whole number that fits into an int. */
  static final class Narrowed extends DerivedType<Long, Integer> {
    Narrowed(ValueType<Long> type) {
      super(type);
    }

    @Override
    public @Nullable Integer read(Args args) {
      Long value = type.read(args);
      return value == null ? null : value.intValue();
    }
  }

  /** One or more whole numbers; a faulty one behind the first is left out. */
  static final class Numbers extends DerivedType<Integer, List<Integer>> {
    Numbers(ValueType<Integer> type) {
      super(type);
    }

    @Override
    public @Nullable List<Integer> read(Args args) {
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

  /** The first word, with its position. */
  static final class Located extends DerivedType<String, Word> {
    Located(ValueType<String> type) {
      super(type);
    }

    @Override
    public @Nullable Word read(Args args) {
      Word word = args.peek();
      return type.read(args) == null ? null : word;
    }
  }

  /** It may be left out. */
  static final class Optional<T> extends DerivedType<T, T> {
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
    public @Nullable T read(Args args) {
      return args.hasNext() ? type.read(args) : absent;
    }
  }

  /** Read as one type and kept as another. */
  static final class Mapped<S, T> extends DerivedType<S, T> {
    private final Function<S, T> map;

    Mapped(ValueType<S> type, Function<S, T> map) {
      super(type);
      this.map = map;
    }

    @Override
    public @Nullable T read(Args args) {
      S value = type.read(args);
      return value == null ? null : map.apply(value);
    }
  }

  /** A fault has a value of its own. */
  static final class OrElse<T> extends DerivedType<T, T> {
    private final T faulty;

    OrElse(ValueType<T> type, T faulty) {
      super(type);
      this.faulty = faulty;
    }

    @Override
    public T read(Args args) {
      T value = type.read(args);
      return value == null ? faulty : value;
    }
  }

  /** With examples of its own. */
  static final class Sampled<T> extends DerivedType<T, T> {
    private final List<String> accepted;
    private final List<String> refused;

    Sampled(ValueType<T> type, List<String> accepted, List<String> refused) {
      super(type);
      this.accepted = accepted;
      this.refused = refused;
    }

    @Override
    public @Nullable T read(Args args) {
      return type.read(args);
    }

    @Override
    public List<String> accepted() {
      return accepted;
    }

    @Override
    public List<String> refused() {
      return refused;
    }
  }
}
