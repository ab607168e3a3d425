package dev.sluice.sync.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.KernelConnection;
import dev.sluice.lvs.connection.KernelConnectionTable;
import dev.sluice.lvs.connection.SyncedConnection;
import java.net.InetAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class KernelConnectionStoreTest {
  private static final ServiceTable SERVICES =
      SyncRecordings.table(
          List.of("-A -t 10.0.0.1:80 -s rr -p 600", "-a -t 10.0.0.1:80 -r 10.1.0.1:80 -g"));

  private static final VirtualServer.Key WEB = SERVICES.services().getFirst().key();

  /** The remaining time of an established connection that has just had a packet. */
  private static final int FRESH = 900;

  private static final int IDLE = 600;

  private final Kernel kernel = new Kernel();
  private final AtomicLong clock = new AtomicLong();
  private final ConnectionStore store =
      new KernelConnectionStore(kernel, 1, clock::get, Runnable::run);

  private static final class Kernel implements KernelConnectionTable {
    final List<KernelConnection> entries = new ArrayList<>();
    final List<KernelConnection> omittedOnce = new ArrayList<>();
    final List<byte[]> outbound = new ArrayList<>();
    final List<byte[]> inbound = new ArrayList<>();
    boolean losesMessages;

    @Override
    public ServiceTable services() {
      return SERVICES;
    }

    @Override
    public ServiceTable.Timeouts timeouts() {
      return ServiceTable.Timeouts.IPVS_DEFAULTS;
    }

    @Override
    public long contentsId() {
      return 1;
    }

    @Override
    public Stream<KernelConnection> list() {
      List<KernelConnection> listed = List.copyOf(entries);
      entries.addAll(omittedOnce);
      omittedOnce.clear();
      return listed.stream();
    }

    @Override
    public boolean receive(Consumer<byte[]> messages) {
      outbound.forEach(messages);
      outbound.clear();
      return !losesMessages;
    }

    @Override
    public void send(List<byte[]> messages) {
      inbound.addAll(messages);
    }
  }

  private static KernelConnection entry(int clientPort, int port, String state, int seconds) {
    return new KernelConnection(
        "TCP",
        InetAddress.ofLiteral("192.0.2.1"),
        clientPort,
        InetAddress.ofLiteral("10.0.0.1"),
        port,
        new RealKey(InetAddress.ofLiteral("10.1.0.1"), port),
        state,
        seconds,
        null,
        null);
  }

  private List<SyncedConnection> changesAfter(long scan) {
    List<SyncedConnection> all = new ArrayList<>();
    long cursor = 0;
    while (cursor >= 0) {
      ConnectionStore.Page page = store.readChanges(scan, cursor);
      all.addAll(page.connections());
      cursor = page.next();
    }
    return all;
  }

  private List<Integer> portsAfter(long scan) {
    return changesAfter(scan).stream().map(SyncedConnection::clientPort).toList();
  }

  @Test
  void aFullCopyHasEachConnectionOnceEvenIfTheKernelSkipsSome() {
    IntStream.rangeClosed(1, 5_000)
        .forEach(port -> kernel.entries.add(entry(port, 80, "ESTABLISHED", IDLE)));
    kernel.omittedOnce.add(entry(5_001, 80, "ESTABLISHED", IDLE));
    assertThat(portsAfter(0)).isEqualTo(IntStream.rangeClosed(1, 5_001).boxed().toList());
  }

  @Test
  void manyPeersCanTakeTurnsWithTheirFullCopies() {
    IntStream.rangeClosed(1, 3_000)
        .forEach(port -> kernel.entries.add(entry(port, 80, "ESTABLISHED", IDLE)));
    List<Long> cursors = Stream.generate(() -> store.readChanges(0, 0).next()).limit(8).toList();
    assertThat(cursors)
        .allSatisfy(
            cursor -> assertThat(store.readChanges(0, cursor).connections()).hasSize(1_000));
  }

  @Test
  void anotherProgramsServiceIsNotRelayed() {
    kernel.entries.add(entry(1, 443, "ESTABLISHED", FRESH));
    assertThat(portsAfter(0)).isEmpty();
  }

  @Test
  void whatOneKernelIsSentIsWhatAnotherReports() {
    kernel.entries.add(entry(1, 80, "ESTABLISHED", FRESH));
    assertThat(store.insert(changesAfter(0)).inserted()).isOne();
    kernel.entries.clear();
    long before = store.scan();
    kernel.outbound.addAll(kernel.inbound);
    assertThat(store.isQuiet()).isFalse();
    long _ = store.scan();
    assertThat(portsAfter(before)).containsExactly(1);
  }

  /** Inserts a client's template for each of two servers, and returns what the kernel gets when. */
  private List<String> moveTemplate(Set<VirtualServer.Key> servedByPeers) {
    for (String address : List.of("10.1.0.1", "10.1.0.2")) {
      var real = new RealKey(InetAddress.ofLiteral(address), 80);
      var server = new SyncedConnection.Server(WEB, real, ForwardingMethod.DR);
      var template = new SyncedConnection(server, 0, 1, 0, ConnectionState.TEMPLATE, 0, null);
      kernel.inbound.clear();
      var _ = store.insert(List.of(template), servedByPeers);
    }
    List<String> sent = new ArrayList<>();
    for (int second = 0; second < 4; second++) {
      clock.set(TimeUnit.SECONDS.toNanos(second));
      store.tick();
      for (byte[] message : kernel.inbound) {
        for (var entry : IpvsSyncMessageReader.read(ByteBuffer.wrap(message), 0).entries()) {
          sent.add(second + (entry.timeoutSeconds() == 1 ? " s: expire" : " s: keep"));
        }
      }
      kernel.inbound.clear();
    }
    return sent;
  }

  @Test
  void aBackupLetsATemplateExpireBeforeItGivesItAnotherServer() {
    assertThat(moveTemplate(Set.of(WEB))).containsExactly("0 s: expire", "2 s: keep");
  }

  @Test
  void aBackupNoticesTheMoveOfEachOfManyTemplates() {
    int clients = 100_000;
    var replacer = new TemplateReplacer();
    for (String address : List.of("10.1.0.1", "10.1.0.2")) {
      var real = new RealKey(InetAddress.ofLiteral(address), 80);
      var server = new SyncedConnection.Server(WEB, real, ForwardingMethod.DR);
      for (int i = 0; i < clients; i++) {
        var template = new SyncedConnection(server, 0, i, 0, ConnectionState.TEMPLATE, 0, null);
        var _ = replacer.onCopy(template, true, 0);
      }
    }

    assertThat(replacer.takeDue(TimeUnit.SECONDS.toNanos(2)).size()).isEqualTo(clients);
  }

  @Test
  void aMasterIsNeverWithoutItsTemplate() {
    assertThat(moveTemplate(Set.of())).containsExactly("0 s: keep");
  }

  @Test
  void lostMessagesAreReplacedByAFullCopy() {
    kernel.entries.add(entry(1, 80, "ESTABLISHED", IDLE));
    long before = store.scan();
    assertThat(portsAfter(before)).isEmpty();
    kernel.losesMessages = true;
    long _ = store.scan();
    assertThat(portsAfter(before)).containsExactly(1);
  }

  @Test
  void aHandoverSendsTheYoungConnectionsOnce() {
    long before = store.scan();
    kernel.entries.add(entry(1, 80, "ESTABLISHED", IDLE));
    kernel.entries.add(entry(2, 80, "ESTABLISHED", FRESH));
    kernel.omittedOnce.add(entry(3, 80, "SYN_RECV", 60));
    clock.set(100);
    long first = store.scanForHandover(Set.of());
    assertThat(portsAfter(before)).containsExactly(2);
    assertThat(store.scanAgeNanos()).as("one listing proves nothing").isEqualTo(100);

    clock.set(130);
    long second = store.scanForHandover(Set.of());
    assertThat(portsAfter(first)).containsExactly(3);
    assertThat(store.scanAgeNanos()).isEqualTo(30);

    long _ = store.scanForHandover(Set.of());
    assertThat(portsAfter(second)).isEmpty();
  }

  @Test
  void whatTheLastListingOfAHandoverSkipsIsSentAfterIt() {
    kernel.omittedOnce.add(entry(1, 80, "ESTABLISHED", FRESH));
    long last = store.scanForHandover(Set.of());

    long _ = store.scan();

    assertThat(portsAfter(last)).containsExactly(1);
  }

  @Test
  void aCopiedHandshakeLastsAsLongAsAConnectionThatThenStaysIdle() {
    long before = store.scan();
    kernel.entries.add(entry(1, 80, "SYN_RECV", 60));
    long _ = store.scanForHandover(Set.of());
    List<SyncedConnection> handshake = changesAfter(before);
    assertThat(handshake).map(SyncedConnection::state).containsExactly(ConnectionState.SYN_RECV);
    var _ = store.insert(handshake);
    assertThat(IpvsSyncMessageReader.read(ByteBuffer.wrap(kernel.inbound.getFirst()), 0).entries())
        .singleElement()
        .satisfies(entry -> assertThat(entry.timeoutSeconds()).isGreaterThanOrEqualTo(FRESH));
  }
}
