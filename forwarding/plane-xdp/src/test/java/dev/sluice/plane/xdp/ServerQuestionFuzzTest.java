package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ConnectionLimits.SynProxy;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.PredictedServerChoice.Reason;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.contract.SampleServers;
import dev.sluice.plane.xdp.Rig.Hook;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A few clients whose connections begin, end, expire and lose their servers: before each packet the
 * plane is asked for its server.
 */
@Tag("xdp")
class ServerQuestionFuzzTest {
  private static final long SEED = Long.getLong("sluice.fuzz.seed", 20261222);
  private static final int PACKETS = 1500;

  /** The table is another one after so many. */
  private static final int TABLE = 100;

  private static final String VIP6 = "2001:db8:9::9";
  private static final String MARKED = "203.0.113.5";
  private static final int ALL_PORTS = 4000;

  /** By address, of all ports, and by a firewall mark. */
  private static final List<VirtualServer.Key> SERVICES =
      List.of(
          Rig.WEB,
          Rig.DNS,
          Rig.key(Protocol.SCTP, "192.0.2.10", 3868),
          Rig.key(Protocol.TCP, VIP6, 80),
          Rig.key(Protocol.TCP, "192.0.2.11", 0),
          VirtualServer.Key.ofMark(7, 4));

  private static final List<String> SCHEDULERS =
      List.of("rr", "wrr", "lc", "wlc", "sed", "nq", "fo", "ovf", "mh", "lblc", "lblcr");

  private final Random random = new Random(SEED);

  private <T> T any(List<T> of) {
    return of.get(random.nextInt(of.size()));
  }

  private ServiceTable table() {
    List<ServiceTable.Service> all = new ArrayList<>();
    for (VirtualServer.Key key : SERVICES) {
      boolean persistent = (key.port() == 0 && key.mark() == 0) || random.nextBoolean();
      var features =
          new Features(
              false,
              null,
              Timeouts.PLANE_DEFAULTS,
              any(List.of(LostServer.values())),
              Access.EVERYBODY,
              random.nextInt(2) * 5,
              SynProxy.OFF,
              Activation.ALWAYS);
      all.add(
          new ServiceTable.Service(
              key,
              Scheduling.of(any(SCHEDULERS)),
              persistent ? new Persistence(60, key.ipv6() ? 127 : 31) : Persistence.NONE,
              features,
              reals(key)));
    }
    var destination = new Prefix(Rig.ip(MARKED), 32);
    return new ServiceTable(
        all, List.of(new MarkRule(7, 4, "", null, destination, null, Ports.ALL, Ports.ALL)));
  }

  private List<Real> reals(VirtualServer.Key service) {
    ForwardingMethod method =
        service.protocol() == Protocol.SCTP ? ForwardingMethod.NAT : ForwardingMethod.DR;
    List<Real> reals = new ArrayList<>();
    for (int i = 11; i < 15; i++) {
      var key = new RealKey(Rig.ip(service.ipv6() ? "2001:db8:2::" + i : "10.2.0." + i), 0);
      Real real = SampleServers.of(key, random.nextInt(4), method, random.nextInt(2) * 3L, 0);
      if (random.nextInt(8) > 0) {
        reals.add(random.nextInt(5) == 0 ? real.asFailed() : real);
      }
    }
    return reals;
  }

  /** A packet of one of few clients to one of the services. */
  private PredictedServerChoice.Packet packet() {
    VirtualServer.Key to = any(SERVICES);
    String client = (to.ipv6() ? "2001:db8:c::" : "198.51.100.") + random.nextInt(1, 5);
    return new PredictedServerChoice.Packet(
        Rig.ip(client),
        random.nextInt(1000, 1006),
        to.mark() == 0 ? to.address() : Rig.ip(MARKED),
        to.port() == 0 ? ALL_PORTS : to.port(),
        to.protocol(),
        0);
  }

  private static byte[] frame(PredictedServerChoice.Packet p, int flags) {
    String client = p.client().getHostAddress();
    String vip = p.destination().getHostAddress();
    if (vip.contains(":")) {
      byte[] segment = Ip6.tcp(client, p.clientPort(), vip, p.port(), flags, 5);
      return Ip6.frame(Ip6.packet(client, vip, Ip6.TCP, 64, segment));
    }
    Frame frame =
        switch (p.protocol()) {
          case TCP -> Frame.tcp().flags(flags);
          case UDP -> Frame.udp();
          case SCTP -> Frame.sctp(flags == Frame.SYN ? 1 : 0);
        };
    return frame.from(client, p.clientPort()).at(vip, p.port()).bytes();
  }

  /** The last byte of the server's address; 0: none, and the client may get an error. */
  private static int send(Rig rig, PredictedServerChoice.Packet packet, int flags) {
    Rig.Outcome out = rig.send(Hook.XDP, frame(packet, flags));
    return out.forwarded(Hook.XDP) && !out.refused() && out.server() > 10 ? out.server() : 0;
  }

  private static boolean isOpen(PredictedServerChoice choice) {
    return choice.reason() instanceof Reason.Connection(String state, long _)
        && state.equals("ESTABLISHED");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void eachPacketGetsTheServerThatWasNamed(boolean wholeTables) {
    Set<Object> reasons = new HashSet<>();
    double now = 1000;
    try (Rig rig = Rig.open(Rig.options(), wholeTables)) {
      for (int i = 0; i < PACKETS; i++) {
        if (i % TABLE == 0) {
          rig.apply(table());
        }
        if (random.nextInt(20) == 0) {
          now += random.nextInt(200) / 4.0;
          rig.plane.setClock(now);
          rig.plane.tick();
          rig.resolve();
        }
        PredictedServerChoice.Packet packet = packet();
        if (random.nextInt(3) == 0) {
          int _ = send(rig, packet, any(List.of(Frame.ACK, Frame.FIN | Frame.ACK, Frame.RST)));
          continue;
        }
        PredictedServerChoice choice = ServerQuestionTest.ask(rig, packet);
        assertThat(ServerQuestionTest.server(choice))
            .as("seed %d, packet %d: %s gets %s", SEED, i, packet, choice)
            .isEqualTo(send(rig, packet, isOpen(choice) ? Frame.ACK : Frame.SYN));
        reasons.add(choice.reason() == null ? choice.verdict() : choice.reason().getClass());
      }
    }
    assertThat(reasons)
        .contains(
            Reason.Connection.class,
            Reason.Persistence.class,
            Reason.Scheduled.class,
            "no_server",
            "removed",
            "guarded");
  }
}
