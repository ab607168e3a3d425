package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.forwarding.Tunnel;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Exclusion;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.options.PlaneOptions;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Full NAT, packet by packet. */
@Tag("xdp")
class FullNatTest {
  private static final String LOCAL = "10.2.0.254";

  /** More than a table has room for at first. */
  private static final int CROWD = 12_000;

  static Real real(int number, String... locals) {
    return real(Rig.ip("10.2.0." + number), 8080, locals);
  }

  static Real real(InetAddress server, int port, String... locals) {
    List<InetAddress> seen = List.of(locals).stream().map(Rig::ip).toList();
    return new Real(
        new RealKey(server, port),
        1,
        ForwardingMethod.FULLNAT,
        0,
        0,
        Tunnel.ipip(),
        new FullNat(seen, ClientAddress.HIDDEN),
        Exclusion.NONE);
  }

  private static Rig open(ServiceTable table) {
    Rig rig = Rig.open(Rig.options().withFullNat(true));
    rig.apply(table);
    return rig;
  }

  private static int port(byte[] frame, int at) {
    return (frame[at] & 0xff) << 8 | (frame[at + 1] & 0xff);
  }

  private static String address(byte[] frame, int at) {
    return "%d.%d.%d.%d"
        .formatted(
            frame[at] & 0xff, frame[at + 1] & 0xff, frame[at + 2] & 0xff, frame[at + 3] & 0xff);
  }

  @ParameterizedTest
  @EnumSource
  void aServerSeesALocalAddressAndAnswersItsClientThroughUs(Hook hook) {
    try (Rig rig = open(Rig.table(Rig.WEB, "rr", List.of(real(11, LOCAL))))) {
      Set<Integer> ports = new HashSet<>();
      for (int client = 1001; client <= 1050; client++) {
        Outcome syn = rig.send(hook, Frame.tcp().from("198.51.100.1", client).flags(Frame.SYN));
        assertThat(syn.forwarded(hook)).as(rig.plane.status().verdicts().toString()).isTrue();
        assertThat(address(syn.bytes(), 26)).isEqualTo(LOCAL);
        assertThat(address(syn.bytes(), 30)).isEqualTo("10.2.0.11");
        assertThat(port(syn.bytes(), 36)).isEqualTo(8080);
        assertThat(Frame.sum(syn.bytes(), 20)).isEqualTo(0xffff);
        int port = port(syn.bytes(), 34);
        assertThat(ports.add(port)).isTrue();
        Outcome ack =
            rig.send(hook, Frame.tcp().from("198.51.100.1", client).flags(Frame.ACK).payload(9));
        assertThat(port(ack.bytes(), 34)).isEqualTo(port);
        Outcome data =
            rig.send(hook, Frame.tcp().from("198.51.100.1", client).flags(Frame.ACK).payload(9));
        ack.bytes()[0] = data.bytes()[0];
        assertThat(data.bytes()).isEqualTo(ack.bytes());
      }
      assertThat(rig.verdict(Verdict.NO_PORT)).isZero();
      rig.plane.tick();
      assertThat(rig.plane.localPorts())
          .singleElement()
          .satisfies(use -> {
            assertThat(use.addresses()).containsExactly(Rig.ip(LOCAL));
            assertThat(use.used()).isEqualTo(50);
            assertThat(use.total()).isGreaterThan(1000);
          });
    }
  }

  /** The servers' answers to it would get lost. */
  @Test
  void aLocalAddressThatNoInterfaceHasIsNotUsed() {
    ServiceTable table = Rig.table(Rig.WEB, "rr", List.of(real(11, "10.77.0.1", "127.0.0.1")));
    try (Rig rig = open(table)) {
      rig.plane.tick();
      assertThat(rig.plane.localPorts())
          .singleElement()
          .satisfies(use -> assertThat(use.addresses()).containsExactly(Rig.ip("127.0.0.1")));
    }
  }

