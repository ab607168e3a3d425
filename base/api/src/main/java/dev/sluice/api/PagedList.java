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
 * A list that is made a page at a time, each time it is read. So a daemon with a hundred thousand
 * servers sends them all and never has more than a page of them in memory. To count the elements,
 * or to look for one, costs as much as to read all.
 */
public final class PagedList<P, T> extends AbstractList<T> {
  private final Iterable<P> pages;
  private final Function<P, List<T>> read;

  /**
   * @param pages name the pages
   * @param read makes the elements of a page; may answer none
   */
  public PagedList(Iterable<P> pages, Function<P, List<T>> read) {
    this.pages = pages;
    this.read = read;
  }

  @Override
  public Iterator<T> iterator() {
    Iterator<P> rest = pages.iterator();
    return new Iterator<>() {
      private Iterator<T> page = Collections.emptyIterator();

      @Override
      public boolean hasNext() {
        while (!page.hasNext() && rest.hasNext()) {
          page = read.apply(rest.next()).iterator();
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
