package dev.sluice.sim.cluster;

import dev.sluice.bfd.BfdDesired;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdEvent.Party;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Ends;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.ControlPacket;
import dev.sluice.bfd.machine.BfdMachine;
import dev.sluice.bfd.machine.ManagedSession;
import dev.sluice.bfd.machine.Session;
import dev.sluice.bfd.machine.SessionAction;
import dev.sluice.bfd.machine.SessionEvent;
import dev.sluice.bfd.machine.SessionHost;
import dev.sluice.bfd.machine.SessionTable;
import dev.sluice.director.port.Input;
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

/** The sockets and timers of a {@link SessionTable}. Packets are not encoded or authenticated. */
final class BfdThread implements SessionHost<BfdThread.End> {
  private static final SessionEvent TICK = new SessionEvent.TimerExpired();

  final SimulatedThread thread;
  private final Daemon daemon;
  private final Machine machine;
  private final SessionTable<End> table = new SessionTable<>(this, this::onEvent);
  private final Scheduler.Timer adminDownTimer;
  private final Queue<Runnable> socket = new ArrayDeque<>();

  /** The sessions of {@code bfd_instance}: only these concern the director. */
  private Set<String> tracked = Set.of();

  private boolean stopped;

  /** A packet on its way; {@code link} is empty if it may arrive by any interface. */
  private record Datagram(
      InetAddress from,
      InetAddress to,
      String link,
      boolean multihop,
      int ttl,
      ControlPacket packet) {}

  BfdThread(Daemon daemon, Machine machine) {
    this.daemon = daemon;
    this.machine = machine;
    this.thread = new SimulatedThread(machine.cluster, machine.random.split(), () -> {});
    this.adminDownTimer = thread.timer(table::repeatAdminDown);
  }

  void apply(BfdDesired desired) {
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
    Set<String> before = tracked;
    tracked = new HashSet<>();
    for (End end : table.sessions()) {
      String name = end.party().name();
      if (machine.setup().configuration().trackers().bfdInstances().stream()
          .anyMatch(instance -> instance.name().equals(name))) {
        tracked.add(name);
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
        Machine neighbour = machine.cluster.machineAt(party.peer());
        if (neighbour != null) {
          machine.cluster.observer.bfdTimedOut(machine, neighbour);
        }
        daemon.vrrp.neighbourLost(party.name(), party.peer(), silence.toNanos());
        report(party, false, "timed out");
      }
      case BfdEvent _ -> {}
    }
  }

  private void report(Party party, boolean up, String evidence) {
    if (tracked.contains(party.name())) {
      daemon.director.send(new Input.BfdSession(party.name(), up, evidence));
    }
  }

  private void arrive(Datagram datagram) {
    long at = nowNanos();
    socket.add(() -> receive(datagram, at));
    thread.run(this::read);
    ControlPacket packet = datagram.packet();
    if (packet.state() == BfdState.DOWN && packet.diagnostic() == BfdDiagnostic.TIMED_OUT.wire()) {
      daemon.vrrp.neighbourAsks(datagram.from());
    }
  }

  private void read() {
    for (Runnable next = socket.poll(); next != null; next = socket.poll()) {
      next.run();
    }
  }

  private void receive(Datagram datagram, long at) {
    End end = sessionOf(datagram);
    if (end != null) {
      table.dispatch(end, new SessionEvent.Heard(datagram.packet()), at, nowNanos());
    }
  }

