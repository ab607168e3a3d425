package dev.sluice.snmp.mib;

import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** A table: its columns are below the name of its entry. Single objects are a table of one row. */
final class Table<R> {
  /** Errors of SNMP (RFC 3416). */
  static final int WRONG_TYPE = 7;

  static final int WRONG_VALUE = 10;
  static final int NO_CREATION = 11;
  static final int INCONSISTENT_VALUE = 12;
  static final int NOT_WRITABLE = 17;

  private static final Oid SINGLE = Oid.of(0);

  private final Oid entry;
  private final Function<State, Rows<R>> rows;
  private final List<Column<R>> columns = new ArrayList<>();

  /**
   * A column.
   *
   * @param value null: this row has none
   * @param setter null: its values cannot be set
   */
  record Column<R>(
      Oid name, Table<R> table, Function<R, @Nullable Value> value, @Nullable Setter<R> setter) {
    /** Sets the object with this index, or only tries; returns an error of SNMP, 0: none. */
    int set(State state, Oid index, Value wanted, boolean tryOnly) {
      R row = state.rows(table).at(index);
      return setter == null
          ? NOT_WRITABLE
          : row == null ? NO_CREATION : setter.set(row, wanted, tryOnly);
    }

    /** The object with this index; null: there is none. */
    @Nullable Value at(State state, Oid index) {
      R row = state.rows(table).at(index);
      return row == null ? null : value.apply(row);
    }

    /** The first object behind an index, or at it; null: there is none. */
    Rows.@Nullable Row<Value> next(State state, Oid from, boolean included) {
      Rows<R> all = state.rows(table);
      Rows.Row<R> row = all.next(from, included);
      while (row != null) {
        Value found = value.apply(row.content());
        if (found != null) {
          return new Rows.Row<>(row.index(), found);
        }
        row = all.next(row.index(), false);
      }
      return null;
    }
  }

  /** Gives an object another value. */
  @FunctionalInterface
  interface Setter<R> {
    /** Sets it, or only tries; returns an error of SNMP, 0: none. */
    int set(R row, Value wanted, boolean tryOnly);
  }

  Table(Oid entry, Function<State, Rows<R>> rows) {
    this.entry = entry;
    this.rows = rows;
  }

  /** The objects below a name that are there once. */
  static Table<State> single(Oid above) {
    return new Table<>(above, state -> Rows.of(Map.of(SINGLE, state)));
  }

  /** With this column. */
  Table<R> column(int number, Function<R, @Nullable Value> value) {
    columns.add(new Column<>(entry.then(number), this, value, null));
    return this;
  }

  /** With this one, whose values can be set. */
  Table<R> column(int number, Function<R, @Nullable Value> value, Setter<R> setter) {
    columns.add(new Column<>(entry.then(number), this, value, setter));
    return this;
  }

  List<Column<R>> columns() {
    return columns;
  }

  Rows<R> rows(State state) {
    return rows.apply(state);
  }
}
