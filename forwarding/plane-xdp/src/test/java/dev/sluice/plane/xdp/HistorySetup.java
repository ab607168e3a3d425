package dev.sluice.plane.xdp;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** The services and the difficulties that a seed chooses for its {@link History}. */
final class HistorySetup {
  private static final VirtualServer.Key ALL_PORTS = Rig.key(Protocol.TCP, "192.0.2.10", 0);

  /** What a search may leave out. */
  enum Trait {
    REUSED_PORTS,
    PERSISTENCE,
    LOST_RECORDS,
    SLOW_LINK,
    UDP,
    BOTH_ACTIVE,
    SPLIT_BRAIN,
    RESIZES,
    LOST_PACKETS,
    MANY_PORTS
  }

  private final Set<Trait> traits;

  /** With many ports: whether each connection has another one, as with passive FTP. */
  final boolean usesNewPorts;

  /**
   * Whether other clients take the slots of answered handshakes, as on a busy director. The servers
   * then also repeat a SYN-ACK a little early, so that it crosses the client's next SYN.
   */
  final boolean isCrowded;

  /** Whether the master at last fails just when a message could have misled its backup. */
  final boolean endsAtWorstMoment;

  final Hook hook;
  final ForwardingMethod method;
  private final ClientAddress clientAddress;
  private final Features features;

  HistorySetup(long seed, EventQueue time, Set<Trait> allowed) {
    traits = EnumSet.noneOf(Trait.class);
    Arrays.stream(Trait.values())
        .filter(t -> time.chance(60) && allowed.contains(t))
        .forEach(traits::add);
    usesNewPorts = seed % 8 == 4;
    isCrowded = seed % 8 == 5;
    endsAtWorstMoment = seed % 4 == 2;
    hook = time.pick(Hook.XDP, Hook.TC);
    method =
        time.pick(
            ForwardingMethod.DR,
            ForwardingMethod.TUN,
            ForwardingMethod.NAT,
            ForwardingMethod.FULLNAT,
            ForwardingMethod.FULLNAT);
    // As the manual says, NAT and persistence do not work across active directors.
    if (method == ForwardingMethod.NAT || traits.contains(Trait.PERSISTENCE)) {
      traits.remove(Trait.BOTH_ACTIVE);
    }
    // A service for all ports needs persistence.
    if (!traits.contains(Trait.PERSISTENCE)) {
      traits.remove(Trait.MANY_PORTS);
    }
    clientAddress = time.pick(ClientAddress.HIDDEN, ClientAddress.PROXY_V1);
    features =
        Features.NONE
            .withRedispatch(time.chance(50))
            .withSynProxy(
                method.translates() && time.chance(25) ? SynProxy.ON : Features.NONE.synProxy());
  }

  boolean has(Trait trait) {
    return traits.contains(trait);
  }

  boolean hasSynProxy() {
    return features.synProxy().equals(SynProxy.ON);
  }

  /** Connection sync then has to search for local ports, and postpones some entries. */
  boolean searchesLocalPorts() {
    return usesNewPorts && has(Trait.MANY_PORTS) && method == ForwardingMethod.FULLNAT;
  }

  VirtualServer.Key service() {
    return has(Trait.MANY_PORTS) ? ALL_PORTS : Rig.WEB;
  }

  /** An active director has its own local address for full NAT, which no other can take over. */
  boolean survivesCrashes() {
    return !has(Trait.BOTH_ACTIVE) || method != ForwardingMethod.FULLNAT;
  }

  /** Returns a director's table in which this server is drained, or none for 0. */
  ServiceTable table(HistoryDirector director, int drained) {
    String local = has(Trait.BOTH_ACTIVE) ? director.host.address : History.LOCAL_ADDRESS;
    List<ServiceTable.Service> services = new ArrayList<>();
    services.add(
        new ServiceTable.Service(
            service(),
            Scheduling.of("rr"),
            has(Trait.PERSISTENCE) ? new Persistence(600, 32) : Persistence.NONE,
            features,
            reals(service().port(), new FullNat(List.of(Rig.ip(local)), clientAddress), drained)));
    if (has(Trait.UDP)) {
      var fullNat = new FullNat(List.of(Rig.ip(local)), ClientAddress.HIDDEN);
      services.add(SampleServices.of(History.UDP_SERVICE, "rr", reals(80, fullNat, drained)));
    }
    return new ServiceTable(services);
  }

  private List<Real> reals(int port, FullNat fullNat, int drained) {
    FullNat way = method == ForwardingMethod.FULLNAT ? fullNat : FullNat.PLAIN;
    List<Real> reals = new ArrayList<>();
    for (int n : History.SERVERS) {
      var key = new RealKey(Rig.ip("10.2.0." + n), port);
      var real = new Real(key, 1, method, 0, 0, Tunnel.ipip(), way, Exclusion.NONE);
      reals.add(n == drained ? real.withExclusion(Exclusion.DRAINED) : real);
    }
    return reals;
  }

  @Override
  public String toString() {
    return "%s%s at %s%s%s %s"
        .formatted(
            method,
            method == ForwardingMethod.FULLNAT ? " " + clientAddress : "",
            hook,
            features.redispatch() ? ", redispatch" : "",
            hasSynProxy() ? ", SYN proxy" : "",
            traits);
  }
}
