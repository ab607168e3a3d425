package dev.sluice.plane.xdp.growth;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.options.PlaneSize;

/**
 * Computes the size to which a plane, that is the set of BPF programs and maps that forward
 * packets, has to grow. The maps have a fixed capacity, so growing means replacing the plane with a
 * larger one.
 *
 * <p>The methods are pure functions, which return the current size if no growth is needed or
 * possible. {@link GrowingPlane} acts on the results. In a size, {@code reals} counts real servers,
 * and {@code slots} counts the entries of the schedulers' tables.
 */
final class GrowthPolicy {
  /**
   * The factor by which a table grows in one step. It is large because each replacement costs
   * seconds of CPU time.
   */
  private static final int GROWTH_FACTOR = 4;

  private GrowthPolicy() {}

  static boolean isOverHalfFull(long capacity, long entries) {
    return 2 * entries > capacity;
  }

  /**
   * Returns the size that the connection table needs. A table that is more than half full grows
   * fourfold. That leaves capacity for the connections to triple, even while no daemon runs that
   * could enlarge the table.
   *
   * @param entries the entries of the main table. Half-open connections are in another table, so a
   *     SYN flood causes no growth
   */
  static PlaneSize forConnections(
      PlaneSize current, long entries, PlaneSize minSize, PlaneSize maxSize) {
    long connections = Math.max(current.connections(), minSize.connections());
    while (isOverHalfFull(connections, entries) && connections < maxSize.connections()) {
      connections = Math.min(GROWTH_FACTOR * connections, maxSize.connections());
    }
    return new PlaneSize(
        (int) connections,
        current.services(),
        current.reals(),
        current.slots(),
        current.fullNat(),
        current.ipv6());
  }

  /**
   * Returns the size for a service table that did not fit. The plane gets twice the capacity that
   * the services need, because removed services and servers keep their slots for a while.
   */
  static PlaneSize forTable(PlaneSize current, ServiceTable wanted, PlaneSize maxSize) {
    long services = wanted.services().size();
    long reals = 0;
    long slots = 0;
    boolean fullNat = current.fullNat();
    boolean ipv6 = current.ipv6();
    for (ServiceTable.Service service : wanted.services()) {
      fullNat |= service.reals().stream().anyMatch(r -> r.method() == ForwardingMethod.FULLNAT);
      fullNat |= service.features().synProxy().wanted();
      ipv6 |= service.key().ipv6();
      reals += service.reals().size();
      slots += PlaneSpec.slots(service.scheduler(), service.reals().size());
    }
    boolean causeIsKnown =
        fullNat != current.fullNat()
            || ipv6 != current.ipv6()
            || 2 * services > current.services()
            || 2 * reals > current.reals()
            || 2 * slots > current.slots();
    // If the counts do not explain why the table did not fit, enlarge all three capacities.
    int factor = causeIsKnown ? 1 : GROWTH_FACTOR;
    return new PlaneSize(
        current.connections(),
        grownCapacity(current.services(), factor, 2 * services, maxSize.services()),
        grownCapacity(current.reals(), factor, 2 * reals, maxSize.reals()),
        grownCapacity(current.slots(), factor, 2 * slots, maxSize.slots()),
        fullNat,
        ipv6);
  }

  /**
   * Returns the size for a new configuration: the current size if the configuration fits, and
   * otherwise at least {@code minSize}, which is the size that a new plane for this configuration
   * would have.
   */
  static PlaneSize forSpec(PlaneSize current, PlaneSpec spec, PlaneSize minSize) {
    var needed =
        new PlaneSize(
            current.connections(),
            spec.services(),
            spec.reals(),
            spec.slots(),
            spec.fullNat(),
            spec.ipv6());
    return current.covers(needed)
        ? current
        : new PlaneSize(
            current.connections(),
            Math.max(current.services(), minSize.services()),
            Math.max(current.reals(), minSize.reals()),
            Math.max(current.slots(), minSize.slots()),
            current.fullNat() || minSize.fullNat(),
            current.ipv6() || minSize.ipv6());
  }

  private static int grownCapacity(int current, int factor, long needed, int max) {
    return (int) Math.max(current, Math.min(Math.max((long) factor * current, needed), max));
  }
}
