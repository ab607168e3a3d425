package dev.sluice.sync.ipvs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lab.Await;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.lab.VirtualSwitch;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.ServiceTable.Timeouts;
import dev.sluice.lvs.connection.ConnectionState;
import dev.sluice.lvs.connection.ConnectionStore;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.sync.ConnectionTableAccess;
import dev.sluice.sync.ipvs.IpvsSyncDaemon.Kind;
import dev.sluice.sync.ipvs.IpvsSyncDaemon.Running;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Two sync daemons on a cable, each with connections in a list instead of a plane. */
@Tag("netns")
class IpvsSyncDaemonNetnsTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @BeforeEach
  void needsRoot() {
    Assumptions.assumeTrue(
        "root".equals(System.getProperty("user.name")), "needs root: ./dev test");
  }

  /** A director: its daemon, and the connections that it has. */
  private static final class Director implements ConnectionTableAccess, AutoCloseable {
    final Connections connections = new Connections();
    final Queue<String> warnings = new ConcurrentLinkedQueue<>();
    final IpvsSyncDaemon daemon;
    volatile boolean forwards = true;
    volatile @Nullable InetAddress stranger;
    private final LabHost host;

    Director(LabHost host) {
      this.host = host;
      this.daemon =
          new IpvsSyncDaemon(
              this,
              new ConnectionChangePoller(this),
              new Services(),
              (_, sender) -> !sender.equals(stranger),
              warnings::add);
    }

    void start(Kind kind, SyncSettings settings) throws Exception {
      assertThat(NetworkNamespace.in(host.namespaceFile(), () -> daemon.start(kind, settings)))
          .isTrue();
    }

    Running running(Kind kind) {
      return daemon.running().stream().filter(r -> r.kind() == kind).findFirst().orElseThrow();
    }

    /** Changes some of this director's own connections. */
    void change(int first, int number) {
      connections.change(connections(first, number));
    }

    void awaitTaken(int first, int number) {
      List<SyncedConnection> expected = connections(first, number);
      Await.until(
          number + " connections",
          TIMEOUT,
          () -> connections.taken.containsAll(expected),
          () -> ", only " + connections.taken.size());
    }

    @Override
    public ConnectionStore store() {
      return connections;
    }

    @Override
    public ConnectionStore.@Nullable InsertResult insert(List<SyncedConnection> received) {
      return forwards ? connections.insert(received) : null;
    }

    @Override
    public void close() {
      daemon.close();
    }
  }

  /** Connections that change once each. */
  private static final class Connections implements ConnectionStore {
    final Set<SyncedConnection> taken = ConcurrentHashMap.newKeySet();
    private final List<SyncedConnection> own = new ArrayList<>();
    private final List<Integer> looks = new ArrayList<>(List.of(0));

    synchronized void change(List<SyncedConnection> more) {
      own.addAll(more);
    }

    @Override
    public long table() {
      return 1;
    }

    @Override
    public synchronized long scan() {
      looks.add(own.size());
      return looks.size() - 1L;
    }

    @Override
    public synchronized Page readChanges(long after, long from) {
      return new Page(own.subList(looks.get((int) after), looks.getLast()), -1);
    }

    @Override
    public InsertResult insert(List<SyncedConnection> connections) {
      taken.addAll(connections);
      return new InsertResult(connections.size(), 0, 0);
    }
  }

  private static final class Services implements LocalServiceSupplier {
    private final ServiceTable services =
        SyncRecordings.table(
            List.of(
                "-A -t 10.9.9.9:80 -s rr",
                "-a -t 10.9.9.9:80 -r 10.2.0.11:80 -m",
                "-A -t [2001:db8:9::9]:80 -s rr",
                "-a -t [2001:db8:9::9]:80 -r [2001:db8:2::11]:80 -m"));

    @Override
    public ServiceTable table() {
      return services;
    }

    @Override
    public Timeouts timeouts() {
      return Timeouts.IPVS_DEFAULTS;
    }
  }

  /** Different connections, half of them IPv6. */
  private static List<SyncedConnection> connections(int first, int number) {
    List<ServiceTable.Service> services = new Services().table().services();
    return IntStream.range(first, first + number)
        .mapToObj(i -> {
          ServiceTable.Service of = services.get(i % 2);
          ServiceTable.Real real = of.reals().getFirst();
          return new SyncedConnection(
              new SyncedConnection.Server(of.key(), real.key(), real.method()),
              i % 2 == 0 ? 0 : 0x20010db8000c0000L,
              0xc6336400L + i / 50_000,
              1 + i % 50_000,
              ConnectionState.ESTABLISHED,
              0,
              null);
        })
        .toList();
  }

  private static SyncSettings settings(String group, int syncId) {
    InetAddress address = InetAddress.ofLiteral(group);
    return new SyncSettings("eth0", syncId, SyncSettings.defaultLength(address), address, 8848, 1);
  }

  /** The kernel's master has a thread for each of its {@code sync_ports}. */
  @ParameterizedTest
  @ValueSource(strings = {"224.0.0.81", "ff02::1:2"})
  void receivesFromAllPortsOfAMaster(String group) throws Exception {
    try (Lab lab = Lab.open();
        Director a = new Director(lab.host("a"));
        Director b = new Director(lab.host("b"))) {
      connect(lab, a.host, b.host);
      SyncSettings first = settings(group, 7);
      b.start(Kind.BACKUP, first);
      Await.until("the backup", TIMEOUT, () -> heard(b.host, group));
      for (int thread : new int[] {1, 63}) {
        a.start(
            Kind.MASTER,
            new SyncSettings("eth0", 7, first.maxLength(), first.group(), 8848 + thread, 1));
        a.change(thread * 100, 2);
        b.awaitTaken(thread * 100, 2);
        assertThat(a.daemon.stop(Kind.MASTER)).isTrue();
      }
    }
  }

  @Test
  void unknownSendersAreIgnored() throws Exception {
    try (Lab lab = Lab.open();
        Director a = new Director(lab.host("a"));
        Director b = new Director(lab.host("b"));
        Director c = new Director(lab.host("c"))) {
      connect(lab, a.host, b.host, c.host);
      SyncSettings settings = settings("224.0.0.81", 7);
      b.stranger = InetAddress.ofLiteral("10.77.0.3");
      b.start(Kind.BACKUP, settings);
      Await.until("the backup", TIMEOUT, () -> heard(b.host, "224.0.0.81"));
      c.start(Kind.MASTER, settings);
      c.change(100, 2);
      Await.until(
          "the stranger's message to be refused",
          TIMEOUT,
          () -> b.running(Kind.BACKUP).counts().dropped().containsKey(SyncDropReason.SENDER));
      a.start(Kind.MASTER, settings);
      a.change(0, 2);
      b.awaitTaken(0, 2);
      assertThat(b.connections.taken).hasSize(2);
    }
  }

  private static void join(VirtualSwitch segment, LabHost host, int number) {
    segment.join(host, "10.77.0." + number + "/24");
  }

  /** Joins hosts to one segment, and waits until they can send from their addresses. */
  private static void connect(Lab lab, LabHost... hosts) {
    VirtualSwitch segment = lab.segment("lan");
    for (int i = 0; i < hosts.length; i++) {
      join(segment, hosts[i], i + 1);
    }
    Await.until(
        "addresses",
        TIMEOUT,
        () -> Stream.of(hosts).allMatch(IpvsSyncDaemonNetnsTest::hasAddresses));
  }

  /** Each is master and backup at once, as with the kernel. */
  @ParameterizedTest
  @ValueSource(strings = {"224.0.0.81", "ff02::1:2"})
  void connectionsReachTheOtherDirector(String group) throws Exception {
    try (Lab lab = Lab.open();
        Director a = new Director(lab.host("a"));
        Director b = new Director(lab.host("b"))) {
      connect(lab, a.host, b.host);
      for (Director director : List.of(a, b)) {
        director.start(Kind.BACKUP, settings(group, 7));
        director.start(Kind.MASTER, settings(group, 7));
      }
      Await.until("sockets", TIMEOUT, () -> heard(a.host, group) && heard(b.host, group));
      a.change(0, 20_001);
      b.change(50_000, 3);
      b.awaitTaken(0, 20_001);
      a.awaitTaken(50_000, 3);
      assertThat(b.connections.taken).hasSize(20_001);
      assertThat(a.connections.taken).hasSize(3);
      for (Director director : List.of(a, b)) {
        assertThat(director.warnings).isEmpty();
        assertThat(director.running(Kind.BACKUP).counts().dropped()).isEmpty();
      }
    }
  }

  /** A backup that starts later gets all connections, though it cannot ask for them. */
  @Test
  void aBackupThatStartsLaterLearnsAll() throws Exception {
    try (Lab lab = Lab.open();
        Director a = new Director(lab.host("a"));
        Director b = new Director(lab.host("b"))) {
      connect(lab, a.host, b.host);
      SyncSettings settings = settings("224.0.0.81", 7);
      a.change(0, 5);
      IpvsSyncMaster master =
          NetworkNamespace.in(
              a.host.namespaceFile(),
              () ->
                  new IpvsSyncMaster(
                      settings,
                      new ConnectionChangePoller(a),
                      new Services(),
                      Duration.ofMillis(300),
                      a.warnings::add));
      try (master) {
        Await.until("messages", TIMEOUT, () -> master.counters().snapshot().connections() >= 5);
        b.start(Kind.BACKUP, settings);
        b.awaitTaken(0, 5);
      }
    }
  }

  private static boolean hasAddresses(LabHost host) {
    String all = host.ip("address", "show", "dev", "eth0");
    return all.contains("inet6 fe80") && !all.contains("tentative");
  }

  private static boolean heard(LabHost host, String group) {
    return host.ip("maddress", "show", "dev", "eth0").contains(group);
  }

  @Test
  void startsOnceItsInterfaceAndPlaneExist() throws Exception {
    try (Lab lab = Lab.open();
        Director a = new Director(lab.host("a"));
        Director b = new Director(lab.host("b"))) {
      SyncSettings settings = settings("224.0.0.81", 7);
      b.forwards = false;
      b.start(Kind.BACKUP, settings);
      a.start(Kind.MASTER, settings);
      a.change(0, 2);
      Await.until("warnings", TIMEOUT, () -> a.warnings.size() == 1 && b.warnings.size() == 1);
      assertThat(a.warnings.element())
          .isEqualTo(
              "the master sync daemon waits: there is no interface eth0; it starts"
                  + " automatically when the interface appears");
      VirtualSwitch segment = lab.segment("lan");
      join(segment, b.host, 2);
      Await.until("the backup", TIMEOUT, () -> heard(b.host, "224.0.0.81"));
      join(segment, a.host, 1);
      Await.until("the master", TIMEOUT, () -> a.running(Kind.MASTER).counts().connections() == 2);
      assertThat(b.connections.taken).isEmpty();
      b.forwards = true;
      b.awaitTaken(0, 2);
      assertThat(a.running(Kind.MASTER).fault()).isEmpty();
    }
  }

  @Test
  void anotherInterfaceOfTheSameNameIsTaken() throws Exception {
    try (Lab lab = Lab.open();
        Director a = new Director(lab.host("a"));
        Director b = new Director(lab.host("b"))) {
      VirtualSwitch segment = lab.segment("lan");
      join(segment, a.host, 1);
      join(segment, b.host, 2);
      SyncSettings settings = settings("224.0.0.81", 7);
      b.start(Kind.BACKUP, settings);
      a.start(Kind.MASTER, settings);
      for (int i = 0; i < 2; i++) {
        Await.until("the backup", TIMEOUT, () -> heard(b.host, "224.0.0.81"));
        a.change(i, 1);
        b.awaitTaken(i, 1);
        for (Director director : List.of(a, b)) {
          String _ = director.host.ip("link", "delete", "eth0");
        }
        a.change(50, 1);
        Await.until(
            "warnings",
            TIMEOUT,
            () ->
                !a.running(Kind.MASTER).fault().isEmpty()
                    && !b.running(Kind.BACKUP).fault().isEmpty());
        join(segment, a.host, 1);
        join(segment, b.host, 2);
      }
    }
  }
}
