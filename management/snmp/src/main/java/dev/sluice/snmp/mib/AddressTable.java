package dev.sluice.snmp.mib;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.netlink.Link;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Static addresses, and those of the instances. */
final class AddressTable {
  private static final InetAddress NONE = InetAddress.ofLiteral("0.0.0.0");

  private AddressTable() {}

  /**
   * An address.
   *
   * @param link null: the device is not there
   */
  private record Line(
      VirtualAddress written, @Nullable Link link, boolean set, boolean advertised) {}

  static Table<?> table() {
    return new Table<Line>(Names.VRRP.then(6, 1), state -> Rows.of(lines(state)))
        .column(2, a -> Values.family(a.written.address()))
        .column(3, a -> Values.address(a.written.address()))
        .column(4, a -> Values.address(broadcast(a.written)))
        .column(5, a -> Values.gauge(a.written.prefixLength()))
        .column(6, a -> Values.scope(a.written.scope()))
        .column(7, a -> a.link == null ? null : Values.number(a.link.index()))
        .column(8, a -> a.link == null ? null : Values.text(a.link.name()))
        .column(9, a -> Values.text(a.written.label()))
        .column(10, a -> Value.truth(a.set))
        .column(11, a -> Value.truth(a.advertised))
        .column(12, a -> Values.address(a.written.peer().address()));
  }

  private static @Nullable InetAddress broadcast(VirtualAddress written) {
    InetAddress given = written.broadcast();
    return given == null && written.address() instanceof Inet4Address ? NONE : given;
  }

  private static Map<Oid, Line> lines(State state) {
    var lines = new LinkedHashMap<Oid, Line>();
    int row = 0;
    for (VirtualAddress a : state.configuration().statics().addresses()) {
      Link link =
          state.link(
              a.device() == null
                  ? state.configuration().global().vrrp().interfaces().defaultInterface()
                  : a.device());
      lines.put(Oid.of(0, ++row), new Line(a, link, isOn(state, link, a), false));
    }
    int number = 0;
    for (VrrpInstance i : state.configuration().vrrpInstances()) {
      number++;
      row = 0;
      for (VirtualAddress a : i.held().addresses()) {
        lines.put(Oid.of(number, ++row), line(state, i, a, true));
      }
      for (VirtualAddress a : i.held().excludedAddresses()) {
        lines.put(Oid.of(number, ++row), line(state, i, a, false));
      }
    }
    return lines;
  }

  private static boolean isOn(State state, @Nullable Link link, VirtualAddress address) {
    return link != null
        && state.now().addresses().stream()
            .anyMatch(on -> on.ifindex() == link.index() && on.address().equals(address.address()));
  }

  private static Line line(
      State state, VrrpInstance of, VirtualAddress address, boolean advertised) {
    VrrpSnapshot.Instance running = state.instance(of.name());
    boolean set =
        running != null
            && Stream.of(running.addresses(), running.excluded())
                .flatMap(List::stream)
                .anyMatch(a -> a.present() && a.address().equals(address.address()));
    String device = address.device() == null ? of.device() : address.device();
    return new Line(address, state.link(device), set, advertised);
  }
}
