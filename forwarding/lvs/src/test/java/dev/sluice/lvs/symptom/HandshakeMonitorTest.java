package dev.sluice.lvs.symptom;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane.Handshakes;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** A service with two servers that is looked at once a second. */
class HandshakeMonitorTest {
  private static final long SECOND = 1_000_000_000L;
  private static final VirtualServer.Key SERVICE =
      new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.1"), 80, Protocol.TCP, 0);

  private final Server a = new Server(1);
  private final Server b = new Server(2);
  private ForwardingMethod method = ForwardingMethod.DR;
  private long now = -7 * SECOND;
  private HandshakeMonitor judge = HandshakeMonitor.initial(now);

  /** A server's totals, as the plane counts them. */
  private static final class Server {
    final RealKey key;
    long opened;
    long completed;
    long refused;
    long received;
    long answered;
    long lasting;
    long retries;
    long noPort;

    Server(int n) {
      key = new RealKey(InetAddress.ofLiteral("10.0.0." + n), 80);
    }

    /** Connections whose clients get an answer. */
    Server serves(int connections) {
      opened += connections;
      completed += connections;
      received += 6L * connections;
      answered += 5L * connections;
      lasting = connections;
      return this;
    }

    /** Connections of which nothing comes. */
    Server fails(int connections) {
      opened += connections;
      received += connections;
      return this;
    }

    Handshakes totals() {
      return new Handshakes(
          key, opened, completed, refused, received, answered, lasting, retries, noPort);
    }
  }

  private List<Symptom> look(Server... servers) {
    now += SECOND;
    List<Handshakes> totals = new ArrayList<>();
    for (Server s : servers) {
      totals.add(s.totals());
    }
    judge = judge.onCounters(SERVICE, method, totals, now);
    return judge.symptoms();
  }

  private List<Symptom> look() {
    return look(a, b);
  }

  private List<Symptom> wait(int seconds) {
    List<Symptom> last = List.of();
    for (int i = 0; i < seconds; i++) {
      last = look();
    }
    return last;
  }

  @Test
  void fiveConnectionsOfWhichNoneIsCompletedAreASign() {
    look();
    for (int i = 0; i < 2; i++) {
      a.fails(1);
      assertThat(look()).isEmpty();
      b.fails(1);
      assertThat(look()).isEmpty();
    }
    a.fails(1);
    look();
    assertThat(look())
        .singleElement()
        .isInstanceOfSatisfying(
            Symptom.Unanswered.class,
            s -> {
              assertThat(s.scope().all()).isTrue();
              assertThat(s.scope().servers()).containsExactly(a.key, b.key);
              assertThat(s.tried().connections()).isEqualTo(5);
            });
    // It stays while nobody asks, and goes when somebody is served.
    assertThat(wait(300)).hasSize(1);
    a.serves(1);
    assertThat(look()).isEmpty();
  }

  /** Failures during a symptom are explained, and say nothing about strangers among the clients. */
  @Test
  void aSecondTroubleIsSeenAsSoonAsTheFirst() {
    long first = secondsUntilASign();
    assertThat(secondsUntilASign()).isEqualTo(first);
    assertThat(secondsUntilASign()).isEqualTo(first);
  }

  /** After ten good seconds; the trouble then lasts for half a minute. */
  private long secondsUntilASign() {
    for (int i = 0; i < 10; i++) {
      a.serves(3);
      look();
    }
    assertThat(judge.symptoms()).isEmpty();
    long seconds = 0;
    for (int i = 0; i < 30; i++) {
      a.fails(3);
      seconds += look().isEmpty() ? 1 : 0;
    }
    assertThat(judge.symptoms()).hasSize(1);
    return seconds;
  }

  /** Ten thousand services are not looked at each second: only those that something happens to. */
  @Test
  void eventDrivenSamplingGivesTheSameResult() {
    for (int seed = 0; seed < 200; seed++) {
      var random = new Random(seed);
      method = random.nextBoolean() ? ForwardingMethod.NAT : ForwardingMethod.DR;
      var one = new Server(1);
      var other = new Server(2);
      now = random.nextLong();
      judge = HandshakeMonitor.initial(now);
      look(one, other);
      HandshakeMonitor sleeper = judge.compact();
      List<Handshakes> seen = List.of(one.totals(), other.totals());
      boolean awake = false;
      for (int second = 0; second < 400; second++) {
        if (random.nextInt(20) == 0) {
          Server asked = random.nextBoolean() ? one : other;
          var _ = random.nextInt(3) == 0 ? asked.serves(5) : asked.fails(1 + random.nextInt(6));
        }
        List<Symptom> signs = look(one, other);
        List<Handshakes> totals = List.of(one.totals(), other.totals());
        if (awake || !totals.equals(seen)) {
          sleeper = awake ? sleeper : sleeper.resumeAt(now - SECOND);
          sleeper = sleeper.onCounters(SERVICE, method, totals, now);
          awake = !sleeper.isIdle();
          sleeper = awake ? sleeper : sleeper.compact();
        }
        seen = totals;
        assertThat(sleeper.symptoms()).as("seed %d, second %d", seed, second).isEqualTo(signs);
        assertThat(sleeper.isEjected(one.key)).isEqualTo(judge.isEjected(one.key));
      }
    }
  }

