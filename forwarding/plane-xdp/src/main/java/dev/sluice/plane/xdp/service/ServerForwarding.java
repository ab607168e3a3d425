package dev.sluice.plane.xdp.service;

import dev.sluice.config.PortRange;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Permanent;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.layout.AddressBytes;
import dev.sluice.plane.xdp.layout.ServiceIndex.Endpoint;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.layout.TunnelRecords;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.route.NextHops;
import dev.sluice.plane.xdp.service.Service.Real;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Sets how packets reach each real server: forwarding method, tunnel and next hop, which follows
 * the routes while the server is in use.
 */
final class ServerForwarding {
  /** Bytes that IPv6's header has more than IPv4's. */
  private static final int HEADERS_DIFFER = 20;

  private static final int IPV6_MIN_MTU = 1280;

  private final RealServerRecords lines;
  private final TunnelRecords tunnels;
  private final LocalAddresses locals;
  private final NatServers nat;
  private final NextHops hops;
  private final Ipsec ipsec;

  /** Servers in use by address, with their services: affected by a change of the route. */
  private final Map<InetAddress, Map<Real, Service>> byAddress = new HashMap<>();

  /** NAT servers on this machine, whose replies are translated where they leave it. */
  private final Set<Real> here = new HashSet<>();

  /** Fewer ports than this are none. */
  private static final int PORTS_AT_LEAST = 256;

  /** Those of full NAT, as of the last look. */
  private PortRange ports = PortRange.here();

  /** Addresses that the kernel may have to encrypt for. */
  private final Set<InetAddress> encrypted = new HashSet<>();

  ServerForwarding(PlaneMaps maps, RealServerRecords lines, NextHops hops, Ipsec ipsec) {
    this.ipsec = ipsec;
    this.lines = lines;
    this.tunnels = new TunnelRecords(maps.tunnels);
    this.locals = new LocalAddresses(maps);
    this.nat = new NatServers(maps, lines);
    this.hops = hops;
  }

  /** Reads how an adopted plane reaches the server. */
  void adopt(Real real) {
    real.method = lines.method(real.number);
    real.tunnel = tunnels.read(real.number);
    if (real.method == ForwardingMethod.FULLNAT) {
      real.fullNat = locals.adopt(real.number, AddressBytes.family(real.key.address()));
    }
  }

  /** The addresses and ports that servers with full NAT see. */
  LocalAddresses locals() {
    return locals;
  }

  /** Forgets a server whose number becomes another one's. */
  void forget(Service service, Real real) {
    method(service, real, new ServiceTable.Real(real.key, 0, ForwardingMethod.DR));
    locals.forget(real.number);
  }

  /**
   * Writes all about a new server, and begins to follow the routes to it.
   *
   * @throws PlaneException when there is no room for it; its number is free again
   */
  void enter(Service service, Real real) {
    if (real.method != ForwardingMethod.DR) {
      tunnels.write(real.number, real.key.address(), real.tunnel);
    }
    service.fullNat |= real.method == ForwardingMethod.FULLNAT;
    try {
      lines.enter(service, real, prepared(service, real, follow(service, real)), false);
      if (real.method.translates()) {
        nat.link(real.number, Endpoint.of(real.key, service.key));
      }
    } catch (PlaneException e) {
      end(real);
      lines.free(real.number);
      throw e;
    }
  }

  /** Begins to follow the routes to a server that the tables have. */
  void begin(Service service, Real real) {
    writeHop(service, real, follow(service, real));
  }

  private NextHops.Hop follow(Service service, Real real) {
    InetAddress address = real.key.address();
    byAddress.computeIfAbsent(address, _ -> new LinkedHashMap<>()).put(real, service);
    return hops.use(address, service.key.address());
  }

  /** Stops following them. */
  void end(Real real) {
    InetAddress address = real.key.address();
    Map<Real, Service> others = byAddress.getOrDefault(address, Map.of());
    if (others.containsKey(real)) {
      others.remove(real);
      hops.release(address);
    }
    here.remove(real);
    if (others.isEmpty()) {
      byAddress.remove(address);
    }
  }

  /** Handles a changed next hop. */
  void hopChanged(InetAddress address) {
    Map<Real, Service> concerned = byAddress.getOrDefault(address, Map.of());
    boolean open = false;
    for (Real real : concerned.keySet()) {
      open |= lines.pause(real.number);
    }
    if (open) {
      SharedMemory.letProgramsPass();
    }
    NextHops.Hop hop = hops.hop(address);
    concerned.forEach((real, service) -> writeHop(service, real, hop));
  }