  private @Nullable End sessionOf(Datagram datagram) {
    ControlPacket packet = datagram.packet();
    for (End end : table.sessions()) {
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
        .filter(device -> arrivesBy(datagram, device))
        .min(String::compareTo)
        .map(device -> table.addCaller(datagram.from(), datagram.to(), device))
        .orElse(null);
  }

  private boolean matches(Datagram datagram, Ends ends) {
    return ends.peer().equals(datagram.from())
        && ends.multihop() == datagram.multihop()
        && (ends.device() == null || arrivesBy(datagram, ends.device()));
  }

  /** Only VRRP instances say which link a device is on: one without any may be on all. */
  private boolean arrivesBy(Datagram datagram, String device) {
    List<String> links =
        machine.setup().configuration().vrrpInstances().stream()
            .filter(instance -> device.equals(instance.interfaceName()))
            .map(instance -> machine.spec().ports().apply(instance).link())
            .toList();
    return datagram.link().isEmpty() || links.isEmpty() || links.contains(datagram.link());
  }

  @Override
  public long nowNanos() {
    return machine.clock.nanos();
  }

  @Override
  public End create(BfdSettings settings, boolean caller) {
    return new End(settings, caller);
  }

  private Session newSession(BfdSettings settings) {
    return new Session(
        settings, machine.random.nextInt() | 1, machine.random.nextLong(), nowNanos());
  }

  @Override
  public void arm(End end) {
    end.timer.set(machine.clock.when(end.session.deadlineNanos()));
  }

  @Override
  public void detach(End end) {
    end.detached = true;
  }

  @Override
  public void scheduleAdminDown(long nanos) {
    adminDownTimer.set(machine.cluster.now() + nanos);
  }

  @Override
  public void send(End end, SessionAction.Send as) {
    ControlPacket packet = end.session.packet(as);
    Machine to = end.neighbour;
    if (to == null) {
      OtherHost host = Objects.requireNonNull(end.host);
      host.carry(() -> host.on(new SessionEvent.Heard(packet)));
      return;
    }
    Ends ends = end.settings().ends();
    MachineSpec.Port port = machine.portTowards(ends.peer(), ends.device());
    if (machine.kernel.isUp(ends.device()) && machine.cluster.carries(machine, to, port.link())) {
      var datagram =
          new Datagram(
              port.source(),
              ends.peer(),
              port.link(),
              ends.multihop(),
              end.settings().hops().sent(),
              packet);
      machine.cluster.transmit(
          machine,
          to,
          () -> {
            Daemon theirs = to.daemon();
            if (theirs != null) {
              theirs.bfd.arrive(datagram);
            }
          });
    }
  }

  /** Our end of a session. The other one is at a neighbour, or else at another host. */
  final class End extends ManagedSession {
    private final Scheduler.Timer timer = thread.timer(this::tick);
    private final @Nullable Machine neighbour;
    private final @Nullable OtherHost host;
    private boolean detached;

    End(BfdSettings settings, boolean caller) {
      super(newSession(settings), caller);
      neighbour = machine.cluster.machineAt(settings.ends().peer());
      host = neighbour == null ? new OtherHost(this) : null;
    }

    private void tick() {
      read();
      if (!detached) {
        long now = nowNanos();
        table.dispatch(this, TICK, now, now);
      }
    }
  }

  /** The passive end at a host that is no director, such as a server. It never stands still. */
  private final class OtherHost {
    private final End ours;
    private final Session session;
    private final Scheduler.Timer timer = machine.cluster.scheduler.new Timer(() -> on(TICK));

    OtherHost(End ours) {
      this.ours = ours;
      this.session = newSession(ours.settings().passive(true));
    }

    void on(SessionEvent event) {
      List<SessionAction> actions = new ArrayList<>(2);
      BfdMachine.on(session, event, nowNanos(), nowNanos(), actions);
      for (SessionAction action : actions) {
        if (action instanceof SessionAction.Send as) {
          var heard = new SessionEvent.Heard(session.packet(as));
          carry(() -> deliver(heard));
        }
      }
      timer.set(machine.clock.when(session.deadlineNanos()));
    }

    private void deliver(SessionEvent.Heard heard) {
      long at = nowNanos();
      socket.add(() -> {
        if (!ours.detached) {
          table.dispatch(ours, heard, at, nowNanos());
        }
      });
      thread.run(BfdThread.this::read);
    }

    void carry(Runnable arrival) {
      Cluster cluster = machine.cluster;
      if (cluster.answers(machine, ours.party().peer())) {
        cluster.scheduler.after(cluster.physics.wireNanos(), arrival);
      }
    }
  }
}