  /** One client goes away without a word while another sends much, and then resets. */
  @Test
  void packetsOfOlderConnectionsDoNotComeBack() {
    look(a);
    a.serves(1);
    look(a);
    a.fails(1);
    a.received += 40;
    a.lasting = 0;
    wait(20, a);
    assertThat(judge.isEjected(a.key)).isFalse();
    assertThat(judge.symptoms()).isEmpty();
  }

  private void wait(int seconds, Server only) {
    for (int i = 0; i < seconds; i++) {
      look(only);
    }
  }

  @Test
  void pendingHandshakesAreNoSymptom() {
    look();
    for (int i = 0; i < 50; i++) {
      // Every answer takes a second.
      a.fails(100);
      b.fails(100);
      assertThat(look()).isEmpty();
      a.completed += 100;
      b.completed += 100;
      assertThat(look()).isEmpty();
    }
  }

  @Test
  void aFloodIsNoSignWhileOthersAreServed() {
    look();
    var random = new Random(3);
    for (int i = 0; i < 600; i++) {
      a.fails(1000 + random.nextInt(500)).serves(random.nextInt(3));
      b.fails(1000 + random.nextInt(500)).serves(random.nextInt(3));
      assertThat(look()).isEmpty();
    }
  }

  /** A service that nobody asks meanwhile, or that was asked a moment ago. */
  @Test
  void aFloodIsNoSignWhereNobodyElseAsks() {
    method = ForwardingMethod.NAT;
    look();
    a.serves(1);
    look();
    for (int i = 0; i < 90; i++) {
      a.fails(i < 10 ? 300 : 0);
      a.answered += 300;
      assertThat(look()).isEmpty();
    }
    // Clients who wait are seen in the midst of one.
    for (int i = 0; i < 5; i++) {
      a.fails(300);
      a.received += 4;
      look();
    }
    assertThat(judge.symptoms()).hasSize(1);
  }

  /** A refused client does not repeat its SYN, and the director does not see the reset. */
  @Test
  void manyClientsThatDirectRoutingRefusesAreReportedIfAProbeConfirmsIt() {
    method = ForwardingMethod.DR;
    look();
    for (int i = 0; i < 5; i++) {
      a.fails(300);
      b.fails(300);
      look();
    }
    assertThat(judge.symptoms())
        .singleElement()
        .matches(sign -> sign.isConfirmed(true) && !sign.isConfirmed(false));
  }

  /** The gateway is taken away while connections are open. */
  @Test
  void answersThatHaveEndedAreNone() {
    method = ForwardingMethod.NAT;
    look();
    a.serves(20);
    look();
    a.answered += 40;
    a.fails(3);
    look();
    for (int i = 0; i < 6; i++) {
      a.fails(2);
      look();
    }
    assertThat(judge.symptoms())
        .singleElement()
        .isInstanceOfSatisfying(Symptom.Unanswered.class, s -> assertThat(s.silent()).isTrue());
  }

  @Test
  void occasionalStrayClientsAreNoSymptom() {
    look();
    for (int i = 0; i < 50; i++) {
      a.fails(1);
      assertThat(wait(40)).isEmpty();
    }
  }

  @Test
  void oneServerThatServesNobodyIsNamed() {
    wait(2);
    List<Symptom> found = List.of();
    for (int i = 0; i < 8; i++) {
      a.serves(1);
      b.fails(1);
      found = look();
    }
    assertThat(found)
        .singleElement()
        .isInstanceOfSatisfying(
            Symptom.Unanswered.class,
            s -> {
              assertThat(s.scope().all()).isFalse();
              assertThat(s.scope().servers()).containsExactly(b.key);
            });
    b.serves(1);
    assertThat(look()).isEmpty();
  }

