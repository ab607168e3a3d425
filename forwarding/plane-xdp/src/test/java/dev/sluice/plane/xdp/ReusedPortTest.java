package dev.sluice.plane.xdp;

import static dev.sluice.config.model.forwarding.ForwardingMethod.DR;
import static dev.sluice.plane.xdp.Frame.ACK;
import static dev.sluice.plane.xdp.Frame.FIN;
import static dev.sluice.plane.xdp.Frame.SYN;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.FullNat.ClientAddress;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.lvs.ConnectionAttempts;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.plane.xdp.PortRig.Family;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.TwoDirectors.Flow;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.lang.foreign.MemorySegment;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** A SYN that finds the entry of an ended connection opens a new connection. */
@Tag("xdp")
@Tag("netns")
@ParameterizedClass
@CsvSource({"XDP, IPV4", "TC, IPV6"})
class ReusedPortTest {
  @RegisterExtension static final ClassWideNet NET = new ClassWideNet();

  @Parameter(0)
  Hook hook = Hook.XDP;

  @Parameter(1)
  Family family = Family.IPV4;

  private void run(BiConsumer<RecordRig, TwoDirectors> test) {
    RecordRig.run(NET.get(), hook, family, r -> test.accept(r, new TwoDirectors(r)));
  }

  private static PlaneSpec cluster(LvsSetting... settings) {
    return new PlaneSpec(
        List.of(settings), 0, 0, 0, false, false, List.of(), List.of(), List.of(), true);
  }

  /** Returns the segments of each way to end a connection. Only NAT sees the server's. */
  private static List<List<Segment>> endings(Flow flow, boolean nat) {
    Segment fin = flow.request(FIN | ACK);
    Segment reset = flow.request(Frame.RST | ACK);
    Segment serversFin = flow.reply(FIN | ACK);
    return nat
        ? List.of(
            List.of(fin, serversFin),
            List.of(serversFin, fin),
            List.of(fin, flow.reply(ACK), serversFin, flow.request(ACK)),
            List.of(reset),
            List.of(flow.reply(Frame.RST | ACK)))
        : List.of(List.of(fin), List.of(fin, flow.request(ACK)), List.of(reset));
  }

  /** Ends connections from one port in each way, and compares the counters with their number. */
  private static void assertAllAreCounted(TwoDirectors d, boolean nat, LongFunction<Flow> open) {
    Rig director = d.rig().backup;
    director.plane.tick();
    director.resolve();
    long count = 15;
    for (int i = 0; i < count; i++) {
      List<List<Segment>> endings = endings(open.apply((i + 1) * 100_000L), nat);
      endings.get(i % endings.size()).forEach(segment -> d.send(director, segment));
    }

    director.plane.tick();
    assertThat(director.plane.attempts().values())
        .extracting(ConnectionAttempts::opened, ConnectionAttempts::completed)
        .containsExactly(tuple(count, count));
  }

