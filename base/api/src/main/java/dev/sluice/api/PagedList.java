package dev.sluice.api;

import java.util.AbstractList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Function;

/**
 * A read-only list that fetches its elements one page at a time during iteration, and caches
 * nothing. With it, the daemon can serialize a hundred thousand servers with only one page of them
 * in memory.
 *
 * <p>Every iteration fetches the pages again, on the caller's thread. {@link #size} and {@link
 * #get} iterate too, so they cost as much as reading the list.
 */
public final class PagedList<P, T> extends AbstractList<T> {
  private final Iterable<P> pages;
  private final Function<P, List<T>> read;

  /**
   * Creates a list from the keys of its pages.
   *
   * @param pages the keys that identify the pages, in order
   * @param read fetches the elements of one page; may return an empty list
   */
  public PagedList(Iterable<P> pages, Function<P, List<T>> read) {
    this.pages = pages;
    this.read = read;
  }

  @Override
  public Iterator<T> iterator() {
    Iterator<P> remainingPages = pages.iterator();
    return new Iterator<>() {
      private Iterator<T> page = Collections.emptyIterator();

      @Override
      public boolean hasNext() {
        while (!page.hasNext() && remainingPages.hasNext()) {
          page = read.apply(remainingPages.next()).iterator();
        }
        return page.hasNext();
      }

      @Override
      public T next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        return page.next();
      }
    };
  }

  @Override
  public Spliterator<T> spliterator() {
    return Spliterators.spliteratorUnknownSize(iterator(), Spliterator.ORDERED);
  }

  @Override
  public boolean isEmpty() {
    return !iterator().hasNext();
  }

  @Override
  public T get(int index) {
    int at = 0;
    for (T element : this) {
      if (at++ == index) {
        return element;
      }
    }
    throw new IndexOutOfBoundsException(index);
  }

  @Override
  public int size() {
    int size = 0;
    for (T _ : this) {
      size++;
    }
    return size;
  }
}
