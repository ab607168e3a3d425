package dev.sluice.snmp.mib;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.SnmpValue;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A VRRP instance as the MIBs of the RFCs model it: a virtual router, identified by its interface
 * and VRID. It supplies the row values for {@link VrrpV2MibTables} and {@link VrrpV3MibTables} from
 * one {@link MibSnapshot}.
 */
record VirtualRouterRow(MibSnapshot state, VrrpInstance config) {
  private static final long TICK_MILLIS = 10;

  /** Returns the instance's configured interface, or null if that does not exist. */
  private @Nullable Link baseInterface() {
    return state.link(config.interfaceName());
  }

  boolean ipv6() {
    return config.transport().ipv6();
  }

  /** Returns whether the router has the given name and appears in the version 2 MIB. */
  boolean isOfVersion2(String name) {
    return config.name().equals(name) && config.adverts().version() == 2 && !ipv6();
  }

  /**
   * Returns the row index of the version 2 MIB, which consists of the interface index and the VRID.
   */
  Oid index() {
    Link base = baseInterface();
    return Oid.of(base == null ? 0 : base.index(), config.virtualRouterId());
  }

  /** Returns the row index of the version 3 MIB, which adds the address family. */
  Oid v3Index() {
    return index().append(ipv6() ? 2 : 1);
  }

  VrrpSnapshot.@Nullable Instance running() {
    return state.instance(config.name());
  }

  boolean isMaster() {
    return state.isMaster(config.name());
  }

  /** Returns the state in the RFCs' numbering: 1 for initialize, 2 for backup and 3 for master. */
  SnmpValue stateNumber() {
    VrrpSnapshot.Instance running = running();
    VrrpState vrrpState = running == null ? VrrpState.INIT : running.state();
    return MibValueConverter.number(
        switch (vrrpState) {
          case INIT, FAULT -> 1;
          case BACKUP -> 2;
          case MASTER -> 3;
        });
  }

  /** Returns the MAC address of the instance's device, or null if there is none. */
  @Nullable SnmpValue mac() {
    Link device = state.link(config.device());
    return device == null || device.mac() == null
        ? null
        : SnmpValue.Octets.of(device.mac().bytes());
  }

  /**
   * Returns the source address of the router's adverts or, if it has none yet, the first suitable
   * address of its interface.
   */
  InetAddress primary() {
    VrrpSnapshot.Instance running = running();
    InetAddress source = running == null ? null : running.source();
    if (source != null) {
      return source;
    }
    Link base = baseInterface();
    return state.daemon().addresses().stream()
        .filter(a -> base != null && a.ifindex() == base.index())
        .filter(a -> a.address() instanceof Inet4Address != ipv6())
        .filter(a -> !ipv6() || a.scope() == InterfaceAddress.SCOPE_LINK)
        .map(InterfaceAddress::address)
        .findFirst()
        .orElse(unspecifiedAddress());
  }

  private InetAddress unspecifiedAddress() {
    return InetAddress.ofLiteral(ipv6() ? "::" : "0.0.0.0");
  }

  /** Returns the current master's address, or the unspecified address if it is unknown. */
  InetAddress master() {
    VrrpSnapshot.Instance running = running();
    InetAddress master = running == null ? null : running.master();
    return isMaster() ? primary() : master == null ? unspecifiedAddress() : master;
  }

  long count(VrrpCounter counter) {
    VrrpSnapshot.Instance running = running();
    return running == null ? 0 : running.counters().getOrDefault(counter, 0L);
  }

  /**
   * Returns when the router last entered the election by leaving INIT or FAULT, or null if it is
   * neither BACKUP nor MASTER.
   */
  @Nullable Instant activeSince() {
    VrrpSnapshot.Instance running = running();
    if (running == null || !isActive(running.state())) {
      return null;
    }
    Instant since = running.since();
    for (VrrpSnapshot.Transition change : running.election().history()) {
      since = change.at();
      if (!isActive(change.from())) {
        break;
      }
    }
    return since;
  }

  private static boolean isActive(VrrpState state) {
    return switch (state) {
      case BACKUP, MASTER -> true;
      case INIT, FAULT -> false;
    };
  }

  static SnmpValue ticks(Instant from, Instant to) {
    return new SnmpValue.Ticks(Math.max(0, Duration.between(from, to).toMillis() / TICK_MILLIS));
  }

  /** Returns the routers that have at least one VIP and match the predicate. */
  static List<VirtualRouterRow> all(MibSnapshot state, Predicate<VirtualRouterRow> filter) {
    return state.configuration().vrrpInstances().stream()
        .filter(i -> !i.held().addresses().isEmpty())
        .map(i -> new VirtualRouterRow(state, i))
        .filter(filter)
        .toList();
  }

  /**
   * Returns one row for each VIP of each router. The function {@code index} computes a row's index.
   */
  static Map<Oid, VirtualRouterRow> byAddress(
      List<VirtualRouterRow> routers, BiFunction<VirtualRouterRow, InetAddress, Oid> index) {
    var rows = new LinkedHashMap<Oid, VirtualRouterRow>();
    for (VirtualRouterRow router : routers) {
      for (VirtualAddress address : router.config.held().addresses()) {
        rows.put(index.apply(router, address.address()), router);
      }
    }
    return rows;
  }
}
