package dev.sluice.daemon.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.peer.EmptyConnectionStore;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.lvs.connection.SyncedConnection.Server;
import dev.sluice.sync.CopyAdmission;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The servers that count as a difference between the configurations of two directors. */
class PlaneConnectionAccessTest {
  private static final VirtualServer.Key WEB =
      new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.1"), 80, Protocol.TCP);
  private static final RealKey OURS = new RealKey(InetAddress.ofLiteral("10.0.0.11"), 80);
  private static final RealKey THEIRS = new RealKey(InetAddress.ofLiteral("10.0.0.12"), 80);
  private static final InetAddress PEER = InetAddress.ofLiteral("192.0.2.12");

  private final Set<InetAddress> otherSite = ConcurrentHashMap.newKeySet();
  private final ExecutorService core = Executors.newSingleThreadExecutor();
  private final PlaneConnectionAccess connections =
      new PlaneConnectionAccess(
          core,
          System::nanoTime,
          () -> plane(new EmptyConnectionStore()),
          (_, server) -> !server.equals(OURS),
          (peer, _) -> otherSite.contains(peer));

  private static DataPlane plane(ConnectionStore store) {
    return (DataPlane)
        Proxy.newProxyInstance(
            DataPlane.class.getClassLoader(),
            new Class<?>[] {DataPlane.class},
            (_, method, _) -> method.getName().equals("connectionStore") ? store : null);
  }

  @AfterEach
  void end() {
    core.shutdown();
  }

  private static SyncedConnection to(RealKey server, boolean removed) {
    return new SyncedConnection(
        new Server(WEB, server, ForwardingMethod.DR, removed),
        0,
        0xc6336407L,
        50_000,
        ConnectionState.ESTABLISHED,
        0,
        null);
  }

  private void receive(SyncedConnection... all) {
    var _ = connections.insert(PEER, List.of(all), new CopyAdmission.OwnSite());
  }

  @Test
  void refusedSettingsAreAppliedAgainAfterAWhile() throws Exception {
    var attempts = new AtomicInteger();
    var plane =
        (DataPlane)
            Proxy.newProxyInstance(
                DataPlane.class.getClassLoader(),
                new Class<?>[] {DataPlane.class},
                (_, _, _) -> {
                  if (attempts.incrementAndGet() == 1) {
                    throw new IllegalStateException("no memory");
                  }
                  return null;
                });
    var clock = new AtomicLong();
    var access =
        new PlaneConnectionAccess(core, clock::get, () -> plane, (_, _) -> false, (_, _) -> false);

    List<Integer> counts = new ArrayList<>();
    for (long second : List.of(0L, 1L, 10L, 30L)) {
      clock.set(second * 1_000_000_000L);
      access.configureSyncRecords(PlaneSyncSettings.OFF);
      counts.add(core.submit(() -> attempts.get()).get());
    }
    assertThat(counts).containsExactly(1, 1, 2, 2);
  }

  @Test
  void theWaitForABusyPlaneCountsAsIdleTime() {
    List<Object> entered = new ArrayList<>();
    var store =
        (ConnectionStore)
            Proxy.newProxyInstance(
                ConnectionStore.class.getClassLoader(),
                new Class<?>[] {ConnectionStore.class},
                (_, _, arguments) -> {
                  entered.addAll((List<?>) arguments[0]);
                  return new ConnectionStore.InsertResult(1, 0, 0);
                });
    Thread caller = Thread.currentThread();
    LongSupplier clock = () -> caller.equals(Thread.currentThread()) ? 0 : 2_000_000_000L;
    var busy =
        new PlaneConnectionAccess(
            core, clock, () -> plane(store), (_, _) -> false, (_, _) -> false);

    var _ = busy.insert(List.of(to(OURS, false)));
    var _ = busy.insert(PEER, List.of(to(OURS, false)), new CopyAdmission.OwnSite());

    assertThat(entered).extracting(c -> ((SyncedConnection) c).idle()).containsExactly(200, 200);
  }