  /**
   * The local address may be virtual itself, and have services: replies must not look like theirs.
   */
  @ParameterizedTest
  @EnumSource
  void noLocalPortIsAServicesOwn(Hook hook) {
    List<ServiceTable.Service> services = new ArrayList<>();
    services.addAll(Rig.table(Rig.WEB, "rr", List.of(real(11, LOCAL))).services());
    for (int port = 2000; port < 2060; port++) {
      services.addAll(Rig.table(Rig.key(Protocol.TCP, LOCAL, port), "rr", Rig.reals(1)).services());
    }
    try (Rig rig = open(new ServiceTable(services))) {
      // Ports 2000 to 2069, of which ten are free.
      rig.plane.maps().config.set(JAVA_SHORT, Layout.Config.LPORT_FIRST, (short) 2000);
      rig.plane.maps().config.set(JAVA_INT, Layout.Config.LPORT_COUNT, 70);
      for (int client = 1001; client <= 1040; client++) {
        Outcome syn = rig.send(hook, Frame.tcp().from("198.51.100.1", client).flags(Frame.SYN));
        if (syn.forwarded(hook)) {
          assertThat(port(syn.bytes(), 34)).isBetween(2060, 2069);
        }
      }
      assertThat(rig.verdict(Verdict.FORWARDED)).isPositive();
    }
  }

  /** Among so many services some are not the first of their bucket, which has a way of its own. */
  @ParameterizedTest
  @EnumSource
  void dataFollowsItsSynWhereServersHaveSeveralMethods(Hook hook) {
    List<Real> both = List.of(real(11, LOCAL), Rig.real(12, 1));
    List<ServiceTable.Service> services = new ArrayList<>();
    for (int i = 1; i <= 40; i++) {
      services.addAll(Rig.table(Rig.key(Protocol.TCP, "192.0.2.10", i * i), "rr", both).services());
    }
    try (Rig rig = open(new ServiceTable(services))) {
      for (ServiceTable.Service service : services) {
        Set<String> senders = new HashSet<>();
        for (int client = 1001; client <= 1002; client++) {
          Frame frame =
              Frame.tcp().from("198.51.100.1", client).at("192.0.2.10", service.key().port());
          Outcome syn = rig.send(hook, frame.flags(Frame.SYN));
          senders.add(address(syn.bytes(), 26));
          for (int i = 0; i < 2; i++) {
            Outcome data = rig.send(hook, frame.flags(Frame.ACK));
            assertThat(data.forwarded(hook)).as("to %s", service.key()).isTrue();
            assertThat(data.server()).isEqualTo(syn.server());
            assertThat(Arrays.copyOfRange(data.bytes(), 26, 38))
                .as("addresses and ports")
                .isEqualTo(Arrays.copyOfRange(syn.bytes(), 26, 38));
          }
        }
        assertThat(senders).containsExactlyInAnyOrder(LOCAL, "198.51.100.1");
      }
    }
  }

  /** Many connections of one client have hashes that differ in few bits. */
  @ParameterizedTest
  @EnumSource
  void eachConnectionOfManyKeepsItsPort(Hook hook) {
    try (Rig rig = open(Rig.table(Rig.WEB, "rr", List.of(real(11, LOCAL))))) {
      Map<Integer, Integer> ports = new HashMap<>();
      for (int client = 2000; client < 5000; client++) {
        for (int flags : new int[] {Frame.SYN, Frame.ACK}) {
          Outcome out = rig.send(hook, Frame.tcp().from("198.51.100.1", client).flags(flags));
          ports.put(client, port(out.bytes(), 34));
        }
      }
      rig.plane.tick();
      for (int round = 0; round < 2; round++) {
        ports.forEach((client, port) -> {
          Outcome data =
              rig.send(hook, Frame.tcp().from("198.51.100.1", client).flags(Frame.ACK).payload(9));
          assertThat(port(data.bytes(), 34)).as("client port " + client).isEqualTo(port);
        });
      }
    }
  }

