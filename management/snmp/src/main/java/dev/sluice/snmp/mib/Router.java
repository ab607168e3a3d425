package dev.sluice.snmp.mib;

import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.snmp.agentx.Oid;
import dev.sluice.snmp.agentx.Value;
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

/** A VRRP instance as the MIBs of the RFCs see it: a virtual router on an interface. */
record Router(State state, VrrpInstance written) {
  private static final long TICK_MILLIS = 10;

  /** The interface that its addresses are for; null: it is not there. */
  private @Nullable Link base() {
    return state.link(written.interfaceName());
  }

  boolean ipv6() {
    return written.transport().ipv6();
  }

  /** Whether it has this name, and a place in the MIB of version 2. */
  boolean isOfVersion2(String name) {
    return written.name().equals(name) && written.adverts().version() == 2 && !ipv6();
  }

  /** Interface and virtual router ID. */
  Oid index() {
    Link base = base();
    return Oid.of(base == null ? 0 : base.index(), written.virtualRouterId());
  }

  /** With the address family, as version 3 has it. */
  Oid longIndex() {
    return index().then(ipv6() ? 2 : 1);
  }

  VrrpSnapshot.@Nullable Instance running() {
    return state.instance(written.name());
  }

  boolean isMaster() {
    return state.isMaster(written.name());
  }

  /** 1: initialize, 2: backup, 3: master. */
  Value stateNumber() {
    VrrpSnapshot.Instance running = running();
    VrrpState now = running == null ? VrrpState.INIT : running.state();
    return Values.number(
        switch (now) {
          case INIT, FAULT -> 1;
          case BACKUP -> 2;
          case MASTER -> 3;
        });
  }

  /** The MAC address that its device has. */
  @Nullable Value mac() {
    Link device = state.link(written.device());
    return device == null || device.mac() == null ? null : Value.Octets.of(device.mac().bytes());
  }

  /** The source of its adverts; while it has none, the first address of its interface. */
  InetAddress primary() {
    VrrpSnapshot.Instance running = running();
    InetAddress source = running == null ? null : running.source();
    if (source != null) {
      return source;
    }
    Link base = base();
    return state.now().addresses().stream()
        .filter(a -> base != null && a.ifindex() == base.index())
        .filter(a -> a.address() instanceof Inet4Address != ipv6())
        .filter(a -> !ipv6() || a.scope() == InterfaceAddress.SCOPE_LINK)
        .map(InterfaceAddress::address)
        .findFirst()
        .orElse(nobody());
  }

  private InetAddress nobody() {
    return InetAddress.ofLiteral(ipv6() ? "::" : "0.0.0.0");
  }

  /** Whom the addresses are with. */
  InetAddress master() {
    VrrpSnapshot.Instance running = running();
    InetAddress master = running == null ? null : running.master();
    return isMaster() ? primary() : master == null ? nobody() : master;
  }

  long count(VrrpCounter counter) {
    VrrpSnapshot.Instance running = running();
    return running == null ? 0 : running.counters().getOrDefault(counter, 0L);
  }

  /** When it began to take part in the election; null: it does not. */
  @Nullable Instant began() {
    VrrpSnapshot.Instance running = running();
    if (running == null || !takesPart(running.state())) {
      return null;
    }
    Instant since = running.since();
    for (VrrpSnapshot.Transition change : running.election().history()) {
      since = change.at();
      if (!takesPart(change.from())) {
        break;
      }
    }
    return since;
  }

  private static boolean takesPart(VrrpState state) {
    return switch (state) {
      case BACKUP, MASTER -> true;
      case INIT, FAULT -> false;
    };
  }

  static Value ticks(Instant from, Instant to) {
    return new Value.Ticks(Math.max(0, Duration.between(from, to).toMillis() / TICK_MILLIS));
  }

  /** The routers with an address that a MIB has room for. */
  static List<Router> all(State state, Predicate<Router> fits) {
    return state.configuration().vrrpInstances().stream()
        .filter(i -> !i.held().addresses().isEmpty())
        .map(i -> new Router(state, i))
        .filter(fits)
        .toList();
  }

  /** A row for each address; {@code index} names it. */
  static Map<Oid, Router> byAddress(
      List<Router> routers, BiFunction<Router, InetAddress, Oid> index) {
    var rows = new LinkedHashMap<Oid, Router>();
    for (Router router : routers) {
      for (VirtualAddress address : router.written.held().addresses()) {
        rows.put(index.apply(router, address.address()), router);
      }
    }
    return rows;
  }
}