  /** Handles other IPsec policies. */
  void policiesChanged() {
    Set<InetAddress> concerned = new HashSet<>(encrypted);
    byAddress.keySet().stream()
        .filter(address -> ipsec.rules().mayDemand(null, address, 0))
        .forEach(concerned::add);
    encrypted.clear();
    concerned.forEach(this::hopChanged);
  }

  /** Whether this machine is a NAT server, at an address that others can reach. */
  boolean servesHere() {
    return !here.isEmpty();
  }

  /** Changes the forwarding method, also for open connections. */
  void method(Service service, Real real, ServiceTable.Real want) {
    ForwardingMethod method = want.method();
    Tunnel tunnel = want.tunnel();
    boolean seesOthers = !real.fullNat.equals(want.fullNat());
    real.fullNat = want.fullNat();
    service.fullNat |= method == ForwardingMethod.FULLNAT;
    if (real.method == method && (method != ForwardingMethod.TUN || real.tunnel.equals(tunnel))) {
      real.tunnel = tunnel;
      if (seesOthers && service.reals.containsValue(real)) {
        writeHop(service, real, hops.hop(real.key.address()));
      }
      return;
    }
    real.tunnel = tunnel;
    tunnels.write(real.number, real.key.address(), tunnel);
    Endpoint endpoint = Endpoint.of(real.key, service.key);
    if (real.method.translates() && !method.translates()) {
      nat.unlink(real.number, endpoint);
    }
    if (ProxiedNat.is(real.fullNat)) {
      locals.showClients(real.number); // its connections go on as they are
    }
    SharedMemory.letProgramsPass(); // the method may only be seen with its tunnel
    lines.method(real.number, method);
    SharedMemory.letProgramsPass(); // nor a server that comes back without its method
    if (method.translates() && !real.method.translates()) {
      nat.link(real.number, endpoint);
    }
    real.method = method;
    if (service.reals.containsValue(real)) {
      writeHop(service, real, hops.hop(real.key.address())); // there may be less room now, or more
    }
  }

  /** Why the service's packets cannot reach the server, and the remedy; null: they can. */
  @Nullable Diagnosis fault(VirtualServer.Key service, ServiceTable.Real real) {
    RealKey key = real.key();
    boolean loopback = key.address().isLoopbackAddress();
    boolean moved = key.port() != 0 && service.port() != 0 && key.port() != service.port();
    if (real.method().translates() && loopback && moved) {
      return new Diagnosis(
          "the kernel does not deliver external packets to a loopback address",
          "use another address of this machine, and let the server listen there");
    }
    if (service.mark() == 0 && service.address().isLoopbackAddress() && !loopback) {
      boolean here = hops.use(key.address()).local();
      hops.release(key.address());
      if (!here) {
        return new Diagnosis(
            "local programs connect to "
                + Addresses.text(service.address())
                + " from a loopback address, which no other machine can answer",
            "give the"
                + " service another address of this machine, for instance one of its own on lo");
      }
    }
    if (isEncrypted(real)) {
      return new Diagnosis(
          "an IPsec policy requires encryption on the route to this server ('ip xfrm policy'), which only"
              + " the kernel can do",
          "use NAT, or add a policy that lets packets there pass");
    }
    if (real.method() == ForwardingMethod.FULLNAT && differs(service, key) && isHere(key)) {
      return new Diagnosis(
          "the server is a program on this machine and of another address family than its"
              + " clients",
          "let it listen at an address of the service's family, and name that");
    }
    if (real.method() == ForwardingMethod.FULLNAT) {
      return fullNatFault(real);
    }
    if (real.method() != ForwardingMethod.DR || !hops.someSwitch()) {
      return null;
    }
    int device = hops.use(key.address()).ifindex();
    hops.release(key.address());
    return hops.switchAt(device)
        .map(name ->
            new Diagnosis(
                "it is behind "
                    + name
                    + ", which has no Ethernet and takes packets only to the addresses of its"
                    + " peers",
                "'lb_kind NAT' or 'lb_kind TUN'"))
        .orElse(null);
  }

  private @Nullable Diagnosis fullNatFault(ServiceTable.Real real) {
    if (ports.count() < PORTS_AT_LEAST) {
      return new Diagnosis(
          PortRange.SYSCTL + " leaves no ports for full NAT", Permanent.DEFAULT_PORT_RANGE);
    }
    if (real.fullNat().tells().isHeader() && isHere(real.key())) {
      return new Diagnosis(
          "the server is a program on this machine, which gets its clients' packets without a"
              + " PROXY header",
          "a service without proxy_protocol for it");
    }
    return null;
  }

  /**
   * Follows the addresses that this machine holds now.
   *
   * @param free the ports that full NAT may use
   */
  void refreshSources(PortRange free) {
    ports = free;
    if (!hops.refreshHeld()) {
      return;
    }
    byAddress.forEach((address, reals) ->
        reals.forEach((real, service) -> {
          if (real.method == ForwardingMethod.FULLNAT) {
            locals.write(real.number, seenBy(service, real, hops.hop(address)));
          }
        }));
  }