  @ParameterizedTest
  @EnumSource(names = {"DR", "TUN", "NAT", "FULLNAT"})
  void everyConnectionIsCountedAsOpenedAndAsServed(ForwardingMethod method) {
    run((r, d) -> {
      d.serve(method);
      assertAllAreCounted(d, method.translates(), first -> d.open(r.backup, 4000, first));
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"DR", "TUN", "NAT", "FULLNAT"})
  void alsoIfTheClientsFinIsItsFirstAck(ForwardingMethod method) {
    run((r, d) -> {
      d.serve(method);
      assertAllAreCounted(
          d,
          method.translates(),
          first -> {
            Flow flow = d.begin(r.backup, 4000, 80, first);
            d.send(r.backup, flow.request(FIN | ACK));
            return flow;
          });
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"NAT", "FULLNAT"})
  void alsoBehindTheSynProxy(ForwardingMethod method) {
    run((r, d) -> {
      d.serveBehindSynProxy(method, ClientAddress.HIDDEN);
      assertAllAreCounted(d, true, first -> d.connect(r.backup, first));
    });
  }

  /** Returns whether the port's next connection gets another server, after this silence. */
  private static boolean isScheduledAgain(TwoDirectors d, int end, double silence) {
    RecordRig r = d.rig();
    r.setClocks(1000);
    r.backup.forgetConnections();
    Flow first = d.open(r.backup, 4000, 100);
    d.send(r.backup, first.request(end));
    r.setClocks(1000 + silence);
    return d.open(r.backup, 4000, 100_000).server() != first.server();
  }

  @Test
  void aClusterSchedulesAgainOnlyAfterAFinAndSomeSilence() {
    run((r, d) -> {
      d.serve(DR);
      assertThat(isScheduledAgain(d, FIN | ACK, 3)).as("without a cluster").isFalse();

      r.backup.plane.setSysctls(IpvsSysctls.of(cluster()));
      assertThat(isScheduledAgain(d, FIN | ACK, 3)).isTrue();
      assertThat(isScheduledAgain(d, FIN | ACK, 2)).as("it may be a duplicate").isFalse();
      assertThat(isScheduledAgain(d, Frame.RST, 3)).as("the reset may be forged").isFalse();

      r.backup.plane.setSysctls(IpvsSysctls.of(cluster(new LvsSetting("conn_reuse_mode", 1))));
      assertThat(isScheduledAgain(d, FIN | ACK, 3)).as("with a written mode").isFalse();
    });
  }

  @ParameterizedTest
  @EnumSource(names = {"DR", "NAT", "FULLNAT"})
  void aReusedPortFollowsItsClientsTemplate(ForwardingMethod method) {
    run((r, d) -> {
      d.serve(method, 80, d.sticky(), 0);
      Flow first = d.open(r.backup, 4000, 100);
      d.send(r.backup, first.request(method == DR ? FIN | ACK : Frame.RST | ACK));
      d.serve(method, 80, d.sticky(), first.server());
      Flow moved = d.open(r.backup, 4001, 100);
      d.serve(method, 80, d.sticky(), 0);
      r.setClocks(1002);
      assertThat(r.send(r.backup, first.syn()).forwarded(hook))
          .as("the end and the SYN may be forged")
          .isFalse();
      r.setClocks(1003);

      assertThat(d.open(r.backup, 4000, 100_000).server())
          .isEqualTo(moved.server())
          .isNotEqualTo(first.server());
    });
  }

  @Test
  void aClientThatOnlyReusesItsPortKeepsItsTemplate() {
    run((r, d) -> {
      d.serve(DR, 80, d.sticky(), 0);
      int server = 0;
      for (int minute = 0; minute <= 11; minute++) {
        r.setClocks(1000 + 60 * minute);
        Flow flow = d.open(r.backup, 4000, minute * 100_000L);
        d.close(r.backup, flow);
        server = flow.server();
      }

      assertThat(d.open(r.backup, 4001, 100).server()).isEqualTo(server);
    });
  }

  @Test
  void aSilentPortWaitsWhileTheTableIsReplaced() {
    run((r, d) -> {
      d.serve(DR);
      r.backup.plane.setSysctls(IpvsSysctls.of(cluster()));
      Flow ended = d.open(r.backup, 4000, 100);
      d.send(r.backup, ended.request(FIN | ACK));
      r.setClocks(1003);
      MemorySegment config = r.backup.plane.maps().config;
      int knobs = config.get(JAVA_INT, Layout.Config.KNOBS);
      config.set(JAVA_INT, Layout.Config.KNOBS, knobs | Layout.KNOB_MIGRATING);

      // The previous plane may have sent a SYN from this port to the other server.
      assertThat(r.send(r.backup, ended.request(ACK)).forwarded(hook)).isFalse();

      config.set(JAVA_INT, Layout.Config.KNOBS, knobs);
      assertThat(r.send(r.backup, ended.request(ACK)).forwarded(hook)).isTrue();
    });
  }

  @Test
  void aClientWithoutATemplateWaitsWhileTheTableIsReplaced() {
    run((r, d) -> {
      d.serve(DR, 80, d.sticky(), 0);
      Flow known = d.open(r.backup, 4000, 100);
      MemorySegment config = r.backup.plane.maps().config;
      int knobs = config.get(JAVA_INT, Layout.Config.KNOBS);
      config.set(JAVA_INT, Layout.Config.KNOBS, knobs | Layout.KNOB_MIGRATING);

      assertThat(d.open(r.backup, 4001, 100).server()).isEqualTo(known.server());
      assertThat(r.send(r.backup, r.request(2, SYN, 0)).forwarded(hook)).isFalse();

      config.set(JAVA_INT, Layout.Config.KNOBS, knobs);
      assertThat(r.send(r.backup, r.request(2, SYN, 0)).forwarded(hook)).isTrue();
    });
  }
}
