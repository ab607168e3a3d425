package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.linux.bpf.Jiffies;
import dev.sluice.lvs.PacketTraceBatch;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Activation;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.LostServer;
import dev.sluice.lvs.ServiceTable.Persistence;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.ServiceTable.Scheduling;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.ConnectionDirtyBits;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.lang.foreign.MemorySegment;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Segments that change their entry stay in the fast path, which does what the stages do. */
@Tag("xdp")
class FastStepTest {
  private static final long SEED = Long.getLong("sluice.seed", 1);
  private static final int PACKETS = 3000;
  private static final String LOCAL = "10.2.0.254";
  private static final int FIN = Frame.FIN | Frame.ACK;
  private static final int[] FLAGS = {
    Frame.SYN, Frame.SYN, Frame.ACK, Frame.ACK, Frame.ACK, FIN, Frame.FIN, Frame.RST, 0
  };

  /** Around the times for settling, a silence, a handshake and a closed connection. */
  private static final double[] PAUSES = {0.3, 0.3, 1, 1, 9, 9, 61, 130};

  /** A service with one server. */
  private record Kind(String vip, String server, ForwardingMethod method) {
    String client() {
      return vip.contains(":") ? "2001:db8:c::7" : "198.51.100.7";
    }

    ServiceTable.Service service(Exclusion lost, LostServer lostServer, Timeouts timeouts) {
      boolean nat = method == ForwardingMethod.NAT;
      var features =
          new Features(
                  false,
                  null,
                  timeouts,
                  lostServer,
                  Access.EVERYBODY,
                  0,
                  Features.NONE.synProxy(),
                  Activation.ALWAYS)
              .withRedispatch(method != ForwardingMethod.TUN);
      var key = new RealKey(Rig.ip(server), 80);
      var local =
          method == ForwardingMethod.FULLNAT
              ? new FullNat(List.of(Rig.ip(LOCAL)), ClientAddress.HIDDEN)
              : FullNat.PLAIN;
      return new ServiceTable.Service(
          Rig.key(Protocol.TCP, vip, 80),
          Scheduling.of("wlc"),
          nat ? new Persistence(300, vip.contains(":") ? 128 : 32) : Persistence.NONE,
          features,
          List.of(
              new Real(
                  key, lost == Exclusion.NONE ? 1 : 0, method, 0, 0, Tunnel.ipip(), local, lost)));
    }

    ServiceTable.Service service() {
      return service(Exclusion.NONE, LostServer.PLANE, Timeouts.PLANE_DEFAULTS);
    }

    /** Now and then its server is lost, or it has timeouts of its own. */
    ServiceTable.Service service(Random random) {
      return service(
          random.nextInt(4) == 0 ? oneOf(Exclusion.values(), random) : Exclusion.NONE,
          oneOf(LostServer.values(), random),
          random.nextInt(8) == 0 ? new Timeouts(5, 2, 0) : Timeouts.PLANE_DEFAULTS);
    }

    byte[] request(int port, int flags) {
      return segment(client(), port, vip, 80, flags);
    }

    byte[] reply(int port, int flags) {
      return segment(server, 80, client(), port, flags);
    }
  }

  private static final List<Kind> KINDS =
      List.of(
          new Kind("192.0.2.10", "10.2.0.11", ForwardingMethod.DR),
          new Kind("192.0.2.11", "10.2.0.12", ForwardingMethod.NAT),
          new Kind("192.0.2.12", "10.2.0.13", ForwardingMethod.TUN),
          new Kind("2001:db8:9::a", "2001:db8:2::14", ForwardingMethod.DR),
          new Kind("2001:db8:9::b", "2001:db8:2::15", ForwardingMethod.NAT),
          new Kind("2001:db8:9::c", "2001:db8:2::16", ForwardingMethod.TUN));

  /** Its segments that change an entry are for the stages, as the local port follows them. */
  private static final Kind FULL_NAT =
      new Kind("192.0.2.13", "10.2.0.17", ForwardingMethod.FULLNAT);

  private static final List<Kind> ALL = Stream.concat(KINDS.stream(), Stream.of(FULL_NAT)).toList();

  private static <T> T oneOf(T[] values, Random random) {
    return values[random.nextInt(values.length)];
  }

  private static byte[] segment(String from, int port, String to, int toPort, int flags) {
    return from.contains(":")
        ? Ip6.frame(Ip6.packet(from, to, Ip6.TCP, 64, Ip6.tcp(from, port, to, toPort, flags, 0)))
        : Ip4.frame(Ip4.packet(from, to, Ip4.TCP, Ip4.tcp(from, port, to, toPort, flags, 0)));
  }

  private static Rig open() {
    Rig rig = Rig.open(Rig.options().withFullNat(true));
    rig.apply(new ServiceTable(ALL.stream().map(Kind::service).toList()));
    MemorySegment sources = rig.plane.maps().fullNatSources;
    for (long real = 1; real <= ALL.size(); real++) {
      sources.set(
          JAVA_INT,
          real * Layout.FnatSource.SIZE + Layout.FnatSource.PORT_CURSOR,
          0); // the same ports
    }
    rig.plane.maps().changeFlags.start(ConnectionDirtyBits.QUIET_SECONDS * Jiffies.perSecond());
    return rig;
  }

