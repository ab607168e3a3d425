package dev.sluice.lvs.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.DataPlane.RealCounters;
import dev.sluice.lvs.DataPlane.ServiceCounters;
import dev.sluice.lvs.ForwardingPlane;
import dev.sluice.lvs.InspectablePlane;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.PredictedServerChoice;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Features;
import dev.sluice.lvs.ServiceTable.Real;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.scheduler.SchedulerKind;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/**
 * The tests that every plane must pass, in IPVS's terms: schedulers, entries, states, weights,
 * removal, counters. A plane's own test extends it with a {@link Subject}.
 */
public abstract class PlaneContract {
  public static final int PASSED = -1;
  public static final int DROPPED = -2;

  /** The client got an ICMP port unreachable, as IPVS answers where no server is left. */
  public static final int REFUSED = -3;

  static final int FIN = 0x01;
  static final int SYN = 0x02;
  static final int RST = 0x04;
  static final int ACK = 0x10;

  static final VirtualServer.Key WEB = key(Protocol.TCP, 80);
  private static final VirtualServer.Key DNS = key(Protocol.UDP, 53);

  /** A plane under test, with packets of clients at 198.51.100.1 to 192.0.2.10. */
  public interface Subject extends AutoCloseable {
    ForwardingPlane plane();

    /** Up to so many entries. */
    default List<DataPlane.Connection> connections(int limit) {
      return ((InspectablePlane) plane()).connections(limit);
    }

    /** Applies, and makes all next hops known. */
    void apply(ServiceTable table);

    /**
     * Sends one TCP segment to port 80.
     *
     * @return the last byte of the server's address it went to, {@link #PASSED}, {@link #DROPPED}
     *     or {@link #REFUSED}
     */
    int tcp(int clientPort, int flags);

    /** Sends one datagram of 48 IP bytes to port 53. */
    int udp(int clientPort);

    /** Time goes on; expiry is due. A plane on the real clock skips the test here. */
    void advance(double seconds);

    /** Asserts what may take a moment to show: the kernel's IPVS sums counters every 2 s. */
    default void eventually(Runnable assertion) {
      assertion.run();
    }

    /** Skips the test, for a plane that by design does not do this. */
    default void needs(Ability ability) {}

    @Override
    void close();
  }

  /** What one plane does, and another need not. */
  public enum Ability {
    /** {@link DataPlane#predictServer}. */
    TELLS_ITS_CHOICE,
    /** A server counts on when its service was removed and is added again. */
    KEEPS_TOTALS_WITHOUT_THE_SERVICE,
    /** A SYN after a reset goes to the same server. */
    KEEPS_THE_SERVER_AFTER_A_RESET
  }

  /** A plane's own test says what is tested. */
  protected PlaneContract() {}

  /** A fresh one, without services. */
  protected abstract Subject open();

