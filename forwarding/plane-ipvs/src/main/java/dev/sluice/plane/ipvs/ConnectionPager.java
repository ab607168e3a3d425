package dev.sluice.plane.ipvs;

import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.connection.KernelConnection;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Reads the IPVS connection table from {@code /proc/net/ip_vs_conn} one page at a time, for the
 * connection listings of {@link IpvsPlane}.
 *
 * <p>The file stays open between pages, because the kernel can seek in it only by counting entries
 * from the start. A page is identified by the index of its first entry. If a reader's file was
 * closed in the meantime, it is reopened and skipped forward, which only costs time. The methods
 * are synchronized, so any thread may call them.
 */
final class ConnectionPager implements AutoCloseable {
  static final int PAGE_SIZE = 2000;

  /**
   * The maximum number of files kept open for further pages. A reader may stop without notice, so
   * the oldest file is closed beyond this limit.
   */
  private static final int MAX_OPEN_FILES = 8;

  private final Supplier<Stream<KernelConnection>> source;
  private final SequencedMap<Long, Cursor> cursors = new LinkedHashMap<>();

  private record Cursor(Stream<KernelConnection> file, Iterator<KernelConnection> remaining) {}

  ConnectionPager(Supplier<Stream<KernelConnection>> source) {
    this.source = source;
  }

  /** See {@link DataPlane#connections(long, boolean)}. */
  synchronized DataPlane.Page page(long from, boolean templates) {
    Cursor cursor = cursors.remove(from);
    if (cursor == null) {
      Stream<KernelConnection> file = source.get().skip(from);
      cursor = new Cursor(file, file.iterator());
    }
    boolean more = false;
    try {
      List<DataPlane.Connection> found = new ArrayList<>();
      for (int i = 0; i < PAGE_SIZE && cursor.remaining().hasNext(); i++) {
        KernelConnection entry = cursor.remaining().next();
        if (!templates || entry.template()) {
          entry.connection().ifPresent(found::add);
        }
      }
      more = cursor.remaining().hasNext();
      return new DataPlane.Page(found, more ? from + PAGE_SIZE : -1);
    } finally {
      if (more) {
        keep(from + PAGE_SIZE, cursor);
      } else {
        cursor.file().close();
      }
    }
  }

  private void keep(long next, Cursor cursor) {
    Cursor other = cursors.put(next, cursor);
    if (other != null) {
      other.file().close();
    }
    if (cursors.size() > MAX_OPEN_FILES) {
      cursors.pollFirstEntry().getValue().file().close();
    }
  }

  @Override
  public synchronized void close() {
    cursors.values().forEach(cursor -> cursor.file().close());
    cursors.clear();
  }
}
