package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Pdu;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.snmp.agentx.VarBind;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/** All objects, found by name. */
public final class Mib {
  private final List<Table.Column<?>> columns;

  Mib(Collection<Table<?>> tables) {
    columns =
        tables.stream()
            .<Table.Column<?>>flatMap(table -> table.columns().stream())
            .sorted(Comparator.comparing(Table.Column::name))
            .toList();
  }

  /** The object of this name. */
  public VarBind get(State state, Oid name) {
    int place = last(name);
    if (place < 0 || !name.isIn(columns.get(place).name())) {
      return new VarBind(name, Value.None.NO_SUCH_OBJECT);
    }
    Table.Column<?> column = columns.get(place);
    Value value = column.at(state, name.from(column.name().length()));
    return new VarBind(name, value == null ? Value.None.NO_SUCH_INSTANCE : value);
  }

  /** Gives an object another value, or only tries; returns an error of SNMP, 0: none. */
  int set(State state, VarBind wanted, boolean tryOnly) {
    int place = last(wanted.name());
    if (place < 0 || !wanted.name().isIn(columns.get(place).name())) {
      return Table.NOT_WRITABLE;
    }
    Table.Column<?> column = columns.get(place);
    Oid index = wanted.name().from(column.name().length());
    return column.set(state, index, wanted.value(), tryOnly);
  }

  /** The first object of a range. */
  public VarBind next(State state, Pdu.Range range) {
    Oid start = range.start();
    int place = last(start);
    if (place >= 0 && start.isIn(columns.get(place).name())) {
      Table.Column<?> column = columns.get(place);
      Rows.Row<Value> found =
          column.next(state, start.from(column.name().length()), range.included());
      if (found != null) {
        return found(range, column, found);
      }
    }
    for (int i = place + 1; i < columns.size() && range.reaches(columns.get(i).name()); i++) {
      Rows.Row<Value> found = columns.get(i).next(state, Oid.of(), true);
      if (found != null) {
        return found(range, columns.get(i), found);
      }
    }
    return end(range);
  }

  private static VarBind found(Pdu.Range range, Table.Column<?> of, Rows.Row<Value> object) {
    Oid name = of.name().then(object.index());
    return range.reaches(name) ? new VarBind(name, object.content()) : end(range);
  }

  private static VarBind end(Pdu.Range range) {
    return new VarBind(range.start(), Value.None.END_OF_MIB_VIEW);
  }

  /** The last column whose name is not behind this one; -1: none. */
  private int last(Oid name) {
    int low = 0;
    int high = columns.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (columns.get(middle).name().compareTo(name) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low - 1;
  }
}