  @Test
  void aScannerIsNoFaultUntilClientsWaitOrTheServerFails() {
    for (ForwardingMethod each : ForwardingMethod.values()) {
      method = each;
      judge = HandshakeMonitor.initial(now);
      look();
      a.fails(10);
      a.received += 10; // its resets
      a.answered += each.translates() ? 10 : 0;
      Symptom scan = wait(5).getFirst();
      assertThat(scan.isConfirmed(false)).as("%s", each).isFalse();
      assertThat(scan.isConfirmed(true)).isTrue();
      a.received++;
      a.retries++;
      assertThat(look().getFirst().isConfirmed(false)).isTrue();
    }
  }

  /** With wlc one connection that hangs outweighs 256 that have ended. */
  @Test
  void aServerThatTheSchedulerAvoidsIsSuspected() {
    look();
    b.fails(1);
    for (int i = 0; i < 120; i++) {
      a.serves(7);
      List<Symptom> found = look();
      if (i > 2) {
        assertThat(found)
            .singleElement()
            .isInstanceOfSatisfying(
                Symptom.Unanswered.class,
                s -> assertThat(s.scope().servers()).containsExactly(b.key));
        assertThat(found.getFirst().isConfirmed(true)).isTrue();
        assertThat(found.getFirst().isConfirmed(false)).isFalse();
      }
    }
    b.serves(1);
    assertThat(look()).isEmpty();
  }

  @Test
  void repliesThroughTheDirectorGiveMoreDetail() {
    method = ForwardingMethod.NAT;
    look();
    a.fails(9);
    look();
    assertThat(wait(3))
        .singleElement()
        .isInstanceOfSatisfying(Symptom.Unanswered.class, s -> assertThat(s.silent()).isTrue());
    a.answered += 9;
    assertThat(look()).singleElement().isInstanceOf(Symptom.Unfinished.class);
    a.refused += 9;
    assertThat(look()).singleElement().isInstanceOf(Symptom.Refused.class);
  }

  @Test
  void loopedPacketsTakeTheServerOut() {
    look();
    a.fails(1);
    a.received += 31;
    assertThat(look())
        .singleElement()
        .isInstanceOfSatisfying(
            Symptom.Returning.class,
            s -> {
              assertThat(s.scope().servers()).containsExactly(a.key);
              assertThat(s.tried()).isNotNull();
            });
    assertThat(judge.isEjected(a.key)).isTrue();
    assertThat(judge.isEjected(b.key)).isFalse();
    wait(9);
    assertThat(judge.isEjected(a.key)).isTrue();
    // On trial it stays named; out again for longer where it is as before.
    assertThat(wait(1)).hasSize(1);
    assertThat(judge.isEjected(a.key)).isFalse();
    a.fails(1);
    a.received += 31;
    look();
    wait(19);
    assertThat(judge.isEjected(a.key)).isTrue();
    look();
    assertThat(judge.isEjected(a.key)).isFalse();
    a.serves(1);
    assertThat(look()).isEmpty();
  }

  @Test
  void clientRetriesAreNoLoop() {
    look();
    a.fails(3);
    for (int i = 0; i < 120; i++) {
      a.received += i % 10 == 0 ? 3 : 0;
      look();
      assertThat(judge.hasEjectedServers()).isFalse();
    }
  }

  @Test
  void repeatedSynsOfOlderConnectionsAreNoLoop() {
    a.fails(20);
    look();
    a.fails(1);
    a.received += 20;
    a.retries += 20;
    look();
    assertThat(judge.hasEjectedServers()).isFalse();
  }

  @Test
  void serversThatComeAndGoHideNothing() {
    look();
    a.fails(6);
    wait(4);
    assertThat(judge.symptoms()).hasSize(1);
    assertThat(look(a)).hasSize(1);
    assertThat(look(a, b)).hasSize(1);
    // Counters that restart are no answer, and no question.
    a.opened = 0;
    a.received = 0;
    assertThat(look()).isEmpty();
  }

  @Test
  void synsWithoutALocalPortAreNotBlamedOnTheServer() {
    method = ForwardingMethod.FULLNAT;
    look(a);
    look(a.serves(535));
    a.fails(8).noPort += 16;
    look(a);
    look(a);
    assertThat(look(a))
        .singleElement()
        .isInstanceOfSatisfying(Symptom.NoPort.class, s -> assertThat(s.dropped()).isEqualTo(16));
    assertThat(look(a.serves(100))).isEmpty();

    // Neither earlier drops nor a stray one excuse a server that does not answer.
    a.fails(8).noPort++;
    look(a);
    look(a);
    assertThat(look(a)).singleElement().isInstanceOf(Symptom.Unanswered.class);
  }
}
