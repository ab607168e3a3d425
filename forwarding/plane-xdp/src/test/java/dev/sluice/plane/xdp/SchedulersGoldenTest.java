package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.RealCounters;
import dev.sluice.lvs.ServiceTable.MarkRule;
import dev.sluice.lvs.ServiceTable.Ports;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.golden.IpvsVectors;
import dev.sluice.lvs.golden.IpvsVectors.Change;
import dev.sluice.lvs.golden.IpvsVectors.Close;
import dev.sluice.lvs.golden.IpvsVectors.Datagram;
import dev.sluice.lvs.golden.IpvsVectors.Listing;
import dev.sluice.lvs.golden.IpvsVectors.Load;
import dev.sluice.lvs.golden.IpvsVectors.Open;
import dev.sluice.lvs.golden.IpvsVectors.Sleep;
import dev.sluice.lvs.golden.IpvsVectors.Step;
import dev.sluice.lvs.golden.IpvsVectors.Sysctl;
import dev.sluice.lvs.golden.IpvsVectors.Unknown;
import dev.sluice.lvs.golden.IpvsVectors.Vector;
import dev.sluice.lvs.golden.RecordedTable;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** The programs choose as the kernel's IPVS did, through every change of the table. */
@Tag("golden")
@Tag("xdp")
class SchedulersGoldenTest {
  private static final int ICMP = 1;
  private static final int ICMP6 = 58;

  /**
   * Allowed difference among 120 connections held open; 20,000 simulated recordings never strayed
   * by more than 12.
   */
  private static final int LEEWAY = 30;

  @TestFactory
  Stream<DynamicContainer> programsChooseAsRecorded() {
    return recordings(Hook.XDP);
  }

  @TestFactory
  Stream<DynamicContainer> programsChooseAsRecordedAtTc() {
    return recordings(Hook.TC);
  }

  /** Every file in the folder that has the format of these, and what was made by the same rules. */
  private static Stream<DynamicContainer> recordings(Hook hook) {
    return Stream.concat(
            IpvsVectors.files().stream().filter(IpvsVectors::isVectors),
            Stream.of(IpvsVectors.resource(SchedulersGoldenTest.class, "made.tsv")))
        .map(file ->
            DynamicContainer.dynamicContainer(
                String.valueOf(file.getFileName()),
                IpvsVectors.read(file).stream()
                    .map(v -> DynamicTest.dynamicTest(v.id(), () -> replay(v, hook)))));
  }

  private static void replay(Vector vector, Hook hook) {
    vector.obstacle().ifPresent(Assumptions::abort);
    try (Rig rig = Rig.open()) {
      new Replay(rig, hook, vector).run();
    }
  }

  /** The recordings' marks come from the destination. */
  private static MarkRule marked(VirtualServer.Key key) {
    Prefix destination =
        key.ipv6() ? new Prefix(Rig.ip("2001:db8:f::"), 64) : new Prefix(Rig.ip("203.0.113.0"), 24);
    return new MarkRule(
        key.mark(), key.ipv6() ? 6 : 4, "", null, destination, null, Ports.ALL, Ports.ALL);
  }

  /** One recording on one plane. */
  private static final class Replay {
    private final Rig rig;
    private final Hook hook;
    private final Vector vector;
    private final RecordedTable table = new RecordedTable();
    private final Map<Integer, Open> open = new HashMap<>();
    private final IpvsSysctls.Builder knobs = IpvsSysctls.IPVS.toBuilder();
    private double clock = 1000;

    /**
     * For a scheduler that draws, only the servers' shares can be compared: how many more each got.
     */
    private final boolean draws;

    private final Map<String, Integer> surplus = new TreeMap<>();

    Replay(Rig rig, Hook hook, Vector vector) {
      this.rig = rig;
      this.hook = hook;
      this.vector = vector;
      draws = vector.scheduler().equals("twos");
    }

    void run() {
      vector.steps().forEach(this::step);
      assertThat(surplus.values())
          .as("connections more than recorded: %s", surplus)
          .allSatisfy(more -> assertThat(more).isBetween(-LEEWAY, LEEWAY));
    }