  @Test
  void recordsDoNotWaitForABusyCoreThread() throws Exception {
    List<Object> direct = new ArrayList<>();
    List<Object> onCore = new CopyOnWriteArrayList<>();
    var store =
        (ConnectionStore)
            Proxy.newProxyInstance(
                ConnectionStore.class.getClassLoader(),
                new Class<?>[] {ConnectionStore.class},
                (_, method, arguments) -> {
                  List<?> given = (List<?>) arguments[0];
                  if (method.getName().equals("insertSyncRecords")) {
                    direct.add(given.getFirst());
                    return given.subList(1, given.size());
                  }
                  onCore.addAll(given);
                  return new ConnectionStore.InsertResult(given.size(), 0, 0);
                });
    var access =
        new PlaneConnectionAccess(
            core, () -> 0, () -> plane(store), (_, _) -> false, (_, _) -> false);
    var otherWork = new Semaphore(0);
    core.execute(otherWork::acquireUninterruptibly);

    access.insertSyncRecords(List.of(to(OURS, false), to(THEIRS, false)), 0);
    assertThat(direct).containsExactly(to(OURS, false));
    assertThat(onCore).isEmpty();

    otherWork.release();
    core.submit(() -> {}).get();
    assertThat(onCore).containsExactly(to(THEIRS, false));
  }

  @Test
  void aServerThatOnlyTheOtherOneHasIsMissingHere() {
    receive(to(OURS, false), to(THEIRS, false));
    assertThat(connections.missingServers())
        .containsExactly(new Server(WEB, THEIRS, ForwardingMethod.DR));
  }

  @Test
  void aServerOfAnotherSiteIsNeitherMissingNorUnknown() {
    receive(to(THEIRS, false));
    assertThat(connections.missingServers()).as("before its site is known").hasSize(1);
    otherSite.add(PEER);
    assertThat(connections.missingServers()).isEmpty();

    assertThat(connections.insert(PEER, List.of(to(THEIRS, false)), new CopyAdmission.OwnSite()))
        .isEqualTo(new ConnectionStore.InsertResult(1, 0, 0));
    assertThat(connections.missingServerUsedAt(PEER)).isNull();
  }

  @Test
  void aServerThatBothHaveRemovedIsNot() {
    receive(to(THEIRS, true));
    assertThat(connections.missingServers()).isEmpty();
    receive(to(THEIRS, false));
    assertThat(connections.missingServers()).as("this one removed it first").hasSize(1);
    receive(to(THEIRS, true));
    assertThat(connections.missingServers()).isEmpty();
  }

  /** A removed server may have no connection left that would show it. */
  @Test
  void thePeersLatestUpdateApplies() {
    receive(to(THEIRS, false));
    connections.onServerRemoved(PEER, new Server(WEB, THEIRS, ForwardingMethod.DR, true));
    receive();
    assertThat(connections.missingServers()).isEmpty();
    receive(to(THEIRS, false));
    connections.onSnapshotStarted(PEER);
    receive();
    assertThat(connections.missingServers()).as("it begins again, with another file").isEmpty();
  }

  @Test
  void aProtocolWithoutRemovalFlagsImpliesNoConfigurationDifference() {
    var _ = connections.forIpvsSync().insert(List.of(to(THEIRS, false)));
    assertThat(connections.missingServers()).isEmpty();
  }

  @Test
  void theNumberOfRememberedServersIsBounded() {
    receive(
        IntStream.range(1, 5_000)
            .mapToObj(port -> to(new RealKey(THEIRS.address(), port), false))
            .toArray(SyncedConnection[]::new));
    assertThat(connections.missingServers()).hasSize(1_000);
  }

  @Test
  void eachPeerIsTrackedSeparately() {
    InetAddress third = InetAddress.ofLiteral("192.0.2.13");
    receive(to(THEIRS, false));
    connections.onSnapshotStarted(third);
    connections.onServerRemoved(third, new Server(WEB, THEIRS, ForwardingMethod.DR, true));

    assertThat(connections.missingServerUsedAt(PEER)).isNotNull();
    assertThat(connections.missingServerUsedAt(third)).isNull();
  }
}