  /** Many connections may have begun together: their ports lie in a row. */
  @ParameterizedTest
  @EnumSource
  void aPortIsFoundBehindManyThatAreTaken(Hook hook) {
    try (Rig rig = open(Rig.table(Rig.WEB, "rr", List.of(real(11, LOCAL))))) {
      for (int client = 1001; client <= 1300; client++) {
        for (int flags : new int[] {Frame.SYN, Frame.ACK}) {
          assertThat(
                  rig.send(hook, Frame.tcp().from("198.51.100.1", client).flags(flags))
                      .forwarded(hook))
              .isTrue();
        }
      }
      MemorySegment sources = rig.plane.maps().fullNatSources;
      for (long at = 0; at < sources.byteSize(); at += Layout.FnatSource.SIZE) {
        int next = sources.get(JAVA_INT, at + Layout.FnatSource.PORT_CURSOR);
        sources.set(JAVA_INT, at + Layout.FnatSource.PORT_CURSOR, next - 299);
      }
      assertThat(
              rig.send(hook, Frame.tcp().from("198.51.100.2", 4000).flags(Frame.SYN))
                  .forwarded(hook))
          .isTrue();
    }
  }

  /** A client's next connection from the same port may get another one of ours. */
  @ParameterizedTest
  @EnumSource
  void whatFollowsASynLeavesFromItsPort(Hook hook) {
    try (Rig rig = open(Rig.table(Rig.WEB, "rr", List.of(real(11, LOCAL))))) {
      for (int round = 0; round < 4; round++) {
        rig.plane.setClock(1000 + round * 2000);
        rig.plane.tick();
        rig.resolve();
        for (int client = 0; client < 300; client++) {
          int port = 0;
          for (int flags : new int[] {Frame.SYN, Frame.ACK, Frame.ACK, Frame.RST}) {
            // Some stay away for a round, so that others take their places.
            int sender = 0x0a000000 + client * (round % 2 + 1);
            Outcome out = rig.send(hook, Frame.tcp().from(sender, 4000).flags(flags));
            assertThat(out.forwarded(hook)).isTrue();
            port = flags == Frame.SYN ? port(out.bytes(), 34) : port;
            assertThat(port(out.bytes(), 34)).isEqualTo(port);
          }
        }
      }
    }
  }

  /** The table of connections grows and shrinks with them, and moves their entries. */
  @ParameterizedTest
  @EnumSource
  void aConnectionKeepsItsPortWhenItsEntryMoves(Hook hook) {
    PlaneOptions options = Rig.options().withTables(1 << 16, 1 << 15).withFullNat(true);
    try (Rig rig = Rig.open(options)) {
      rig.apply(Rig.table(Rig.WEB, "rr", List.of(real(11, LOCAL))));
      Map<Integer, Integer> ports = new HashMap<>();
      for (int client = 0; client < CROWD; client++) {
        for (int flags : new int[] {Frame.SYN, Frame.ACK}) {
          Outcome out = rig.send(hook, Frame.tcp().from(0x0a000000 + client, 4000).flags(flags));
          ports.put(client, port(out.bytes(), 34));
        }
        if (client % 1000 == 0) {
          rig.plane.tick();
          rig.resolve();
        }
      }
      for (int i = 0; i < 50; i++) {
        rig.plane.tick();
      }
      rig.resolve();
      long inUse = rig.plane.maps().config.get(JAVA_LONG, Layout.Config.SETS_IN_USE);
      assertThat(inUse).as("it has grown, and nothing is moved any more").isEqualTo(8191);
      assertThat(new HashSet<>(ports.values())).hasSize(CROWD);
      ports.forEach((client, port) -> {
        Outcome out = rig.send(hook, Frame.tcp().from(0x0a000000 + client, 4000).flags(Frame.ACK));
        assertThat(port(out.bytes(), 34)).as("client %d", client).isEqualTo(port);
      });
    }
  }
}