  private static long fastPackets(Rig rig) {
    MemorySegment traffic = rig.plane.maps().traffic;
    return LongStream.range(0, traffic.byteSize() / Layout.Traffic.SIZE)
        .map(i -> traffic.get(JAVA_LONG, i * Layout.Traffic.SIZE + Layout.Traffic.FAST_PACKETS))
        .sum();
  }

  /** The states of the entries that connection sync would read now. */
  private static List<Integer> takeFlagged(Rig rig) {
    List<Integer> states = new ArrayList<>();
    MemorySegment table = rig.plane.maps().connections;
    rig.plane
        .maps()
        .changeFlags
        .drain((way, _, _) -> {
          int meta = table.get(JAVA_INT, (long) way * Layout.Conn.SIZE + Layout.Conn.META);
          states.add(meta >> Layout.STATE_SHIFT & Layout.STATE_MASK);
        });
    return states.stream().sorted().toList();
  }

  @ParameterizedTest
  @EnumSource
  void noPacketOfAClientLeavesTheFastPath(Hook hook) {
    try (Rig rig = open()) {
      double now = 1000;
      long sent = 0;
      for (Kind kind : KINDS) {
        for (int flags :
            new int[] {Frame.SYN, Frame.ACK, Frame.ACK, Frame.ACK, FIN, Frame.ACK, Frame.RST}) {
          now += ConnectionDirtyBits.QUIET_SECONDS + 1;
          rig.plane.setClock(now);
          assertThat(rig.send(hook, kind.request(1000, flags)).forwarded(hook)).isTrue();
          assertThat(fastPackets(rig)).as("%s, flags %d", kind, flags).isEqualTo(++sent);
          if (flags != Frame.SYN) {
            assertThat(takeFlagged(rig)).as("%s, flags %d", kind, flags).isNotEmpty();
          }
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void theStagesLeaveTheSamePacketsEntriesCountsAndFlags(Hook hook) {
    List<String> stages = play(hook, true);
    List<String> fast = play(hook, false);
    for (int i = 0; i < PACKETS; i++) {
      assertThat(fast.get(i)).as("packet %d of seed %d", i, SEED).isEqualTo(stages.get(i));
    }
  }

  /** All that can be seen after each of the same random packets. A trace closes the fast path. */
  private static List<String> play(Hook hook, boolean traced) {
    List<String> seen = new ArrayList<>();
    Random random = new Random(SEED);
    try (Rig rig = open()) {
      Map<Integer, Integer> localPorts = new HashMap<>();
      if (traced) {
        PacketTraceBatch _ = rig.plane.trace(new PacketTraceBatch.Filter(null, 1, false), -1);
      }
      MemorySegment streaks = rig.plane.maps().map("streaks").mmap();
      double now = 1000;
      for (int i = 0; i < PACKETS; i++) {
        if (i % 100 == 0) {
          rig.apply(new ServiceTable(ALL.stream().map(kind -> kind.service(random)).toList()));
        }
        if (random.nextInt(20) == 0) {
          now += PAUSES[random.nextInt(PAUSES.length)];
          rig.plane.setClock(now);
        }
        if (random.nextInt(100) == 0) {
          var knobs = IpvsSysctls.IPVS.toBuilder();
          assertThat(knobs.set("secure_tcp", random.nextInt(3) == 0 ? 3 : 0)).isTrue();
          rig.plane.setSysctls(knobs.build());
          rig.plane.awaitConnections(random.nextInt(3) == 0);
        }
        seen.add(send(rig, hook, random, i / 300, localPorts) + "\n" + state(rig, streaks));
      }
      assertThat(fastPackets(rig))
          .as("packets of the fast path")
          .isBetween(traced ? 0L : PACKETS / 5, traced ? 0L : PACKETS);
    }
    return seen;
  }

  private static String send(
      Rig rig, Hook hook, Random random, int firstPort, Map<Integer, Integer> localPorts) {
    Kind kind = ALL.get(random.nextInt(ALL.size()));
    int port = 1000 + firstPort + random.nextInt(2);
    int flags = FLAGS[random.nextInt(FLAGS.length)];
    if (kind.method.translates() && random.nextInt(3) == 0) {
      byte[] reply =
          kind.equals(FULL_NAT)
              ? segment(kind.server, 80, LOCAL, localPorts.getOrDefault(port, 1), flags | Frame.ACK)
              : kind.reply(port, flags | Frame.ACK);
      Outcome _ = rig.send(hook, reply); // its way out depends on this machine's routes
      return "a reply with flags " + flags + " of " + kind;
    }
    Outcome out = rig.send(hook, kind.request(port, flags));
    if (kind.equals(FULL_NAT) && out.forwarded(hook)) {
      localPorts.put(port, Ip4.u16(out.bytes(), 34));
    }
    if (out.refused()) {
      return "flags " + flags + " refused by " + kind; // an ICMP error has a random ID
    }
    return "flags %d to %s: %d %s"
        .formatted(flags, kind, out.action(), HexFormat.of().formatHex(out.bytes()));
  }

  private static String state(Rig rig, MemorySegment streaks) {
    return Stream.of(
            rig.plane.connections(1000).stream().map(Object::toString).sorted().toList(),
            rig.plane.counters(),
            rig.plane.status().verdicts(),
            rig.plane.events(),
            takeFlagged(rig),
            Arrays.toString(streaks.asSlice(0, 8L * Layout.HandshakeStats.SIZE).toArray(JAVA_INT)))
        .map(Object::toString)
        .reduce("", (a, b) -> a + b + "\n");
  }
}
