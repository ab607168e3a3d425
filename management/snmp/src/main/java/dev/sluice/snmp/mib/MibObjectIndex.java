package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.AgentxPdu;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.snmp.agentx.VarBind;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;

/**
 * Looks up SNMP objects by OID, for Get, GetNext and Set. It keeps the columns of all enabled
 * tables sorted by OID, finds a column by binary search, and treats the remainder of the OID as the
 * row index. It is immutable: {@link SnmpRequestHandler} passes in the {@link MibSnapshot} that
 * supplies the values.
 */
public final class MibObjectIndex {
  private final List<MibTable.Column<?>> columns;

  MibObjectIndex(Collection<MibTable<?>> tables) {
    columns =
        tables.stream()
            .<MibTable.Column<?>>flatMap(table -> table.columns().stream())
            .sorted(Comparator.comparing(MibTable.Column::name))
            .toList();
  }

  /** Returns the object with this OID, or a binding with the reason why there is none. */
  public VarBind get(MibSnapshot state, Oid name) {
    int columnIndex = floorColumn(name);
    if (columnIndex < 0 || !name.isIn(columns.get(columnIndex).name())) {
      return new VarBind(name, SnmpValue.None.NO_SUCH_OBJECT);
    }
    MibTable.Column<?> column = columns.get(columnIndex);
    SnmpValue value = column.at(state, name.from(column.name().length()));
    return new VarBind(name, value == null ? SnmpValue.None.NO_SUCH_INSTANCE : value);
  }

  /**
   * Sets an object's value, or with {@code tryOnly} only validates it. Returns an SNMP error code,
   * or 0 on success.
   */
  int set(MibSnapshot state, VarBind wanted, boolean tryOnly) {
    int columnIndex = floorColumn(wanted.name());
    if (columnIndex < 0 || !wanted.name().isIn(columns.get(columnIndex).name())) {
      return MibTable.NOT_WRITABLE;
    }
    MibTable.Column<?> column = columns.get(columnIndex);
    Oid index = wanted.name().from(column.name().length());
    return column.set(state, index, wanted.value(), tryOnly);
  }

  /** Returns the first object in a range, or END_OF_MIB_VIEW if the range has none. */
  public VarBind next(MibSnapshot state, AgentxPdu.Range range) {
    Oid start = range.start();
    int columnIndex = floorColumn(start);
    if (columnIndex >= 0 && start.isIn(columns.get(columnIndex).name())) {
      MibTable.Column<?> column = columns.get(columnIndex);
      MibTableRows.Row<SnmpValue> found =
          column.next(state, start.from(column.name().length()), range.included());
      if (found != null) {
        return found(range, column, found);
      }
    }
    for (int i = columnIndex + 1;
        i < columns.size() && range.endsAfter(columns.get(i).name());
        i++) {
      MibTableRows.Row<SnmpValue> found = columns.get(i).next(state, Oid.of(), true);
      if (found != null) {
        return found(range, columns.get(i), found);
      }
    }
    return end(range);
  }

  private static VarBind found(
      AgentxPdu.Range range, MibTable.Column<?> of, MibTableRows.Row<SnmpValue> object) {
    Oid name = of.name().append(object.index());
    return range.endsAfter(name) ? new VarBind(name, object.content()) : end(range);
  }

  private static VarBind end(AgentxPdu.Range range) {
    return new VarBind(range.start(), SnmpValue.None.END_OF_MIB_VIEW);
  }

  /**
   * Returns the index of the last column whose OID is less than or equal to the given one, or -1.
   */
  private int floorColumn(Oid name) {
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
