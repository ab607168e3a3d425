package dev.sluice.sim.cluster;

import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdEvent.Party;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdControlPacket;
import dev.sluice.bfd.machine.BfdSessionAction;
import dev.sluice.bfd.machine.BfdSessionEnvironment;
import dev.sluice.bfd.machine.BfdSessionInput;
import dev.sluice.bfd.machine.BfdSessionTable;
import dev.sluice.bfd.machine.BfdSessionVariables;
import dev.sluice.bfd.machine.BfdStateMachine;
import dev.sluice.bfd.machine.ManagedBfdSession;
import dev.sluice.director.port.DirectorInput;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Simulates a daemon's BFD thread. It runs the real {@link BfdSessionTable} and supplies it with
 * simulated sockets and timers. Packets are passed as objects, without encoding or authentication.
 *
 * <p>State changes of tracked sessions go to the director, and timeouts also go directly to VRRP.
 * The remote end of a session is either another director's thread or, for a host such as a server,
 * a passive session that this class runs itself.
 */
final class SimulatedBfdThread implements BfdSessionEnvironment<SimulatedBfdThread.LocalEnd> {
  private static final BfdSessionInput TICK = new BfdSessionInput.TimerExpired();

  final SimulatedThread thread;
  private final SimulatedDaemon daemon;
  private final SimulatedHost host;
  private final BfdSessionTable<LocalEnd> table = new BfdSessionTable<>(this, this::onEvent);
  private final DiscreteEventScheduler.Timer adminDownTimer;

  /** The receive queue of the simulated socket. Each task processes one packet. */
  private final Queue<Runnable> socket = new ArrayDeque<>();

  /**
   * The names of the sessions that a {@code bfd_instance} configures. Only their states are
   * reported to the director.
   */
  private Set<String> trackedSessionNames = Set.of();

  private boolean stopped;

  /** A BFD packet in transit. {@code link} is empty if the packet may arrive on any interface. */
  private record Datagram(
      InetAddress from,
      InetAddress to,
      String link,
      boolean multihop,
      int ttl,
      BfdControlPacket packet) {}

  SimulatedBfdThread(SimulatedDaemon daemon, SimulatedHost host) {
    this.daemon = daemon;
    this.host = host;
    this.thread = new SimulatedThread(host.cluster, host.random.split(), () -> {});
    this.adminDownTimer = thread.timer(table::repeatAdminDown);
  }

  void apply(BfdDesiredState desired) {
    thread.post(() -> {
      if (!stopped) {
        table.apply(desired);
        reportNewSessions();
      }
    });
  }

  void stop() {
    stopped = true;
    table.stopAll(() -> {});
  }

  private void reportNewSessions() {
    Set<String> before = trackedSessionNames;
    trackedSessionNames = new HashSet<>();
    for (LocalEnd end : table.sessions()) {
      String name = end.party().name();
      if (host.setup().configuration().trackers().bfdInstances().stream()
          .anyMatch(instance -> instance.name().equals(name))) {
        trackedSessionNames.add(name);
      }
      if (!before.contains(name)) {
        boolean up = end.session.state() == BfdState.UP;
        report(end.party(), up, up ? "up" : "not up yet");
      }
    }
  }

  private void onEvent(BfdEvent event) {
    switch (event) {
      case BfdEvent.Up(Party party) -> report(party, true, "up");
      case BfdEvent.PeerSaidDown(Party party, _) -> report(party, false, "the peer says Down");
      case BfdEvent.TimedOut(Party party, Duration silence, _) -> {
        SimulatedHost neighbour = host.cluster.hostAt(party.peer());
        if (neighbour != null) {
          host.cluster.observer.bfdTimedOut(host, neighbour);
        }
        daemon.vrrp.neighbourLost(party.name(), party.peer(), silence.toNanos());
        report(party, false, "timed out");
      }
      case BfdEvent _ -> {}
    }
  }

  private void report(Party party, boolean up, String evidence) {
    if (trackedSessionNames.contains(party.name())) {
      daemon.director.send(new DirectorInput.BfdSession(party.name(), up, evidence));
    }
  }

  private void arrive(Datagram datagram) {
    long at = nowNanos();
    socket.add(() -> receive(datagram, at));
    thread.run(this::read);
    BfdControlPacket packet = datagram.packet();
    if (packet.state() == BfdState.DOWN && packet.diagnostic() == BfdDiagnostic.TIMED_OUT.wire()) {
      daemon.vrrp.onNeighborReportsDown(datagram.from());
    }
  }

  private void read() {
    for (Runnable next = socket.poll(); next != null; next = socket.poll()) {
      next.run();
    }
  }

  private void receive(Datagram datagram, long at) {
    LocalEnd end = sessionOf(datagram);
    if (end != null) {
      table.dispatch(end, new BfdSessionInput.PacketReceived(datagram.packet()), at, nowNanos());
    }
  }

  /**
   * Finds the session of a packet by its discriminator, or by its addresses if the sender does not
   * know the discriminator yet. Creates a session for an unconfigured neighbor (a "caller") if the
   * table admits it. Returns null if the packet is dropped.
   */
  private @Nullable LocalEnd sessionOf(Datagram datagram) {
    BfdControlPacket packet = datagram.packet();
    for (LocalEnd end : table.sessions()) {
      if (packet.yours() == 0
          ? matches(datagram, end.settings().ends())
          : packet.yours() == end.session.discriminator()) {
        return end;
      }
    }
    if (packet.yours() != 0
        || table.callerRefusal(packet.state(), datagram.multihop(), false, datagram.ttl())
            != null) {
      return null;
    }
    return table.callers().devices().stream()
        .filter(device -> mayArriveOn(datagram, device))
        .min(String::compareTo)
        .map(device -> table.addCaller(datagram.from(), datagram.to(), device))
        .orElse(null);
  }