  private static List<Integer> syns(Subject s, int firstPort, int count) {
    List<Integer> picks = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      picks.add(s.tcp(firstPort + i, SYN));
    }
    return picks;
  }

  private static VirtualServer.Key key(Protocol protocol, int port) {
    return new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.10"), port, protocol);
  }

  static Real real(int number, int weight) {
    var key = new RealKey(InetAddress.ofLiteral("10.2.0." + number), 80);
    return new Real(key, weight, ForwardingMethod.DR);
  }

  /** Servers 11, 12, … with these weights. */
  private static List<Real> reals(int... weights) {
    return IntStream.range(0, weights.length).mapToObj(i -> real(11 + i, weights[i])).toList();
  }

  private static ServiceTable table(VirtualServer.Key key, String scheduler, List<Real> reals) {
    return new ServiceTable(List.of(SampleServices.of(key, scheduler, reals)));
  }

  static ServiceTable web(String scheduler, int... weights) {
    return table(WEB, scheduler, reals(weights));
  }

  private static String state(Subject s) {
    return s.connections(1).getFirst().state();
  }

  private static RealCounters real(Subject s, int number) {
    for (ServiceCounters service : s.plane().counters()) {
      for (RealCounters r : service.reals()) {
        if ((r.key().address().getAddress()[3] & 0xff) == number) {
          return r;
        }
      }
    }
    throw new AssertionError("no server " + number);
  }

  @Test
  void rrTakesTheNewestServerFirst() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 5, 1));
      assertThat(syns(s, 20000, 6)).containsExactly(13, 12, 11, 13, 12, 11);
    }
  }

  @Test
  void aChangeContinuesWhereTheRoundWas() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1, 1));
      assertThat(syns(s, 20000, 4)).containsExactly(13, 12, 11, 13);
      s.apply(web("rr", 1, 0, 1));
      assertThat(syns(s, 20100, 4)).containsExactly(11, 13, 11, 13);
    }
  }

  @Test
  void anUnchangedTableIsNotTouched() {
    try (Subject s = open()) {
      s.apply(web("wrr", 3, 2, 1));
      assertThat(syns(s, 20000, 2)).containsExactly(13, 12);
      assertThat(s.plane().apply(web("wrr", 3, 2, 1)).isUnchanged()).isTrue();
      assertThat(syns(s, 20100, 4)).containsExactly(11, 11, 12, 11);
    }
  }

  @Test
  void queryingTheNextServerChangesNothing() {
    try (Subject s = open()) {
      s.needs(Ability.TELLS_ITS_CHOICE);
      var inspected = (InspectablePlane) s.plane();
      s.apply(web("rr", 1, 1, 1));
      for (int port = 20000; port < 20004; port++) {
        var packet =
            new PredictedServerChoice.Packet(
                InetAddress.ofLiteral("198.51.100.1"), port, WEB.address(), 80, Protocol.TCP, 0);
        PredictedServerChoice choice = inspected.predictServer(packet);
        assertThat(inspected.predictServer(packet)).isEqualTo(choice);
        assertThat(choice.real()).isEqualTo(real(s.tcp(port, SYN), 1).key());
      }
    }
  }

  @Test
  void packetsOfAConnectionStayWithItsServer() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1, 1));
      int server = s.tcp(20000, SYN);
      assertThat(s.tcp(20001, SYN)).isNotEqualTo(server);
      for (int i = 0; i < 20; i++) {
        assertThat(s.tcp(20000, ACK)).isEqualTo(server);
      }
      assertThat(s.tcp(20000, FIN | ACK)).isEqualTo(server);
      assertThat(s.tcp(20000, ACK)).isEqualTo(server);
    }
  }

  @Test
  void onlyASynOpensAConnection() {
    try (Subject s = open()) {
      s.apply(web("rr", 1));
      assertThat(s.tcp(20000, ACK)).isEqualTo(PASSED);
      assertThat(s.tcp(20000, FIN | ACK)).isEqualTo(PASSED);
      assertThat(s.tcp(20000, RST)).isEqualTo(PASSED);
      assertThat(s.tcp(20000, SYN | RST)).isEqualTo(PASSED);
      assertThat(s.connections(10)).isEmpty();
    }
  }

  @Test
  void weightZeroKeepsWhatItHasAndGetsNothingNew() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      s.apply(web("rr", 1, 0));
      assertThat(syns(s, 20100, 3)).containsExactly(11, 11, 11);
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
      s.apply(web("rr", 0, 0));
      assertThat(s.tcp(20200, SYN)).isEqualTo(REFUSED);
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
    }
  }

  @Test
  void aServiceWithoutServersRefuses() {
    try (Subject s = open()) {
      s.apply(web("wrr"));
      assertThat(s.tcp(20000, SYN)).isEqualTo(REFUSED);
      assertThat(s.connections(10)).isEmpty();
    }
  }

  @Test
  void aRemovedServersPacketsAreDroppedUntilItComesBack() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
      s.apply(web("rr", 1));
      assertThat(s.tcp(20000, ACK)).isEqualTo(DROPPED);
      assertThat(s.tcp(20000, SYN)).isEqualTo(DROPPED);
      assertThat(s.tcp(20001, SYN)).isEqualTo(11);
      s.apply(web("rr", 1, 1));
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
      s.eventually(() -> {
        RealCounters back = real(s, 12);
        assertThat(back.active()).isEqualTo(1);
        assertThat(back.counters().connections()).isEqualTo(1);
        assertThat(back.counters().inPackets()).isEqualTo(3);
      });
    }
  }

  @Test
  void aRemovedServiceForgetsItsTotalsAndKeepsItsEntries() {
    try (Subject s = open()) {
      s.apply(web("rr", 1));
      assertThat(s.tcp(20000, SYN)).isEqualTo(11);
      // Without any service IPVS looks at no packet.
      s.apply(table(DNS, "rr", reals()));
      assertThat(s.tcp(20000, ACK)).isEqualTo(DROPPED);
      assertThat(s.tcp(20001, SYN)).isEqualTo(PASSED);
      assertThat(s.plane().counters()).extracting(ServiceCounters::key).containsExactly(DNS);
      s.apply(web("rr", 1));
      assertThat(s.tcp(20000, ACK)).isEqualTo(11);
      s.eventually(() -> {
        assertThat(s.plane().counters().getFirst().counters().inPackets()).isEqualTo(1);
      });
    }
  }

  @Test
  void aServerKeepsItsTotalsWhenItsServiceComesBack() {
    try (Subject s = open()) {
      s.needs(Ability.KEEPS_TOTALS_WITHOUT_THE_SERVICE);
      s.apply(web("rr", 1));
      assertThat(s.tcp(20000, SYN)).isEqualTo(11);
      s.apply(ServiceTable.empty());
      assertThat(s.tcp(20000, ACK)).isEqualTo(DROPPED);
      s.apply(web("rr", 1));
      assertThat(s.tcp(20000, ACK)).isEqualTo(11);
      assertThat(real(s, 11).counters().inPackets()).isEqualTo(2);
    }
  }

  @Test
  void aRemovedServerIsForgottenAfterItsLastEntry() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      s.apply(web("rr", 1));
      s.advance(61); // SYN_RECV
      s.advance(60);
      s.advance(62);
      s.apply(web("rr", 1, 1));
      assertThat(real(s, 12).counters().connections()).isZero();
      assertThat(s.plane().counters().getFirst().counters().connections()).isEqualTo(1);
      assertThat(s.tcp(20001, SYN)).isEqualTo(12);
    }
  }

  @Test
  void udpIsOpenedByAnyPacketAndAlwaysInactive() {
    try (Subject s = open()) {
      s.apply(table(DNS, "rr", reals(1, 1)));
      int server = s.udp(5000);
      assertThat(server).isEqualTo(12);
      assertThat(s.udp(5000)).isEqualTo(12);
      assertThat(s.udp(5001)).isEqualTo(11);
      assertThat(real(s, 12).inactive()).isEqualTo(1);
      assertThat(real(s, 12).active()).isZero();
      assertThat(state(s)).isEqualTo("UDP");
    }
  }

  @Test
  void anIdleUdpFlowIsForgotten() {
    try (Subject s = open()) {
      s.apply(table(DNS, "rr", reals(1, 1)));
      assertThat(s.udp(5000)).isEqualTo(12);
      assertThat(s.udp(5001)).isEqualTo(11);
      s.advance(299);
      assertThat(s.udp(5000)).isEqualTo(12);
      s.advance(2);
      assertThat(s.connections(10)).hasSize(1);
      assertThat(real(s, 11).inactive()).isZero();
    }
  }

  @Test
  void statesAndActivityFollowTheClientsSegments() {
    try (Subject s = open()) {
      s.apply(web("rr", 1));
      int _ = s.tcp(20000, SYN);
      assertThat(state(s)).isEqualTo("SYN_RECV");
      assertThat(real(s, 11).active()).isEqualTo(1);
      int _ = s.tcp(20000, ACK);
      assertThat(state(s)).isEqualTo("ESTABLISHED");
      assertThat(real(s, 11).active()).isEqualTo(1);
      assertThat(real(s, 11).inactive()).isZero();
      int _ = s.tcp(20000, FIN | ACK);
      assertThat(state(s)).isEqualTo("FIN_WAIT");
      assertThat(real(s, 11).active()).isZero();
      assertThat(real(s, 11).inactive()).isEqualTo(1);
      int _ = s.tcp(20000, RST);
      assertThat(state(s)).isEqualTo("CLOSE");
    }
  }

  @Test
  void aResetConnectionIsSoonForgotten() {
    try (Subject s = open()) {
      s.apply(web("rr", 1));
      int _ = s.tcp(20000, SYN);
      int _ = s.tcp(20000, ACK);
      int _ = s.tcp(20000, FIN | ACK);
      int _ = s.tcp(20000, RST);
      s.advance(11);
      assertThat(s.connections(1)).isEmpty();
      assertThat(real(s, 11).inactive()).isZero();
    }
  }

  @Test
  void everyPacketRestartsTheTimeout() {
    try (Subject s = open()) {
      s.apply(web("rr", 1));
      int _ = s.tcp(20000, SYN);
      int _ = s.tcp(20000, ACK);
      s.advance(10);
      int _ = s.tcp(20000, ACK);
      assertThat(s.connections(1).getFirst().expiresInSeconds()).isEqualTo(900);
      s.advance(899);
      assertThat(s.tcp(20000, ACK)).isEqualTo(11);
      s.advance(901);
      assertThat(s.tcp(20000, ACK)).isEqualTo(PASSED);
    }
  }

  @Test
  void aSynOnAClosedConnectionReopensItAtItsServer() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      assertThat(state(s)).isEqualTo("ESTABLISHED");
      assertThat(s.tcp(20000, FIN | ACK)).isEqualTo(12);
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      assertThat(state(s)).isEqualTo("SYN_RECV");
    }
  }

  @Test
  void aSynAfterAResetReopensTheConnectionAtItsServer() {
    try (Subject s = open()) {
      s.needs(Ability.KEEPS_THE_SERVER_AFTER_A_RESET);
      s.apply(web("rr", 1, 1));
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
      assertThat(s.tcp(20000, RST)).isEqualTo(12);
      assertThat(state(s)).isEqualTo("CLOSE");
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      assertThat(state(s)).isEqualTo("SYN_RECV");
      assertThat(s.connections(10)).hasSize(1);
      assertThat(real(s, 12).inactive()).isZero();
      assertThat(real(s, 12).active()).isEqualTo(1);
    }
  }

  @Test
  void countersCountClientPacketsInIpBytes() {
    try (Subject s = open()) {
      s.apply(table(DNS, "rr", reals(1, 1)));
      int _ = s.udp(5000);
      int _ = s.udp(5000);
      int _ = s.udp(5001);
      s.eventually(() -> {
        assertThat(real(s, 12).counters()).isEqualTo(new DataPlane.Counters(1, 2, 0, 96, 0));
        assertThat(real(s, 11).counters()).isEqualTo(new DataPlane.Counters(1, 1, 0, 48, 0));
        assertThat(s.plane().counters().getFirst().counters())
            .isEqualTo(new DataPlane.Counters(2, 3, 0, 144, 0));
      });
    }
  }

  @Test
  void servicesDifferByAddressPortAndProtocol() {
    try (Subject s = open()) {
      VirtualServer.Key tcpDns = key(Protocol.TCP, 53);
      s.apply(
          new ServiceTable(
              List.of(
                  SampleServices.of(WEB, "rr", List.of(real(11, 1))),
                  SampleServices.of(tcpDns, "rr", List.of(real(12, 1))),
                  SampleServices.of(DNS, "rr", List.of(real(13, 1))))));
      assertThat(s.tcp(20000, SYN)).isEqualTo(11);
      assertThat(s.udp(20000)).isEqualTo(13);
    }
  }

  @Test
  void anotherSchedulerKeepsTheConnections() {
    try (Subject s = open()) {
      s.apply(web("rr", 3, 1));
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      s.apply(web("wrr", 3, 1));
      assertThat(syns(s, 20100, 4)).containsExactly(11, 11, 12, 11);
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
    }
  }

  @Test
  void settingsAreThoseOfTheLastConfiguration() {
    try (Subject s = open()) {
      s.apply(web("rr", 1, 1));
      assertThat(s.tcp(20000, ACK)).isEqualTo(PASSED);
      var sloppy = new LvsSetting("sloppy_tcp", 1);
      var timeout = new LvsSetting("timeout_tcp", 100);
      s.plane().configure(new PlaneSpec(List.of(sloppy, timeout), 1, 2, 32));
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
      assertThat(s.plane().timeouts()).isEqualTo(new ServiceTable.Timeouts(100, 120, 300));
      s.plane().configure(PlaneSpec.NONE);
      assertThat(s.plane().timeouts()).isEqualTo(ServiceTable.Timeouts.IPVS_DEFAULTS);
      assertThat(s.tcp(20001, ACK)).isEqualTo(PASSED);
    }
  }

  @Test
  void aPersistentClientStaysAtWeightZeroAndLeavesADrainedServer() {
    try (Subject s = open()) {
      s.apply(persistent(real(11, 1), real(12, 1)));
      assertThat(syns(s, 20000, 3)).containsExactly(12, 12, 12);
      s.apply(persistent(real(11, 1), real(12, 0)));
      assertThat(s.tcp(20100, SYN)).isEqualTo(12);
      assertThat(s.tcp(20100, ACK)).isEqualTo(12);
      s.apply(persistent(real(11, 1), real(12, 1).withExclusion(ServiceTable.Exclusion.DRAINED)));
      assertThat(s.tcp(20200, SYN)).isEqualTo(11);
      assertThat(s.tcp(20100, ACK)).isEqualTo(12);
    }
  }

  private static ServiceTable persistent(Real... reals) {
    var persistence = new ServiceTable.Persistence(60, 24);
    return new ServiceTable(
        List.of(
            new ServiceTable.Service(
                WEB,
                ServiceTable.Scheduling.of("rr"),
                persistence,
                Features.NONE,
                List.of(reals))));
  }

  @Test
  void aServerAtItsUpperThresholdGetsNothingNew() {
    try (Subject s = open()) {
      Real limited = SampleServers.of(real(12, 1).key(), 1, ForwardingMethod.DR, 1, 0);
      s.apply(table(WEB, "rr", List.of(real(11, 1), limited)));
      assertThat(s.tcp(20000, SYN)).isEqualTo(12);
      assertThat(s.tcp(20000, ACK)).isEqualTo(12);
      assertThat(syns(s, 20100, 3)).containsExactly(11, 11, 11);
    }
  }

  @Test
  void everySchedulerForwardsOrIsNamedWithARemedy() {
    try (Subject s = open()) {
      int port = 20000;
      for (SchedulerKind kind : SchedulerKind.values()) {
        ServiceTable table = web(kind.label(), 100);
        s.apply(ServiceTable.empty());
        try {
          s.apply(table);
        } catch (PlaneException _) {
          assertThat(s.plane().unsupportedServices(table))
              .singleElement()
              .satisfies(u -> {
                assertThat(u.reason()).contains(kind.label());
                assertThat(u.remedy()).contains("lb_algo");
              });
          // The one that IPVS lacks, and the one that Debian does not build.
          assertThat(kind).isIn(SchedulerKind.MAGLEV, SchedulerKind.TWOS);
          continue;
        }
        assertThat(s.tcp(port++, SYN)).as(kind.label()).isEqualTo(11);
      }
    }
  }

  @Test
  void whatNoPlaneCarriesIsNamedWithARemedy() {
    try (Subject s = open()) {
      var ipv6 =
          new Real(new RealKey(InetAddress.ofLiteral("fd00::1"), 80), 1, ForwardingMethod.DR);
      assertThat(s.plane().unsupportedServices(web("rr", 1))).isEmpty();
      assertThat(s.plane().unsupportedServices(table(WEB, "rr", List.of(ipv6))))
          .singleElement()
          .satisfies(u -> assertThat(u.remedy()).contains("TUN"));
      assertThat(s.plane().unsupportedServices(table(key(Protocol.TCP, 0), "rr", reals(1))))
          .singleElement()
          .satisfies(u -> assertThat(u.remedy()).contains("persistence_timeout"));
    }
  }
}
