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
 * A route or rule as a row of KEEPALIVED-MIB, together with the VRRP instance that owns it. {@link
 * RouteMibTables} and {@link RuleMibTable} index these rows by the instance's number and the
 * object's number. Static objects belong to instance number 0.
 *
 * @param instance the owning instance, or null for a static object
 * @param set whether the object is active, which means that it is static or its instance is master
 */
record RouteOrRuleMibRow<T>(@Nullable VrrpInstance instance, boolean set, T object) {
  /**
   * Returns the rows of the static objects and of every instance's objects. The objects of each
   * owner are numbered from 1.
   */
  static <T> Map<Oid, RouteOrRuleMibRow<T>> all(
      MibSnapshot state,
      Function<StaticObjects, List<T>> ofStatics,
      Function<VrrpInstance.Held, List<T>> ofInstance) {
    var rows = new LinkedHashMap<Oid, RouteOrRuleMibRow<T>>();
    add(rows, 0, null, true, ofStatics.apply(state.configuration().statics()));
    int number = 0;
    for (VrrpInstance i : state.configuration().vrrpInstances()) {
      add(rows, ++number, i, state.isMaster(i.name()), ofInstance.apply(i.held()));
    }
    return rows;
  }

  private static <T> void add(
      Map<Oid, RouteOrRuleMibRow<T>> rows,
      int number,
      @Nullable VrrpInstance instance,
      boolean set,
      List<T> objects) {
    for (int i = 0; i < objects.size(); i++) {
      rows.put(Oid.of(number, i + 1), new RouteOrRuleMibRow<>(instance, set, objects.get(i)));
    }
  }
}