  private boolean matches(Datagram datagram, Endpoints ends) {
    return ends.peer().equals(datagram.from())
        && ends.multihop() == datagram.multihop()
        && (ends.device() == null || mayArriveOn(datagram, ends.device()));
  }

  /**
   * Returns whether a packet may arrive on a device. Only VRRP instances say which link a device is
   * on, so a device without an instance matches every link.
   */
  private boolean mayArriveOn(Datagram datagram, String device) {
    List<String> links =
        host.setup().configuration().vrrpInstances().stream()
            .filter(instance -> device.equals(instance.interfaceName()))
            .map(instance -> host.spec().ports().apply(instance).link())
            .toList();
    return datagram.link().isEmpty() || links.isEmpty() || links.contains(datagram.link());
  }

  @Override
  public long nowNanos() {
    return host.clock.nanos();
  }

  @Override
  public LocalEnd create(BfdSettings settings, boolean caller) {
    return new LocalEnd(settings, caller);
  }

  private BfdSessionVariables newSession(BfdSettings settings) {
    // The discriminator must not be 0, so its lowest bit is set.
    return new BfdSessionVariables(
        settings, host.random.nextInt() | 1, host.random.nextLong(), nowNanos());
  }

  @Override
  public void arm(LocalEnd end) {
    end.timer.set(host.clock.toSimulationTime(end.session.deadlineNanos()));
  }

  @Override
  public void detach(LocalEnd end) {
    end.detached = true;
  }

  @Override
  public void scheduleAdminDown(long nanos) {
    adminDownTimer.set(host.cluster.now() + nanos);
  }

  @Override
  public void send(LocalEnd end, BfdSessionAction.Send as) {
    BfdControlPacket packet = end.session.packet(as);
    SimulatedHost to = end.neighbour;
    if (to == null) {
      PassiveEnd passiveEnd = Objects.requireNonNull(end.passiveEnd);
      passiveEnd.transmit(() -> passiveEnd.on(new BfdSessionInput.PacketReceived(packet)));
      return;
    }
    Endpoints ends = end.settings().ends();
    HostSpec.Port port = host.portTowards(ends.peer(), ends.device());
    if (host.kernel.isUp(ends.device()) && host.cluster.canDeliver(host, to, port.link())) {
      var datagram =
          new Datagram(
              port.source(),
              ends.peer(),
              port.link(),
              ends.multihop(),
              end.settings().hops().sent(),
              packet);
      host.cluster.transmit(
          host,
          to,
          () -> {
            SimulatedDaemon remote = to.daemon();
            if (remote != null) {
              remote.bfd.arrive(datagram);
            }
          });
    }
  }

  /**
   * The local end of a session. The remote end is at another director ({@code neighbour}), or else
   * it is a passive end.
   */
  final class LocalEnd extends ManagedBfdSession {
    private final DiscreteEventScheduler.Timer timer = thread.timer(this::tick);
    private final @Nullable SimulatedHost neighbour;
    private final @Nullable PassiveEnd passiveEnd;
    private boolean detached;

    LocalEnd(BfdSettings settings, boolean caller) {
      super(newSession(settings), caller);
      neighbour = host.cluster.hostAt(settings.ends().peer());
      passiveEnd = neighbour == null ? new PassiveEnd(this) : null;
    }

    private void tick() {
      read();
      if (!detached) {
        long now = nowNanos();
        table.dispatch(this, TICK, now, now);
      }
    }
  }

  /**
   * The passive end of a session, at a host that is not a director, such as a server. It never
   * stalls.
   */
  private final class PassiveEnd {
    private final LocalEnd localEnd;
    private final BfdSessionVariables session;
    private final DiscreteEventScheduler.Timer timer =
        host.cluster.scheduler.new Timer(() -> on(TICK));

    PassiveEnd(LocalEnd localEnd) {
      this.localEnd = localEnd;
      this.session = newSession(localEnd.settings().passive(true));
    }

    void on(BfdSessionInput event) {
      List<BfdSessionAction> actions = new ArrayList<>(2);
      BfdStateMachine.on(session, event, nowNanos(), nowNanos(), actions);
      for (BfdSessionAction action : actions) {
        if (action instanceof BfdSessionAction.Send as) {
          var received = new BfdSessionInput.PacketReceived(session.packet(as));
          transmit(() -> deliver(received));
        }
      }
      timer.set(host.clock.toSimulationTime(session.deadlineNanos()));
    }

    private void deliver(BfdSessionInput.PacketReceived received) {
      long at = nowNanos();
      socket.add(() -> {
        if (!localEnd.detached) {
          table.dispatch(localEnd, received, at, nowNanos());
        }
      });
      thread.run(SimulatedBfdThread.this::read);
    }

    void transmit(Runnable arrival) {
      SimulatedCluster cluster = host.cluster;
      if (cluster.serverResponds(host, localEnd.party().peer())) {
        cluster.scheduler.after(cluster.physics.wireNanos(), arrival);
      }
    }
  }
}
