package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PlaneEvent;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.plane.xdp.PortRig.Family;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A service with {@code redispatch} and the servers 1, 2, …; set the fields, then {@link #serve}.
 */
final class RedispatchRig {
  static final long FIRST = 0x70000000L;
  static final long SERVER_FIRST = 9000;

  /** The longest in common use: MSS, window scale, timestamps and SACK in 24 bytes. */
  static final byte[] OPTIONS =
      HexFormat.of().parseHex("02040578010303060101080a000000050000000004020000");

  final Rig rig;
  final VirtualServer.Key service;
  final Map<Integer, Real> servers = new TreeMap<>();
  List<ServiceTable.Service> otherServices = List.of();
  String scheduler = "rr";
  Persistence persistence = Persistence.NONE;
  Features features = Features.NONE.withRedispatch(true);
  ClientAddress clientAddress = ClientAddress.HIDDEN;

  private final PortRig ports;
  private final Hook hook;
  private final Family family;
  final ForwardingMethod method;
  private final List<PlaneEvent> events = new ArrayList<>();
  private double seconds = 1000;

  RedispatchRig(PortRig ports, Hook hook, Family family, ForwardingMethod method) {
    this(ports, hook, family, method, 80);
  }

  RedispatchRig(PortRig ports, Hook hook, Family family, ForwardingMethod method, int port) {
    this.ports = ports;
    this.hook = hook;
    this.family = family;
    this.method = method;
    rig = ports.rig;
    service = Rig.key(Protocol.TCP, family.vip, port);
    rig.plane.setListener(events::add);
    sysctl("expire_nodest_conn", 1); // the daemon's default
  }

  RealKey key(int server) {
    return new RealKey(
        Rig.ip(family.server.replaceFirst("11$", String.valueOf(server))), service.port());
  }

  /** Serves with so many servers, each with its number as its weight. */
  void serve(int count) {
    FullNat seen =
        method == ForwardingMethod.FULLNAT
            ? new FullNat(List.of(Rig.ip(family.locals + 1)), clientAddress)
            : FullNat.PLAIN;
    servers.clear();
    for (int i = 1; i <= count; i++) {
      servers.put(i, new Real(key(i), i, method, 0, 0, Tunnel.ipip(), seen, Exclusion.NONE));
    }
    apply();
    // With drawn ports, a move would now and then take the slot of the port that it leaves.
    PortRig.startAtFirstPort(rig.plane);
  }

  void serveProxied(int count) {
    features = features.withSynProxy(SynProxy.ON);
    serve(count);
  }

  void persistent() {
    persistence = new Persistence(300, family == Family.IPV6 ? 128 : 32);
  }

  void lose(int server, Exclusion why) {
    servers.put(server, Objects.requireNonNull(servers.get(server)).withExclusion(why));
    apply();
  }

  void remove(int server) {
    servers.remove(server);
    apply();
  }

  private void apply() {
    List<ServiceTable.Service> all = new ArrayList<>(otherServices);
    all.add(
        new ServiceTable.Service(
            service,
            Scheduling.of(scheduler),
            persistence,
            features,
            List.copyOf(servers.values())));
    rig.apply(new ServiceTable(all));
  }

  void sysctl(String name, int value) {
    IpvsSysctls.Builder knobs = rig.plane.sysctls().toBuilder();
    assertThat(knobs.set(name, value)).isTrue();
    rig.plane.setSysctls(knobs.build());
    tick();
  }

  void pass(double time) {
    seconds += time;
    rig.plane.setClock(seconds);
  }

  void tick() {
    rig.plane.tick();
    rig.resolve();
  }

  /** The servers whose handshakes were reported as failing since the last call. */
  List<RealKey> failing() {
    rig.plane.onSignals();
    return take(PlaneEvent.HandshakesFailed.class).stream()
        .map(PlaneEvent.HandshakesFailed::server)
        .toList();
  }

  List<PlaneEvent.Redispatched> moves() {
    tick();
    return take(PlaneEvent.Redispatched.class);
  }

  PlaneEvent.Redispatched oneFrom(int server) {
    return new PlaneEvent.Redispatched(service, key(server), 1);
  }

  private <T> List<T> take(Class<T> kind) {
    List<T> taken = events.stream().filter(kind::isInstance).map(kind::cast).toList();
    events.removeIf(kind::isInstance);
    return taken;
  }

  Segment syn(int port) {
    return ports.syn(1, port, FIRST).with(OPTIONS);
  }

  /** To another port of the same address. */
  Segment syn(int port, int toPort) {
    return new Segment(
        family.clients + 1, port, family.vip, toPort, FIRST, 0, Frame.SYN, OPTIONS, new byte[0]);
  }

  /** The server that gets a client's segment, by any method; 0: none. */
  int serverOf(Segment segment) {
    Outcome out = rig.send(hook, frame(segment.packet()));
    return out.forwarded(hook) ? out.server() : 0;
  }

  /** The server that a translated segment goes to. */
  static int server(Segment sent) {
    assertThat(sent.toPort()).as("goes to a server").isEqualTo(80);
    return Integer.parseInt(sent.to().replaceFirst(".*[.:]", ""));
  }

  /** What leaves the director for this segment. */
  Segment forward(Segment segment) {
    Segment sent = send(segment);
    assertThat(sent).as(() -> rig.plane.status().verdicts().toString()).isNotNull();
    return sent;
  }

  /** Null: it is dropped. What XDP hands up goes to tc. */
  @Nullable Segment send(Segment segment) {
    byte[] ip = send(segment.packet());
    return ip == null ? null : Segment.of(ip);
  }

  byte @Nullable [] send(byte[] ip) {
    Hook last = hook;
    Outcome out = rig.send(hook, frame(ip));
    if (features.synProxy().wanted() && out.passed(hook)) {
      last = Hook.TC;
      out = rig.send(last, frame(ip));
    }
    assertThat(out.passed(last)).as("left to the kernel").isFalse();
    return out.forwarded(last) ? Arrays.copyOfRange(out.bytes(), 14, out.bytes().length) : null;
  }

  private static byte[] frame(byte[] ip) {
    return ip[0] >> 4 == 6 ? Ip6.frame(ip) : Ip4.frame(ip);
  }

  static Segment refusal(Segment syn) {
    return syn.answer(0, syn.sequence() + 1 + syn.data().length, Frame.RST | Frame.ACK);
  }

  static Segment acceptance(Segment syn) {
    return syn.answer(SERVER_FIRST, syn.sequence() + 1, Frame.SYN | Frame.ACK);
  }

  /** The client's answer to a SYN-ACK. */
  static Segment ack(Segment synAck, byte... data) {
    return synAck.answer(0, 0, 0).next(FIRST + 1, synAck.sequence() + 1, Frame.ACK, data);
  }
}