    private void step(Step step) {
      switch (step) {
        case Change c -> {
          table.apply(c.line());
          rig.apply(table.table(SchedulersGoldenTest::marked));
          rig.plane.tick();
        }
        case Open o -> {
          String chosen = connect(o);
          if (draws) {
            surplus.merge(chosen, 1, Integer::sum);
            surplus.merge(o.chosen(), -1, Integer::sum);
          } else {
            assertThat(chosen).as("%s of %s", o, vector.id()).isEqualTo(o.chosen());
          }
          open.put(o.number(), o);
        }
        case Close c -> close(Objects.requireNonNull(open.remove(c.number())), c.reset());
        case Datagram d ->
            assertThat(server(rig.send(hook, frame(d)), d.destination()))
                .as("%s of %s", d, vector.id())
                .isEqualTo(d.chosen());
        case Sysctl s -> {
          assertThat(knobs.set(s.name(), s.value())).as(s.name()).isTrue();
          rig.plane.setSysctls(knobs.build());
        }
        case Sleep s -> {
          // The daemon looks after its entries once a second.
          for (double left = s.seconds(); left > 0; left--) {
            clock += Math.min(left, 1);
            rig.plane.setClock(clock);
            rig.plane.tick();
          }
        }
        case Listing l -> {
          if (!draws) {
            assertThat(loads()).as("%s of %s", l, vector.id()).hasSameElementsAs(l.loads());
          }
        }
        case Unknown u -> throw new AssertionError(u);
      }
    }

    private List<Load> loads() {
      return rig.plane.counters().stream()
          .flatMap(service -> service.reals().stream())
          .map(r -> new Load(r.key().toString(), r.active(), r.inactive()))
          .toList();
    }

    /** Opens it, and where it went. */
    private String connect(Open o) {
      Outcome out = send(o, Frame.SYN);
      send(o, Frame.ACK);
      if (!o.held()) {
        send(o, Frame.RST);
      }
      return server(out, o.destination());
    }

    /** The client's side, the server's, and the last word. */
    private void close(Open o, boolean reset) {
      send(o, reset ? Frame.RST : Frame.FIN | Frame.ACK);
      if (!reset && o.client().indexOf(':') < 0 && o.chosen().indexOf(':') > 0) {
        String[] server = o.chosen().split(":", -1);
        // Its destination depends on the routing table, which this rig does not have.
        Frame answer =
            Frame.tcp()
                .from(server[0], Integer.parseInt(server[1]))
                .at(o.client(), o.clientPort())
                .flags(Frame.FIN | Frame.ACK);
        var _ = rig.send(hook, answer);
        send(o, Frame.ACK);
      }
    }

    private Outcome send(Open o, int flags) {
      if (o.client().indexOf(':') >= 0) {
        byte[] tcp = Ip6.tcp(o.client(), o.clientPort(), o.destination(), o.port(), flags, 0);
        byte[] packet = Ip6.packet(o.client(), o.destination(), Ip6.TCP, 64, tcp);
        return rig.send(hook, Ip6.frame(packet));
      }
      Frame frame = Frame.tcp().from(o.client(), o.clientPort()).at(o.destination(), o.port());
      return rig.send(hook, frame.flags(flags));
    }

    /**
     * The server that it went to. A refusal is an ICMP error to the client, or nothing that is
     * forwarded.
     */
    private String server(Outcome out, String asked) {
      boolean v6 = out.bytes()[12] == (byte) 0x86;
      int header = v6 ? 40 : 20;
      int protocol = out.bytes()[14 + (v6 ? 6 : 9)];
      if (!out.forwarded(hook) || protocol == (v6 ? ICMP6 : ICMP)) {
        return "REFUSED";
      }
      InetAddress address =
          address(Arrays.copyOfRange(out.bytes(), 14 + header - (v6 ? 16 : 4), 14 + header));
      int port = Ip4.u16(out.bytes(), 14 + header + 2);
      if (!address.equals(Rig.ip(asked))) {
        return new RealKey(address, port).toString();
      }
      // Not NAT: the frame tells, and the port is the one that NAT would have given.
      return rig.plane.counters().stream()
          .flatMap(service -> service.reals().stream().map(RealCounters::key))
          .filter(key -> (key.address().getAddress()[header == 40 ? 15 : 3] & 0xff) == out.server())
          .map(key -> new RealKey(key.address(), key.port() == 0 ? port : key.port()).toString())
          .findFirst()
          .orElseThrow();
    }

    private static InetAddress address(byte[] bytes) {
      try {
        return InetAddress.getByAddress(bytes);
      } catch (UnknownHostException e) {
        throw new AssertionError(e);
      }
    }

    private static byte[] frame(Datagram d) {
      if (d.client().indexOf(':') >= 0) {
        byte[] udp = Ip6.udp(d.client(), d.clientPort(), d.destination(), d.port(), 20);
        return Ip6.frame(Ip6.packet(d.client(), d.destination(), Ip6.UDP, 64, udp));
      }
      return Frame.udp().from(d.client(), d.clientPort()).at(d.destination(), d.port()).bytes();
    }
  }
}
