package dev.sluice.plane.ipvs;

import dev.sluice.lvs.Plane;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * The kernel's connections a page at a time. The file stays open between pages, because the kernel
 * finds a place in it only by counting from the start. A page begins at the number of its first
 * entry, so a reader whose file was closed meanwhile loses only time.
 */
final class ConnectionPages implements AutoCloseable {
  static final int PAGE = 2000;

  /** Readers may go away without a word; so many files wait for them. */
  private static final int OPEN = 8;

  private final Supplier<Stream<KernelConnection>> source;
  private final SequencedMap<Long, Walk> walks = new LinkedHashMap<>();

  private record Walk(Stream<KernelConnection> file, Iterator<KernelConnection> rest) {}

  ConnectionPages(Supplier<Stream<KernelConnection>> source) {
    this.source = source;
  }

  /** See {@link Plane#connections(long, boolean)}. */
  synchronized Plane.Page page(long from, boolean templates) {
    Walk walk = walks.remove(from);
    if (walk == null) {
      Stream<KernelConnection> file = source.get().skip(from);
      walk = new Walk(file, file.iterator());
    }
    boolean more = false;
    try {
      List<Plane.Connection> found = new ArrayList<>();
      for (int i = 0; i < PAGE && walk.rest().hasNext(); i++) {
        KernelConnection entry = walk.rest().next();
        if (!templates || entry.template()) {
          entry.connection().ifPresent(found::add);
        }
      }
      more = walk.rest().hasNext();
      return new Plane.Page(found, more ? from + PAGE : -1);
    } finally {
      if (more) {
        keep(from + PAGE, walk);
      } else {
        walk.file().close();
      }
    }
  }

  private void keep(long next, Walk walk) {
    Walk other = walks.put(next, walk);
    if (other != null) {
      other.file().close();
    }
    if (walks.size() > OPEN) {
      walks.pollFirstEntry().getValue().file().close();
    }
  }

  @Override
  public synchronized void close() {
    walks.values().forEach(walk -> walk.file().close());
    walks.clear();
  }
}
