package dev.sluice.snmp.mib;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.netlink.Link;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.vrrp.VrrpSnapshot;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Defines the address table of KEEPALIVED-MIB, which lists static addresses and the VIPs of VRRP
 * instances. A row is indexed by the instance's number (0 for static addresses) and the address's
 * number. Column numbers are those of the MIB.
 */
final class VirtualAddressMibTable {
  private static final InetAddress UNSPECIFIED_ADDRESS = InetAddress.ofLiteral("0.0.0.0");

  private VirtualAddressMibTable() {}

  /**
   * One row of the table.
   *
   * @param link the address's interface, or null if it does not exist
   * @param set whether the address is currently on the interface
   * @param advertised whether VRRP adverts list the address
   */
  private record AddressRow(
      VirtualAddress config, @Nullable Link link, boolean set, boolean advertised) {}

  static MibTable<?> table() {
    return new MibTable<AddressRow>(
            MibRoots.VRRP.append(6, 1), state -> MibTableRows.of(addressRows(state)))
        .column(2, a -> MibValueConverter.family(a.config.address()))
        .column(3, a -> MibValueConverter.address(a.config.address()))
        .column(4, a -> MibValueConverter.address(broadcast(a.config)))
        .column(5, a -> MibValueConverter.gauge(a.config.prefixLength()))
        .column(6, a -> MibValueConverter.scope(a.config.scope()))
        .column(7, a -> a.link == null ? null : MibValueConverter.number(a.link.index()))
        .column(8, a -> a.link == null ? null : MibValueConverter.text(a.link.name()))
        .column(9, a -> MibValueConverter.text(a.config.label()))
        .column(10, a -> SnmpValue.truth(a.set))
        .column(11, a -> SnmpValue.truth(a.advertised))
        .column(12, a -> MibValueConverter.address(a.config.peer().address()));
  }

  private static @Nullable InetAddress broadcast(VirtualAddress configured) {
    InetAddress given = configured.broadcast();
    return given == null && configured.address() instanceof Inet4Address
        ? UNSPECIFIED_ADDRESS
        : given;
  }

  private static Map<Oid, AddressRow> addressRows(MibSnapshot state) {
    var lines = new LinkedHashMap<Oid, AddressRow>();
    int row = 0;
    for (VirtualAddress a : state.configuration().statics().addresses()) {
      Link link =
          state.link(
              a.device() == null
                  ? state.configuration().global().vrrp().interfaces().defaultInterface()
                  : a.device());
      lines.put(Oid.of(0, ++row), new AddressRow(a, link, isOnInterface(state, link, a), false));
    }
    int number = 0;
    for (VrrpInstance i : state.configuration().vrrpInstances()) {
      number++;
      row = 0;
      for (VirtualAddress a : i.held().addresses()) {
        lines.put(Oid.of(number, ++row), vipRow(state, i, a, true));
      }
      for (VirtualAddress a : i.held().excludedAddresses()) {
        lines.put(Oid.of(number, ++row), vipRow(state, i, a, false));
      }
    }
    return lines;
  }

  private static boolean isOnInterface(
      MibSnapshot state, @Nullable Link link, VirtualAddress address) {
    return link != null
        && state.daemon().addresses().stream()
            .anyMatch(on -> on.ifindex() == link.index() && on.address().equals(address.address()));
  }

  private static AddressRow vipRow(
      MibSnapshot state, VrrpInstance instance, VirtualAddress address, boolean advertised) {
    VrrpSnapshot.Instance running = state.instance(instance.name());
    boolean set =
        running != null
            && Stream.of(running.addresses(), running.excluded())
                .flatMap(List::stream)
                .anyMatch(a -> a.present() && a.address().equals(address.address()));
    String device = address.device() == null ? instance.device() : address.device();
    return new AddressRow(address, state.link(device), set, advertised);
  }
}
