package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The definition of an SNMP table: the OID of its entry, a function that lists the rows of a {@link
 * MibSnapshot}, and for each column a function from a row to its value. An object's OID consists of
 * the entry's OID, the column number and the row index. A group of scalars is modeled as a table
 * with the single row 0. {@link MibObjectIndex} serves the columns of all tables.
 */
final class MibTable<R> {
  /** Errors of SNMP (RFC 3416). */
  static final int WRONG_TYPE = 7;

  static final int WRONG_VALUE = 10;
  static final int NO_CREATION = 11;
  static final int INCONSISTENT_VALUE = 12;
  static final int NOT_WRITABLE = 17;

  private static final Oid SCALAR_INDEX = Oid.of(0);

  private final Oid entry;
  private final Function<MibSnapshot, MibTableRows<R>> rows;
  private final List<Column<R>> columns = new ArrayList<>();

  /**
   * A column.
   *
   * @param value returns a row's value, or null if the row has none in this column
   * @param setter sets a value, or is null if the column is read-only
   */
  record Column<R>(
      Oid name,
      MibTable<R> table,
      Function<R, @Nullable SnmpValue> value,
      @Nullable Setter<R> setter) {
    /**
     * Sets the value in the given row, or with {@code tryOnly} only validates it. Returns an SNMP
     * error code, or 0 on success.
     */
    int set(MibSnapshot state, Oid index, SnmpValue wanted, boolean tryOnly) {
      R row = state.rows(table).at(index);
      return setter == null
          ? NOT_WRITABLE
          : row == null ? NO_CREATION : setter.set(row, wanted, tryOnly);
    }

    /** Returns the value in the row with this index, or null if there is none. */
    @Nullable SnmpValue at(MibSnapshot state, Oid index) {
      R row = state.rows(table).at(index);
      return row == null ? null : value.apply(row);
    }

    /**
     * Returns the first value after an index, or null if there is none. With {@code included}, the
     * value at that index qualifies too.
     */
    MibTableRows.@Nullable Row<SnmpValue> next(MibSnapshot state, Oid from, boolean included) {
      MibTableRows<R> all = state.rows(table);
      MibTableRows.Row<R> row = all.next(from, included);
      while (row != null) {
        SnmpValue found = value.apply(row.content());
        if (found != null) {
          return new MibTableRows.Row<>(row.index(), found);
        }
        row = all.next(row.index(), false);
      }
      return null;
    }
  }

  /** Handles Set requests for a writable column. */
  @FunctionalInterface
  interface Setter<R> {
    /**
     * Sets the value, or with {@code tryOnly} only validates it. Returns an SNMP error code, or 0
     * on success.
     */
    int set(R row, SnmpValue wanted, boolean tryOnly);
  }

  MibTable(Oid entry, Function<MibSnapshot, MibTableRows<R>> rows) {
    this.entry = entry;
    this.rows = rows;
  }

  /** Creates a table for the scalar objects below an OID. */
  static MibTable<MibSnapshot> scalars(Oid above) {
    return new MibTable<>(above, state -> MibTableRows.of(Map.of(SCALAR_INDEX, state)));
  }

  /** Adds a read-only column, and returns this table. */
  MibTable<R> column(int number, Function<R, @Nullable SnmpValue> value) {
    columns.add(new Column<>(entry.append(number), this, value, null));
    return this;
  }

  /** Adds a writable column, and returns this table. */
  MibTable<R> column(int number, Function<R, @Nullable SnmpValue> value, Setter<R> setter) {
    columns.add(new Column<>(entry.append(number), this, value, setter));
    return this;
  }

  List<Column<R>> columns() {
    return columns;
  }

  MibTableRows<R> rows(MibSnapshot state) {
    return rows.apply(state);
  }
}
