package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.linux.MacAddress;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.DeviceTable;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Rig} with one full-NAT server for TCP and UDP. It runs in the director of a {@link
 * ForwardNet}, so that replies find a route to their clients.
 */
final class PortRig {
  /** The addresses of one IP version; a number completes those of clients and local addresses. */
  enum Family {
    IPV4("198.51.100.", "10.9.9.9", "10.2.0.11", "10.2.1."),
    IPV6("2001:db8:c::", "2001:db8:9::9", "2001:db8:2::11", "2001:db8:3::");

    final String clients;
    final String vip;
    final String server;
    final String locals;

    Family(String clients, String vip, String server, String locals) {
      this.clients = clients;
      this.vip = vip;
      this.server = server;
      this.locals = locals;
    }
  }

  final Rig rig;
  private final Hook hook;
  private final Family family;
  private double seconds = 1000;
  private int ports;

  private PortRig(Rig rig, Hook hook, Family family) {
    this.rig = rig;
    this.hook = hook;
    this.family = family;
  }

  /** Runs a test on the director's thread. */
  static void run(ForwardNet net, Hook hook, Family family, Consumer<PortRig> test) {
    boolean _ =
        net.inDirector(() -> {
          try (Rig rig = Rig.open(Rig.options().withFullNat(true))) {
            new DeviceTable(rig.plane.maps().devices)
                .write(net.toClients, new MacAddress(2), Layout.DEVICE_XMIT);
            test.accept(new PortRig(rig, hook, family));
          }
          return true;
        });
  }

  /** Serves with so many local addresses, and so many ports on each. */
  void serve(int addresses, int portsEach, Persistence persistence, Features features) {
    serve(addresses, portsEach, persistence, features, ClientAddress.HIDDEN);
  }

  void serve(
      int addresses,
      int portsEach,
      Persistence persistence,
      Features features,
      ClientAddress tells) {
    var server = List.of(server(family, 8080, addresses, tells));
    rig.apply(
        new ServiceTable(
            List.of(Protocol.TCP, Protocol.UDP).stream()
                .map(protocol ->
                    new ServiceTable.Service(
                        Rig.key(protocol, family.vip, 80),
                        Scheduling.of("rr"),
                        persistence,
                        protocol == Protocol.TCP ? features : Features.NONE,
                        server))
                .toList()));
    startAtFirstPort(rig.plane);
    ports = portsEach;
    rig.plane.maps().config.set(JAVA_INT, Layout.Config.LPORT_COUNT, ports);
  }

  /** The plane draws its first port; every run of a test should get the same ones. */
  static void startAtFirstPort(XdpPlane plane) {
    MemorySegment sources = plane.maps().fullNatSources;
    for (long at = 0; at < sources.byteSize(); at += Layout.FnatSource.SIZE) {
      sources.set(JAVA_INT, at + Layout.FnatSource.PORT_CURSOR, 0);
    }
  }

  void serve(int portsInAll) {
    serve(1, portsInAll, Persistence.NONE, Features.NONE);
  }

  static Real server(Family family, int port, int addresses, ClientAddress tells) {
    var locals = IntStream.rangeClosed(1, addresses).mapToObj(i -> Rig.ip(family.locals + i));
    return new Real(
        new RealKey(Rig.ip(family.server), port),
        1,
        ForwardingMethod.FULLNAT,
        0,
        0,
        Tunnel.ipip(),
        new FullNat(locals.toList(), tells),
        Exclusion.NONE);
  }

  double seconds() {
    return seconds;
  }

  /** Advances the clock; the plane ticks when a new second has begun. */
  void pass(double time) {
    boolean ticks = (long) (seconds + time) != (long) seconds;
    seconds += time;
    rig.plane.setClock(seconds);
    if (ticks) {
      rig.plane.tick();
      rig.resolve();
      rig.plane.maps().config.set(JAVA_INT, Layout.Config.LPORT_COUNT, ports);
    }
  }

  Segment syn(int client, int port, long first) {
    return new Segment(
        family.clients + client,
        port,
        family.vip,
        80,
        first,
        0,
        Frame.SYN,
        new byte[0],
        new byte[0]);
  }

  Ends datagram(int client) {
    return new Ends(family.clients + client, 4000, family.vip, 80, Ends.DATAGRAM);
  }

  /** The segment as it leaves the director; null: it is not forwarded. */
  @Nullable Segment send(Segment segment) {
    byte[] ip = send(segment.packet());
    return ip == null ? null : Segment.of(ip);
  }

  @Nullable Ends send(Ends datagram) {
    byte[] ip = send(datagram.bytes());
    return ip == null ? null : Ends.of(ip);
  }

  /** A server's answer to the SYN proxy, which tc handles for both hooks. */
  void answerProxy(Segment answer) {
    Outcome _ = rig.send(Hook.TC, frame(answer.packet()));
  }

  /** Like {@link #send(Segment)}, but what XDP leaves to tc goes on there. */
  @Nullable Segment sendOrHandUp(Segment segment) {
    byte[] frame = frame(segment.packet());
    Outcome out = rig.send(hook, frame);
    return hook == Hook.XDP && out.passed(hook)
        ? forwarded(Hook.TC, rig.send(Hook.TC, frame))
        : forwarded(hook, out);
  }

  static @Nullable Segment forwarded(Hook hook, Outcome out) {
    return out.forwarded(hook)
        ? Segment.of(Arrays.copyOfRange(out.bytes(), 14, out.bytes().length))
        : null;
  }

  static byte[] frame(byte[] ip) {
    short type = (short) (ip[0] >> 4 == 6 ? 0x86dd : 0x0800);
    return ByteBuffer.allocate(14 + ip.length).putShort(12, type).put(14, ip).array();
  }

  private byte @Nullable [] send(byte[] ip) {
    Outcome out = rig.send(hook, frame(ip));
    return out.forwarded(hook) ? Arrays.copyOfRange(out.bytes(), 14, out.bytes().length) : null;
  }
}
