package dev.sluice.plane.xdp.growth;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.plane.xdp.options.PlaneSize;

/** How large a plane has to become. Pure; {@link GrowingPlane} acts by it. */
final class Growth {
  /** By so much at once, as each time costs seconds of a processor. */
  private static final int FACTOR = 4;

  private Growth() {}

  static boolean isCrowded(long connections, long entries) {
    return 2 * entries > connections;
  }

  /**
   * The size that the connection table needs: room for three times as many as there are, also while
   * no daemon runs that could enlarge it.
   *
   * @param entries in the table; half open connections lie elsewhere, so that no flood counts
   */
  static PlaneSize forConnections(PlaneSize now, long entries, PlaneSize least, PlaneSize most) {
    long connections = Math.max(now.connections(), least.connections());
    while (isCrowded(connections, entries) && connections < most.connections()) {
      connections = Math.min(FACTOR * connections, most.connections());
    }
    return new PlaneSize(
        (int) connections, now.services(), now.reals(), now.slots(), now.fullNat(), now.ipv6());
  }

  /**
   * The size that these services need, for which there was no room: removed ones take some of it.
   */
  static PlaneSize forTable(PlaneSize now, ServiceTable wanted, PlaneSize most) {
    long services = wanted.services().size();
    long reals = 0;
    long slots = 0;
    boolean fullNat = now.fullNat();
    boolean ipv6 = now.ipv6();
    for (ServiceTable.Service s : wanted.services()) {
      fullNat |= s.reals().stream().anyMatch(r -> r.method() == ForwardingMethod.FULLNAT);
      fullNat |= s.features().synProxy().wanted();
      ipv6 |= s.key().ipv6();
      reals += s.reals().size();
      slots += PlaneSpec.slots(s.scheduler(), s.reals().size());
    }
    boolean known =
        fullNat != now.fullNat()
            || ipv6 != now.ipv6()
            || 2 * services > now.services()
            || 2 * reals > now.reals()
            || 2 * slots > now.slots();
    int factor = known ? 1 : FACTOR;
    return new PlaneSize(
        now.connections(),
        larger(now.services(), factor, 2 * services, most.services()),
        larger(now.reals(), factor, 2 * reals, most.reals()),
        larger(now.slots(), factor, 2 * slots, most.slots()),
        fullNat,
        ipv6);
  }

  /** The size for a configuration, for which a new plane would have the size {@code least}. */
  static PlaneSize forSpec(PlaneSize now, PlaneSpec spec, PlaneSize least) {
    var needed =
        new PlaneSize(
            now.connections(),
            spec.services(),
            spec.reals(),
            spec.slots(),
            spec.fullNat(),
            spec.ipv6());
    return now.covers(needed)
        ? now
        : new PlaneSize(
            now.connections(),
            Math.max(now.services(), least.services()),
            Math.max(now.reals(), least.reals()),
            Math.max(now.slots(), least.slots()),
            now.fullNat() || least.fullNat(),
            now.ipv6() || least.ipv6());
  }

  private static int larger(int now, int factor, long needed, int most) {
    return (int) Math.max(now, Math.min(Math.max((long) factor * now, needed), most));
  }
}
