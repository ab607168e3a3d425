package dev.sluice.daemon.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.peer.NoConnections;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SharedConnection;
import dev.sluice.lvs.connection.SharedConnection.Server;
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
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The servers that count as a difference between the configurations of two directors. */
class PlaneConnectionsTest {
  private static final VirtualServer.Key WEB =
      new VirtualServer.Key(InetAddress.ofLiteral("192.0.2.1"), 80, Protocol.TCP);
  private static final RealKey OURS = new RealKey(InetAddress.ofLiteral("10.0.0.11"), 80);
  private static final RealKey THEIRS = new RealKey(InetAddress.ofLiteral("10.0.0.12"), 80);
  private static final InetAddress PEER = InetAddress.ofLiteral("192.0.2.12");

  private final Set<InetAddress> otherSite = ConcurrentHashMap.newKeySet();
  private final ExecutorService core = Executors.newSingleThreadExecutor();
  private final PlaneConnections connections =
      new PlaneConnections(
          core,
          System::nanoTime,
          () -> plane(new NoConnections()),
          (_, server) -> !server.equals(OURS),
          (peer, _) -> otherSite.contains(peer));

  private static Plane plane(ConnectionStore store) {
    return (Plane)
        Proxy.newProxyInstance(
            Plane.class.getClassLoader(),
            new Class<?>[] {Plane.class},
            (_, method, _) -> method.getName().equals("connectionStore") ? store : null);
  }

  @AfterEach
  void end() {
    core.shutdown();
  }

  private static SharedConnection to(RealKey server, boolean removed) {
    return new SharedConnection(
        new Server(WEB, server, ForwardingMethod.DR, removed),
        0,
        0xc6336407L,
        50_000,
        ConnectionState.ESTABLISHED,
        0,
        null);
  }

  private void receive(SharedConnection... all) {
    var _ = connections.enter(PEER, List.of(all));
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
                  return new ConnectionStore.Entered(1, 0, 0);
                });
    Thread caller = Thread.currentThread();
    LongSupplier clock = () -> caller.equals(Thread.currentThread()) ? 0 : 2_000_000_000L;
    var busy =
        new PlaneConnections(core, clock, () -> plane(store), (_, _) -> false, (_, _) -> false);

    var _ = busy.enter(List.of(to(OURS, false)));
    var _ = busy.enter(PEER, List.of(to(OURS, false)));

    assertThat(entered).extracting(c -> ((SharedConnection) c).idle()).containsExactly(200, 200);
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
                  if (method.getName().equals("enterRecords")) {
                    direct.add(given.getFirst());
                    return given.subList(1, given.size());
                  }
                  onCore.addAll(given);
                  return new ConnectionStore.Entered(given.size(), 0, 0);
                });
    var access =
        new PlaneConnections(core, () -> 0, () -> plane(store), (_, _) -> false, (_, _) -> false);
    var otherWork = new Semaphore(0);
    core.execute(otherWork::acquireUninterruptibly);

    access.enterRecords(List.of(to(OURS, false), to(THEIRS, false)));
    assertThat(direct).containsExactly(to(OURS, false));
    assertThat(onCore).isEmpty();

    otherWork.release();
    core.submit(() -> {}).get();
    assertThat(onCore).containsExactly(to(THEIRS, false));
  }

  @Test
  void aServerThatOnlyTheOtherOneHasIsMissingHere() {
    receive(to(OURS, false), to(THEIRS, false));
    assertThat(connections.missing()).containsExactly(new Server(WEB, THEIRS, ForwardingMethod.DR));
  }

  @Test
  void aServerOfAnotherSiteIsNeitherMissingNorUnknown() {
    receive(to(THEIRS, false));
    assertThat(connections.missing()).as("before its site is known").hasSize(1);
    otherSite.add(PEER);
    assertThat(connections.missing()).isEmpty();

    assertThat(connections.enter(PEER, List.of(to(THEIRS, false))))
        .isEqualTo(new ConnectionStore.Entered(1, 0, 0));
    assertThat(connections.missingServerUsedAt(PEER)).isNull();
  }

  @Test
  void aServerThatBothHaveRemovedIsNot() {
    receive(to(THEIRS, true));
    assertThat(connections.missing()).isEmpty();
    receive(to(THEIRS, false));
    assertThat(connections.missing()).as("this one removed it first").hasSize(1);
    receive(to(THEIRS, true));
    assertThat(connections.missing()).isEmpty();
  }

  /** A removed server may have no connection left that would show it. */
  @Test
  void theOtherOnesNewsCounts() {
    receive(to(THEIRS, false));
    connections.removed(PEER, new Server(WEB, THEIRS, ForwardingMethod.DR, true));
    receive();
    assertThat(connections.missing()).isEmpty();
    receive(to(THEIRS, false));
    connections.afresh(PEER);
    receive();
    assertThat(connections.missing()).as("it begins again, with another file").isEmpty();
  }

  @Test
  void aProtocolThatDoesNotTellThemApartSaysNothingOfConfigurations() {
    var _ = connections.ofOthers().enter(List.of(to(THEIRS, false)));
    assertThat(connections.missing()).isEmpty();
  }

  @Test
  void aCrowdIsNotRemembered() {
    receive(
        IntStream.range(1, 5_000)
            .mapToObj(port -> to(new RealKey(THEIRS.address(), port), false))
            .toArray(SharedConnection[]::new));
    assertThat(connections.missing()).hasSize(1_000);
  }

  @Test
  void eachPeerSpeaksOnlyForItself() {
    InetAddress third = InetAddress.ofLiteral("192.0.2.13");
    receive(to(THEIRS, false));
    connections.afresh(third);
    connections.removed(third, new Server(WEB, THEIRS, ForwardingMethod.DR, true));

    assertThat(connections.missingServerUsedAt(PEER)).isNotNull();
    assertThat(connections.missingServerUsedAt(third)).isNull();
  }
}
