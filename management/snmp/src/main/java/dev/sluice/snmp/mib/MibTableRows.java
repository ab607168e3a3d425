package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The rows of an SNMP {@link MibTable}, ordered by their index OIDs. The one abstract method finds
 * the next row, which serves both Get and GetNext, and lets large tables create rows on demand.
 */
interface MibTableRows<R> {
  /** A row and its index. */
  record Row<R>(Oid index, R content) {}

  /**
   * Returns the first row after an index, or null if there is none. With {@code included}, a row
   * with exactly that index qualifies too.
   */
  @Nullable Row<R> next(Oid index, boolean included);

  /** Returns the row with exactly this index, or null if there is none. */
  default @Nullable R at(Oid index) {
    Row<R> found = next(index, true);
    return found != null && found.index().equals(index) ? found.content() : null;
  }

  /** Returns the rows of a map in any order. The map is copied, so this suits small tables. */
  static <R> MibTableRows<R> of(Map<Oid, R> rows) {
    NavigableMap<Oid, R> sorted = new TreeMap<>(rows);
    return (index, included) -> {
      Map.Entry<Oid, R> found = included ? sorted.ceilingEntry(index) : sorted.higherEntry(index);
      return found == null ? null : new Row<>(found.getKey(), found.getValue());
    };
  }

  /** Returns the elements of a list as rows that are numbered from 1. */
  static <R> MibTableRows<R> numbered(List<R> rows) {
    return (index, included) -> {
      long number = MibRowNumbers.after(index, 0, included);
      return number > rows.size()
          ? null
          : new Row<>(Oid.of((int) number), rows.get((int) number - 1));
    };
  }

  /**
   * Returns rows with a two-part index: the number of an element of {@code outer}, and the number
   * of a row that {@code inner} adds for that element.
   */
  static <O, R> MibTableRows<R> nested(List<O> outer, BiConsumer<O, Numbering<R>> inner) {
    var all = new TreeMap<Oid, R>();
    for (int i = 0; i < outer.size(); i++) {
      inner.accept(outer.get(i), new Numbering<>(Oid.of(i + 1), all));
    }
    return of(all);
  }

  /**
   * Adds rows below an index prefix, and numbers them from 1 in the order in which they are added.
   */
  final class Numbering<R> {
    private final Oid within;
    private final Map<Oid, R> rows;
    private int last;

    Numbering(Oid within, Map<Oid, R> rows) {
      this.within = within;
      this.rows = rows;
    }

    void add(R row) {
      rows.put(within.append(++last), row);
    }
  }
}
