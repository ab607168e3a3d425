package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** The rows of a table by their indexes. */
interface Rows<R> {
  /** A row and its index. */
  record Row<R>(Oid index, R content) {}

  /** The first row behind an index, or with {@code included} the one that has it; null: none. */
  @Nullable Row<R> next(Oid index, boolean included);

  /** The row of an index; null: none. */
  default @Nullable R at(Oid index) {
    Row<R> found = next(index, true);
    return found != null && found.index().equals(index) ? found.content() : null;
  }

  /** A few rows, whatever their order. */
  static <R> Rows<R> of(Map<Oid, R> rows) {
    NavigableMap<Oid, R> sorted = new TreeMap<>(rows);
    return (index, included) -> {
      Map.Entry<Oid, R> found = included ? sorted.ceilingEntry(index) : sorted.higherEntry(index);
      return found == null ? null : new Row<>(found.getKey(), found.getValue());
    };
  }

  /** Rows that are numbered from 1. */
  static <R> Rows<R> numbered(List<R> rows) {
    return (index, included) -> {
      long number = Ordinal.after(index, 0, included);
      return number > rows.size()
          ? null
          : new Row<>(Oid.of((int) number), rows.get((int) number - 1));
    };
  }

  /** Rows that are numbered within others: each of {@code outer} adds its own. */
  static <O, R> Rows<R> nested(List<O> outer, BiConsumer<O, Numbering<R>> inner) {
    var all = new TreeMap<Oid, R>();
    for (int i = 0; i < outer.size(); i++) {
      inner.accept(outer.get(i), new Numbering<>(Oid.of(i + 1), all));
    }
    return of(all);
  }

  /** Numbers rows in the order in which they come. */
  final class Numbering<R> {
    private final Oid within;
    private final Map<Oid, R> rows;
    private int last;

    Numbering(Oid within, Map<Oid, R> rows) {
      this.within = within;
      this.rows = rows;
    }

    void add(R row) {
      rows.put(within.then(++last), row);
    }
  }
}
