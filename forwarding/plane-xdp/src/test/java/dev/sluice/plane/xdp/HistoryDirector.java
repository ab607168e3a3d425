package dev.sluice.plane.xdp;

import static dev.sluice.plane.xdp.EventQueue.MILLI;
import static dev.sluice.plane.xdp.EventQueue.SECOND;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.lvs.DataPlane.Connection;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.connection.PlaneSyncSettings;
import dev.sluice.lvs.connection.SyncedConnection;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.layout.SharedMemory;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** One director of a {@link History}: a real plane, which outlives its daemon. */
final class HistoryDirector {
  private static final PlaneSpec CLUSTER =
      new PlaneSpec(List.of(), 0, 0, 0, false, false, List.of(), List.of(), List.of(), true);

  /** When each history begins. The SYN proxy's cookies depend on that. */
  private static final long WALL_CLOCK = 1_799_444_100 * SECOND;

  final HistoryHost host;
  @Nullable HistoryDaemon daemon;

  /** The time of the peer's last scan whose changes have all reached this plane. */
  long copiedUpTo;

  /** When a sweep last moved entries for a resize. */
  long rehashedAt;

  /** Runs when a message names a client's former server, or an earlier connection of a port. */
  @Nullable Runnable onContradiction;

  private final Map<HistoryPast.ClientEnd, SyncedConnection> newestByPort = new HashMap<>();
  private final Map<Long, SyncedConnection> templates = new HashMap<>();
  private final History history;
  private final EventQueue time;
  private final String name;
  private @Nullable HistoryDaemon lastDaemon;
  private @Nullable DetachedPlane plane;
  private double bootedBefore;
  private boolean master;
  private int boots;

  HistoryDirector(History history, HistoryHost host, String name) {
    this.history = history;
    this.host = host;
    this.name = name;
    time = history.time;
  }

  HistoryDirector peer() {
    return history.other(this);
  }

  void boot(int drained) {
    time.note(() -> name + " boots");
    plane = host.boot(time.random);
    boots++;
    copiedUpTo = -1;
    // The ticks of the two directors' clocks do not coincide.
    bootedBefore = 1000 + time.random.nextDouble();
    plane.plane().setSysctls(IpvsSysctls.of(CLUSTER));
    drain(drained);
    HistoryHost.seedLocalPorts(plane, time.random);
    createDaemon();
  }

  /** Names the plane, which knows nothing after a reboot. */
  String life() {
    return name + boots;
  }

  void createDaemon() {
    daemon = new HistoryDaemon(history, this);
    lastDaemon = daemon;
  }

  HistoryDaemon lastDaemon() {
    return Objects.requireNonNull(lastDaemon);
  }

  void powerOff() {
    time.note(() -> name + " loses power");
    daemon = null;
    master = false;
    if (plane != null) {
      plane.close();
      plane = null;
    }
  }

  boolean isPowered() {
    return plane != null;
  }

  boolean isMaster() {
    return master;
  }

  void setMaster(boolean next) {
    time.note(() -> name + (next ? " is master" : " is backup"));
    master = next;
    if (daemon != null) {
      daemon.updateScope();
    }
  }

  /** Returns the plane, with its clocks set to the present. */
  XdpPlane plane() {
    XdpPlane current = Objects.requireNonNull(plane).plane();
    current.setClock(bootedBefore + (double) time.now() / SECOND);
    SharedMemory.putLong(
        current.maps().syncRecordConfig,
        Layout.SyncState.COOKIE_CLOCK,
        WALL_CLOCK + time.now() - System.nanoTime());
    return current;
  }

  /** Applies the table in which this server is drained, or none for 0. */
  void drain(int server) {
    host.enter();
    XdpPlane _ = plane();
    Objects.requireNonNull(plane).apply(history.setup.table(this, server));
    if (server != 0 && history.setup.isCrowded) {
      freeAnsweredHandshakes();
    }
  }

  /** Frees the slots that {@code handshake_try_claim()} would give to another flow. */
  private void freeAnsweredHandshakes() {
    MemorySegment slots = plane().maps().map(Layout.HANDSHAKES_MAP).mmap();
    for (long at = 0; at < slots.byteSize(); at += Layout.Handshake.SIZE) {
      long progress = at + Layout.Handshake.PROGRESS;
      int state = slots.get(JAVA_BYTE, progress + Layout.HandshakeProgress.STATE);
      int tried = slots.get(JAVA_BYTE, progress + Layout.HandshakeProgress.TRIED_COUNT);
      if (state == Layout.HANDSHAKE_ANSWERED && tried == 1) {
        slots.asSlice(at, Layout.Handshake.SIZE).fill((byte) 0);
      }
    }
  }

