package dev.sluice.sync.driver;

import static dev.sluice.sync.driver.Node.until;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.ConnectionStore.InsertResult;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.PlaneSyncSettings.CookieKey;
import dev.sluice.lvs.connection.SipHashKey;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ClientArrivalReport;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.DesiredSyncConfig;
import dev.sluice.sync.DirectorHealthReport;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncEvent;
import dev.sluice.sync.SyncSnapshot.Stage;
import dev.sluice.sync.codec.SyncMessage;
import dev.sluice.sync.key.KeyRotation;
import dev.sluice.sync.machine.ConnectedReceivers;
import dev.sluice.sync.machine.SyncTiming;
import dev.sluice.sync.machine.VersionNegotiation;
import dev.sluice.sync.simulation.MemoryStore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SyncDriverTest {
  private static final String ONE = "127.0.27.1";
  private static final String TWO = "127.0.27.2";

  @TempDir static Path folder;
  private static Path key;
  private static Path otherKey;

  private final List<AutoCloseable> open = new ArrayList<>();
  private int port;

  @BeforeAll
  static void keys() throws IOException {
    key = folder.resolve("key");
    otherKey = folder.resolve("other");
    KeyRotation.create(key);
    KeyRotation.create(otherKey);
  }

  /**
   * The kernel gives a bound port to nobody else, but a server with SO_REUSEADDR may listen on it.
   */
  @BeforeEach
  void reservePort() throws IOException {
    var socket = new Socket();
    open.add(socket);
    socket.setReuseAddress(true);
    socket.bind(new InetSocketAddress(0));
    port = socket.getLocalPort();
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable one : open) {
      one.close();
    }
  }

  private Node node(String own, long table) {
    var node = new Node(own, new MemoryStore(table));
    open.add(node);
    return node;
  }

  private static MemoryStore fill(Node node, int from, int to) {
    for (int client = from; client < to; client++) {
      node.store.packet(client, 1);
    }
    return node.store;
  }

  @Test
  void eachKnowsWhatTheOtherHas() {
    Node one = node(ONE, 1);
    Node two = node(TWO, 1);
    fill(one, 0, 10_000);
    fill(two, 10_000, 30_000);
    one.with(key, port, TWO);
    two.with(key, port, ONE);
    until("in step", () -> one.inStep() && two.inStep());
    assertThat(one.store.all()).hasSize(30_000).isEqualTo(two.store.all());
    until("its event", () -> !one.heard(SyncEvent.InStep.class).isEmpty());
    assertThat(one.heard(SyncEvent.InStep.class)).hasSize(1);
    assertThat(one.heard(SyncEvent.InStep.class).getFirst().snapshot()).isTrue();
    assertThat(one.heard(SyncEvent.Warning.class)).isEmpty();

    for (int round = 2; round < 5; round++) {
      for (int client = 5; client < 10_000; client += 1_000) {
        one.store.packet(client, round);
      }
      until("changes", () -> one.store.all().equals(two.store.all()));
    }
    until("confirmed", () -> one.peer().outbound().stage() == Stage.IN_STEP);
    assertThat(one.peer().outbound().connections()).isBetween(10_030L, 40_030L);
    assertThat(one.peer().outbound().behind()).isNotNull();
  }

  @Test
  void theStoreDoesWhatIsDueAlthoughThePeerIsGone() {
    Node one = node(ONE, 1).with(key, port, TWO);

    until("several ticks", () -> one.store.ticks.get() > 2);
  }

  @Test
  void aSummaryAndItsEndAreReportedAsChanges() {
    Node one = node(ONE, 1).with(key, port, TWO);
    Node two = node(TWO, 1).with(key, port, ONE);
    for (long question = 1; question < 3; question++) {
      var health = new DirectorHealthReport(Set.of(), question, Set.of(), List.of());
      var summary =
          new DirectorSummary(
              "two",
              false,
              false,
              DirectorSummary.SyncDaemon.UNKNOWN,
              List.of(),
              Set.of(),
              null,
              "north",
              SiteDrainCommands.NONE,
              health,
              null,
              null,
              null,
              null,
              null,
              ClientArrivalReport.NONE,
              List.of(),
              List.of(),
              null);
      two.driver.publishSummary(summary);
      until("the summary", () -> summary.equals(one.peer().summary()));
    }
    two.close();
    assertThat(two.shown.peers()).isEmpty();
    until("it is absent", () -> one.peer().absence() != null);
    assertThat(one.peer().site()).isEqualTo("north");
    assertThat(one.peer().summary()).isNull();
    assertThat(one.peer().inbound().stage()).isEqualTo(Stage.APART);
  }

  @Test
  void anybodyWithTheKeyCanAskForTheSummary() {
    Node two = node(TWO, 1).with(key, port, ONE);
    two.driver.publishSummary(inSite("north"));
    InetAddress address = InetAddress.ofLiteral(TWO);
    until(
        "an answer",
        () ->
            PeerSummaryClient.fetchSummary(key, address, port)
                .filter(s -> "north".equals(s.site()))
                .isPresent());
    assertThat(PeerSummaryClient.fetchSummary(otherKey, address, port)).isEmpty();
    assertThat(PeerSummaryClient.fetchSummary(key, InetAddress.ofLiteral(ONE), port)).isEmpty();
  }

  @Test
  void aRestartedDirectorGetsAllBack() {
    Node one = node(ONE, 1).with(key, port, TWO);
    Node two = node(TWO, 1).with(key, port, ONE);
    fill(one, 0, 5_000);
    until("taken", () -> two.store.size() == 5_000);
    one.close();
    until("noticed", () -> !two.heard(SyncEvent.PeerLost.class).isEmpty());

    Node again = node(ONE, 1).with(key, port, TWO);
    until("taken back", () -> again.store.size() == 5_000);
    until("both in step", () -> again.inStep() && two.inStep());
    again.store.packet(1, 9);
    until("news", () -> two.store.all().equals(again.store.all()));
  }

  @Test
  void aPeerThatWasApartGetsOnlyWhatItMissed() {
    var cable = new Cable();
    Node one = node(ONE, 1).with(key, port, TWO);
    Node two = new Node(TWO, new MemoryStore(1), cable::plug);
    open.add(two);
    // Filled first, so that the status that says "in step" has counted them all.
    fill(one, 0, 5_000);
    two.with(key, port, ONE);
    until("taken", () -> two.store.size() == 5_000 && two.inStep());
    long before = two.peer().inbound().connections();
    for (int cut = 2; cut < 6; cut++) {
      int number = cut;
      one.store.packet(1, number);
      cable.cut();
      until("noticed", () -> two.heard(SyncEvent.PeerLost.class).size() == number - 1);
      until("in step again", () -> two.heard(SyncEvent.InStep.class).size() == number);
      until("no gap", () -> two.store.all().equals(one.store.all()));
      assertThat(two.heard(SyncEvent.InStep.class).getLast().snapshot()).isFalse();
    }
    assertThat(two.peer().inbound().connections() - before).isLessThan(20);
  }

  private static DirectorSummary inSite(String site) {
    return new DirectorSummary(
        "lb",
        false,
        false,
        DirectorSummary.SyncDaemon.UNKNOWN,
        List.of(),
        Set.of(),
        null,
        site,
        SiteDrainCommands.NONE,
        null,
        null,
        null,
        null,
        null,
        null,
        ClientArrivalReport.NONE,
        List.of(),
        List.of(),
        null);
  }

  @Test
  void recordsGoOnlyToDirectorsOfTheSameSite() {
    Node one = node(ONE, 1).with(key, port, TWO);
    Node two = node(TWO, 1).with(key, port, ONE);
    one.driver.publishSummary(inSite("east"));
    two.driver.publishSummary(inSite("east"));
    until("a recipient", () -> one.store.recording().recipients().size() == 1);
    until("the other", () -> two.store.recording().recipients().size() == 1);
    PlaneSyncSettings first = one.store.recording();
    PlaneSyncSettings second = two.store.recording();
    assertThat(first.recipients().getFirst().port()).isEqualTo(port);
    assertThat(first.recipients().getFirst().key())
        .isNotEqualTo(second.recipients().getFirst().key());
    assertThat(first.cookieKeys()).hasSize(1).isEqualTo(second.cookieKeys());

    two.driver.publishSummary(inSite("west"));
    until("no recipient", () -> one.store.recording().recipients().isEmpty());
    assertThat(one.store.recording().syncEnabled()).isTrue();
    one.driver.apply(null);
    assertThat(one.store.recording()).isEqualTo(PlaneSyncSettings.OFF);
  }

  /** Stands between a director and its peers, and can break their connections. */
  private static final class Cable {
    private volatile @Nullable Socket last;

    PeerTls plug(Path file) throws IOException {
      PeerTls tls = PeerTls.of(file);
      return new PeerTls() {
        @Override
        public Socket client(Socket connected) throws IOException {
          last = connected;
          return tls.client(connected);
        }

        @Override
        public Socket server(Socket accepted) throws IOException {
          return tls.server(accepted);
        }

        @Override
        public boolean accepts(Socket secured) {
          return tls.accepts(secured);
        }

        @Override
        public @Nullable SipHashKey recordKey(Socket secured, long channel) {
          return tls.recordKey(secured, channel);
        }

        @Override
        public List<CookieKey> cookieKeys() {
          return tls.cookieKeys();
        }

        @Override
        public List<byte[]> advertKeys() {
          return List.of();
        }

        @Override
        public String warning() {
          return tls.warning();
        }
      };
    }

    void cut() {
      PeerLink.close(Objects.requireNonNull(last));
    }
  }

  @Test
  void anotherKeyIsRefusedOnBothSides() throws IOException {
    Node one = node(ONE, 1).with(key, port, TWO);
    Node two = node(TWO, 1).with(otherKey, port, ONE);
    fill(one, 0, 10);
    until(
        "refused",
        () ->
            !one.heard(SyncEvent.PeerRefused.class).isEmpty()
                && !two.heard(SyncEvent.PeerRefused.class).isEmpty());
    assertThat(one.heard(SyncEvent.PeerRefused.class).toString()).contains("key");
    until("the reason", () -> two.peer().inbound().reason().contains("key"));
    assertThat(two.store.size()).isZero();

    two.with(key, port, ONE);
    until("in step", () -> two.inStep());
    assertThat(two.store.size()).isEqualTo(10);
  }

  @Test
  void aDroppedKeyEndsTheConnection() throws IOException {
    Path changing = folder.resolve("changing");
    Files.copy(key, changing);
    Node one = node(ONE, 1).with(changing, port, TWO);
    Node two = node(TWO, 1).with(key, port, ONE);
    until("in step", () -> one.inStep() && two.inStep());
    KeyRotation.add(changing);
    one.with(changing, port, TWO);
    KeyRotation.dropOld(changing);
    one.with(changing, port, TWO);
    until("apart", () -> !one.inStep() && !two.inStep());
    until("refused", () -> two.peer().inbound().reason().contains("key"));
    until("its event", () -> !two.heard(SyncEvent.PeerLost.class).isEmpty());
    assertThat(two.heard(SyncEvent.PeerLost.class)).as("not when one was added").hasSize(1);
  }

  @Test
  void aPortInUseIsReportedWithItsOwnerAndRetried() throws IOException {
    Process holder =
        new ProcessBuilder(
                "perl",
                "-MIO::Socket::INET",
                "-e",
                "$s = IO::Socket::INET->new(LocalAddr => $ARGV[0], LocalPort => $ARGV[1],"
                    + " ReuseAddr => 1, Listen => 1); $| = 1; print \"here\\n\"; sleep 100",
                ONE,
                Integer.toString(port))
            .start();
    open.add(holder::destroyForcibly);
    assertThat(holder.inputReader().readLine()).isEqualTo("here");
    Node one = node(ONE, 1).with(key, port, TWO);
    Node two = node(TWO, 1).with(key, port, ONE);
    assertThat(one.driver.snapshot().fault()).asString().contains("has TCP port " + port);
    until("one takes all the same", () -> one.inStep());
    until("a warning", () -> !one.heard(SyncEvent.Warning.class).isEmpty());
    assertThat(one.driver.snapshot().fault())
        .asString()
        .startsWith("perl (process " + holder.pid() + ") has TCP port " + port);
    holder.destroyForcibly();
    until("two takes", () -> two.inStep());
    until("no fault", () -> one.driver.snapshot().fault() == null);
    assertThat(one.heard(SyncEvent.Warning.class)).hasSize(1);
  }

  @Test
  void aMissingKeyIsReportedAndFoundLater() throws IOException {
    Path late = folder.resolve("late");
    Node one = node(ONE, 1).with(late, port, TWO);
    Node two = node(TWO, 1).with(key, port, ONE);
    until("the fault", () -> String.valueOf(one.shown.fault()).contains(late.toString()));
    until("one warning", () -> one.heard(SyncEvent.Warning.class).size() == 1);
    Files.copy(key, late);
    until("in step", () -> one.inStep() && two.inStep());
    until("no fault", () -> one.driver.snapshot().fault() == null);
  }

  @Test
  void directorsWaitForEachOthersPlanes() {
    Node one = node(ONE, 1);
    Node two = node(TWO, 1);
    one.store.forwards(false);
    two.store.forwards(false);
    one.with(key, port, TWO);
    two.with(key, port, ONE);
    until("tried", () -> one.peer().connectAttempted() && two.peer().connectAttempted());
    fill(one, 0, 100).forwards(true);
    until("still waits", () -> one.peer().inbound().reason().contains("forwards nothing yet"));
    assertThat(two.inStep()).isFalse();
    two.store.forwards(true);
    until("in step", () -> one.inStep() && two.inStep());
    assertThat(two.store.size()).isEqualTo(100);
  }

  @Test
  void itsOwnAddressAmongThePeersDoesNoHarm() {
    Node one = node(ONE, 1).with(key, port, ONE, TWO);
    Node two = node(TWO, 1).with(key, port, ONE, TWO);
    until("in step", () -> two.inStep());
    until("it is not its own peer", () -> one.shown.peers().size() == 1 && one.inStep());
    assertThat(one.events).noneMatch(SyncEvent.PeerRefused.class::isInstance);
  }

  @Test
  void aDirectorWithoutAPeerLineIsNamedUntilItHasOne() {
    Node one = node(ONE, 1).with(key, port);
    Node _ = node(TWO, 1).with(key, port, ONE);
    until("it is named", () -> one.unnamed.size() == 1);
    Node _ = one.with(key, port, TWO);
    until("it is a peer", () -> one.inStep() && one.unnamed.isEmpty());
  }

  @Test
  void unknownClientsDoNotLockOutAPeer() throws IOException {
    Node one = node(ONE, 1).with(key, port, TWO);
    for (int i = 0; i < 100; i++) {
      var stranger = new Socket(InetAddress.ofLiteral(ONE), port);
      open.add(stranger);
    }
    Node two = node(TWO, 1).with(key, port, ONE);
    until("in step", () -> two.inStep());
    assertThat(one.heard(SyncEvent.PeerRefused.class)).hasSizeLessThan(5);
  }

  /** Connects as another director, which says hello and what it knows, and nothing more. */
  private PeerLink director(long number) throws IOException {
    var socket = new Socket(InetAddress.ofLiteral(ONE), port);
    open.add(socket);
    var link = new PeerLink(socket, PeerTls.of(key).client(socket));
    link.send(VersionNegotiation.createHello(number));
    assertThat(link.read(SyncTiming.ACK_TIMEOUT_NANOS)).isInstanceOf(SyncMessage.Hello.class);
    link.send(SyncMessage.Ack.NOTHING);
    return link;
  }

  @Test
  void aPeerThatStopsReadingIsGivenUp() throws IOException {
    Node one = node(ONE, 1);
    fill(one, 0, 1_000_000);
    one.with(key, port, "127.0.0.1");
    PeerLink _ = director(5);
    until("it gets the connections", () -> one.peer().outbound().stage() == Stage.SNAPSHOT);
    until("given up", () -> one.peer().outbound().stage() == Stage.APART);
    assertThat(one.peer().outbound().reason()).isEqualTo("it read nothing for 10 s");

    Node two = node(TWO, 1).with(key, port, ONE);
    until("others are served", () -> two.store.size() == 1_000_000);
  }

  private static void confirmRound(PeerLink link) throws IOException {
    SyncMessage first = link.read(SyncTiming.ACK_TIMEOUT_NANOS);
    while (first instanceof SyncMessage.NotReady) {
      first = link.read(SyncTiming.ACK_TIMEOUT_NANOS);
    }
    var round = (SyncMessage.Round) first;
    SyncMessage next = link.read(SyncTiming.ACK_TIMEOUT_NANOS);
    while (next instanceof SyncMessage.Clock || next instanceof SyncMessage.WallClock) {
      next = link.read(SyncTiming.ACK_TIMEOUT_NANOS);
    }
    assertThat(next).isInstanceOf(SyncMessage.RoundEnd.class);
    link.send(new SyncMessage.Ack(round.tableId(), round.upToScan()));
  }

  /** A silent director would lose its slot while a busy machine is still connecting the others. */
  private static void confirmAllRounds(PeerLink link) {
    try {
      while (true) {
        confirmRound(link);
      }
    } catch (IOException _) {
      // The test has closed or replaced the connection.
    }
  }

  @Test
  void theNumberOfReceiversIsLimited() throws IOException {
    Node one = node(ONE, 1).with(key, port, TWO);
    for (int i = 1; i <= ConnectedReceivers.MAX_RECEIVERS; i++) {
      PeerLink link = director(i);
      confirmRound(link); // shows that it has its slot
      Thread _ = Thread.ofVirtual().start(() -> confirmAllRounds(link));
    }
    Node two = node(TWO, 1).with(key, port, ONE);
    until("refused", () -> two.peer().inbound().reason().contains("which is the maximum"));
    assertThat(two.inStep()).isFalse();
    // A director that connects again takes its own place.
    assertThat(director(ConnectedReceivers.MAX_RECEIVERS).read(SyncTiming.ACK_TIMEOUT_NANOS))
        .isInstanceOf(SyncMessage.Round.class);
    assertThat(one.heard(SyncEvent.Warning.class)).isEmpty();
  }

  /** A fault of the store is reported, and ends nothing else. */
  @Test
  void anInternalErrorIsReportedOnceAndContained() {
    var fails = new AtomicBoolean(true);
    Node one = node(ONE, 1);
    ConnectionTableAccess broken =
        new ConnectionTableAccess() {
          @Override
          public @Nullable ConnectionStore store() {
            if (fails.get()) {
              throw new IllegalStateException("on purpose");
            }
            return one.store;
          }

          @Override
          public InsertResult insert(List<SyncedConnection> connections) {
            return one.store.insert(connections);
          }
        };
    var events = new CopyOnWriteArrayList<SyncEvent>();
    var driver =
        new SyncDriver(broken, events::add, () -> {}, PeerTls::of, InetAddress.ofLiteral(ONE));
    open.add(driver);
    driver.apply(new DesiredSyncConfig(key, port, List.of(InetAddress.ofLiteral(TWO))));
    fill(one, 0, 100);
    Node two = node(TWO, 1).with(key, port, ONE);
    until("a warning", () -> events.stream().anyMatch(SyncEvent.Warning.class::isInstance));
    fails.set(false);
    until("in step", () -> two.inStep());
    assertThat(two.store.size()).isEqualTo(100);
    assertThat(events.stream().filter(SyncEvent.Warning.class::isInstance)).hasSize(1);
  }

  /** Each report costs the director a round. */
  @Test
  @Tag("rest")
  void aBusyLinkReportsItsProgressOnlyEveryFewSeconds() {
    Node one = node(ONE, 1).with(key, port, TWO);
    Node two = node(TWO, 1).with(key, port, ONE);
    until("in step", two::inStep);
    var clients = new AtomicInteger();
    until(
        "ten rounds without a report",
        () -> {
          long shown = two.peer().inbound().connections();
          for (int round = 0; round < 10; round++) {
            one.store.packet(clients.incrementAndGet(), 1);
            until("the change", () -> two.store.size() == clients.get());
          }
          return two.peer().inbound().connections() == shown;
        });
    until("a report after all", () -> two.peer().inbound().connections() >= clients.get());
  }

  @Test
  void aScannerIdlesAndWakesAndOutlivesAnError() {
    Node one = node(ONE, 1).with(key, port, TWO);
    Node two = node(TWO, 1).with(key, port, ONE);
    until("in step", two::inStep);
    var firstSeen = new HashMap<Long, Long>();
    until(
        "a long pause between two looks",
        () -> {
          long now = System.nanoTime();
          return now - firstSeen.computeIfAbsent(one.store.looks(), _ -> now) > 800_000_000L;
        });
    long looks = one.store.looks();
    until("a sign of life", () -> one.store.looks() > looks);

    one.store.failOnce();
    one.store.packet(1, 1);

    until("the change", () -> two.store.size() == 1);
  }
}