  /** Whether only the kernel may send packets there, and the method has no place for it. */
  private boolean isEncrypted(ServiceTable.Real real) {
    InetAddress address = real.key().address();
    return switch (real.method()) {
      case NAT -> false;
      case DR, TUN -> ipsec.rules().demandsFromAll(address);
      case FULLNAT -> {
        List<InetAddress> named = real.fullNat().localAddresses();
        InetAddress own = hops.use(address).from();
        hops.release(address);
        yield (named.isEmpty() && own != null ? List.of(own) : named)
            .stream().anyMatch(local -> ipsec.rules().mayDemand(local, address, 0));
      }
    };
  }

  /** Whether the server is a program on this machine. */
  boolean isHere(RealKey key) {
    boolean here = hops.use(key.address()).local();
    hops.release(key.address());
    return here;
  }

  private static boolean differs(VirtualServer.Key service, RealKey real) {
    return AddressBytes.family(service.address()) != AddressBytes.family(real.address());
  }

  /** By how much a packet grows for a server of the other family. */
  private static int growth(Service service, Real real) {
    if (real.method != ForwardingMethod.FULLNAT || !differs(service.key, real.key)) {
      return 0;
    }
    return real.key.address() instanceof Inet4Address ? -HEADERS_DIFFER : HEADERS_DIFFER;
  }

  /** The addresses from which a server with full NAT gets packets. */
  private List<InetAddress> seenBy(Service service, Real real, NextHops.Hop hop) {
    List<InetAddress> named = real.fullNat.localAddresses();
    InetAddress own = hop.from();
    if (!named.isEmpty() || own == null) {
      // Answers to an absent address get lost; if all are, a router may send them here.
      List<InetAddress> present = named.stream().filter(hops::holds).toList();
      return present.isEmpty() ? named : present;
    }
    List<InetAddress> virtual = hops.virtualAddresses(hop.ifindex(), own, service.key);
    return virtual.isEmpty() ? List.of(own) : virtual;
  }

  /** What a client's packets leave for its address. */
  private static int room(Service service, Real real) {
    boolean ipv6 = service.key.address() instanceof Inet6Address;
    return LocalAddresses.room(real.fullNat.tells(), ipv6);
  }

  /**
   * Whether that room would take the MTU of IPv6 clients below its minimum. They ignore such an
   * MTU, so the programs fragment instead.
   */
  private static boolean isNarrow(Service service, Real real, NextHops.Hop hop) {
    int mtu = hop.mtu() - growth(service, real);
    return service.key.address() instanceof Inet6Address
        && mtu >= IPV6_MIN_MTU
        && mtu - room(service, real) < IPV6_MIN_MTU;
  }

  /** Sets how packets reach the server. */
  private void writeHop(Service service, Real real, NextHops.Hop hop) {
    lines.hop(real.number, prepared(service, real, hop));
  }

  /** The hop as its record has it, after what else depends on it. */
  private NextHops.Hop prepared(Service service, Real real, NextHops.Hop hop) {
    boolean nat = real.method.translates();
    InetAddress address = real.key.address();
    if (hop.local() && nat && !address.isLoopbackAddress()) {
      here.add(real);
    } else {
      here.remove(real);
    }
    InetAddress from = hop.from();
    if (from != null) {
      tunnels.source(real.number, from); // also what speaks to a NAT server for ourselves
    }
    boolean proxied = ProxiedNat.is(real.fullNat);
    if (proxied) {
      locals.showClients(real.number);
      locals.write(real.number, real.fullNat.localAddresses());
    } else if (real.method == ForwardingMethod.FULLNAT) {
      locals.write(real.number, seenBy(service, real, hop));
      locals.write(
          real.number, real.fullNat.tells(), room(service, real), isNarrow(service, real, hop));
    }
    NextHops.Hop way =
        switch (real.method) {
          case TUN -> hop.narrowedBy(TunnelRecords.overhead(address, real.tunnel));
          case FULLNAT ->
              hop.narrowedBy(
                  isNarrow(service, real, hop)
                      ? hop.mtu() - IPV6_MIN_MTU
                      : room(service, real) + growth(service, real));
          case NAT, DR -> hop;
        };
    // With full NAT a policy about clients' addresses is not for these packets.
    if (hop.local()
        || (real.method == ForwardingMethod.FULLNAT && !proxied)
        || !ipsec.mayEncrypt(service, real, from)) {
      return way;
    }
    encrypted.add(address);
    return way.forIpsec();
  }
}