  /** Returns what converts the plane's clock to one that began at this time of the history. */
  long clockOffset(long startedAt) {
    return -Math.round(bootedBefore * SECOND) - startedAt;
  }

  void configureRecords(List<PlaneSyncSettings.Recipient> recipients) {
    history.judge.events.onRecipient(life(), recipients.isEmpty() ? "" : peer().life());
    host.enter();
    plane().configureSyncRecords(new PlaneSyncSettings(true, recipients, RecordRig.COOKIE_KEYS));
  }

  /** Sends a probe record, and runs the sweep, which is slow and rarely needed after the events. */
  void tick() {
    host.enter();
    if (!history.isAfterEvents() || time.now() / SECOND % 8 == 0) {
      rehashedAt = setsInUse() >>> Integer.SIZE == 0 ? rehashedAt : time.now();
      plane().tick();
      Objects.requireNonNull(plane).writeFakeNextHops();
    }
    Outcome _ = Rig.run(plane().maps().program("sluice_probe"), Frame.tcp().bytes());
    host.sent().forEach(frame -> history.route(this, frame));
  }

  /** Returns the table's mask, and during a resize its former mask in the upper half. */
  private long setsInUse() {
    return SharedMemory.getLong(plane().maps().config, Layout.Config.SETS_IN_USE);
  }

  /** Halves the used part of the table. The sweeps move the entries, and let it grow again. */
  void resize() {
    MemorySegment config = plane().maps().config;
    long mask = setsInUse();
    if (mask >>> Integer.SIZE == 0) {
      time.note(() -> name + " resizes its table");
      SharedMemory.putLong(config, Layout.Config.SETS_IN_USE, mask << Integer.SIZE | mask >> 1);
    }
  }

  void onMessage(SyncedConnection c) {
    if (c.state().isTemplate()) {
      templates.put(c.clientLow(), c);
      return;
    }
    SyncedConnection newest =
        newestByPort.merge(History.endOf(c), c, (a, b) -> a.stamp() > b.stamp() ? a : b);
    SyncedConnection template = templates.getOrDefault(c.clientLow(), c);
    int server = c.server().real().address().getAddress()[3];
    boolean namesFormerServer =
        c.state().isHandshake()
            && !template.server().equals(c.server())
            && history.judge.events.wasDrained(server, time.now(), time.now());
    if (onContradiction != null
        && (namesFormerServer || newest.stamp() > c.stamp() + MILLI / 100)) {
      onContradiction.run();
    }
  }

  /** Returns the plane's entry for the same client, port and service. */
  Optional<Connection> entryFor(SyncedConnection c) {
    return plane().connections(Integer.MAX_VALUE).stream()
        .filter(e -> e.service().equals(c.server().service()) && e.clientPort() == c.clientPort())
        .filter(e -> e.client().getHostAddress().equals(History.endOf(c).address()))
        .findFirst();
  }

  /** Processes a packet, and returns whether the plane has passed it to the kernel. */
  boolean receive(byte[] packet, Supplier<String> description, Hook hook) {
    if (plane == null) {
      return false;
    }
    host.enter();
    byte[] frame = Ip4.frame(packet);
    XdpPlane current = plane();
    Outcome out = Rig.run(hook == Hook.XDP ? plane.xdp() : plane.tc(), frame);
    Hook last = hook;
    if (hook == Hook.XDP && out.passed(hook) && out.bytes().length != frame.length) {
      out = Rig.run(current.maps().program("sluice_send"), out.bytes());
      last = Hook.TC;
    }
    String verdict = out.forwarded(last) ? "" : out.passed(last) ? ": passed" : ": dropped";
    time.note(() -> name + " gets " + description.get() + verdict);
    host.sent().forEach(sent -> history.route(this, sent));
    if (history.setup.hasSynProxy()) {
      host.returned().forEach(sent -> history.route(this, sent));
    }
    if (out.forwarded(last) || (last == Hook.XDP && out.action() == 3)) {
      history.route(this, out.bytes());
    }
    if (daemon != null && history.setup.has(HistorySetup.Trait.MANY_PORTS)) {
      current.onSignals();
      current.takeCollisionProbes().forEach(history::send);
    }
    return out.passed(last);
  }

  @Override
  public String toString() {
    return name;
  }
}
