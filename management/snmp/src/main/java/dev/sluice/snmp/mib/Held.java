package dev.sluice.snmp.mib;

import dev.sluice.config.model.address.StaticObjects;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.snmp.agentx.Oid;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Rows for what instances hold, and what always exists, which counts as that of an instance 0.
 *
 * @param instance null: it always exists
 * @param set whether it is in force now
 */
record Held<T>(@Nullable VrrpInstance instance, boolean set, T object) {
  /** The rows of all these objects, each list numbered from 1. */
  static <T> Map<Oid, Held<T>> all(
      State state,
      Function<StaticObjects, List<T>> always,
      Function<VrrpInstance.Held, List<T>> ofInstance) {
    var rows = new LinkedHashMap<Oid, Held<T>>();
    add(rows, 0, null, true, always.apply(state.configuration().statics()));
    int number = 0;
    for (VrrpInstance i : state.configuration().vrrpInstances()) {
      add(rows, ++number, i, state.isMaster(i.name()), ofInstance.apply(i.held()));
    }
    return rows;
  }

  private static <T> void add(
      Map<Oid, Held<T>> rows,
      int number,
      @Nullable VrrpInstance instance,
      boolean set,
      List<T> objects) {
    for (int i = 0; i < objects.size(); i++) {
      rows.put(Oid.of(number, i + 1), new Held<>(instance, set, objects.get(i)));
    }
  }
}
