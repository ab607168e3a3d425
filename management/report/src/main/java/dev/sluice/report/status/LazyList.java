package dev.sluice.report.status;

import java.util.AbstractList;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A read-only list whose elements are computed once, on first access. The core thread returns such
 * lists so that expensive work is done by the thread that reads the report. It is thread-safe.
 */
final class LazyList<T> extends AbstractList<T> {
  private final Supplier<List<T>> source;
  private @Nullable List<T> made;

  LazyList(Supplier<List<T>> source) {
    this.source = source;
  }

  private synchronized List<T> elements() {
    if (made == null) {
      made = source.get();
    }
    return made;
  }

  @Override
  public T get(int index) {
    return elements().get(index);
  }

  @Override
  public int size() {
    return elements().size();
  }
}
