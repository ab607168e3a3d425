package dev.sluice.sim.cluster;

import dev.sluice.bfd.BfdDesired;
import dev.sluice.bfd.BfdDiagnostic;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.ControlPacket;
import dev.sluice.bfd.machine.BfdMachine;
import dev.sluice.bfd.machine.Session;
import dev.sluice.bfd.machine.SessionAction;
import dev.sluice.bfd.machine.SessionEvent;
import dev.sluice.bfd.machine.StateChangeCause;
import dev.sluice.director.port.Input;
import java.net.InetAddress;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Runs the real {@link BfdMachine}. A session with a host that is no machine of the cluster, such
 * as a real server, has its other end here, too.
 */
final class BfdThread {
  final SimulatedThread thread;
  private final Daemon daemon;
  private final Machine machine;
  private final Map<InetAddress, End> ends = new LinkedHashMap<>();
  private final Queue<Runnable> socket = new ArrayDeque<>();
  private BfdDesired.Callers callers = BfdDesired.Callers.none();

  BfdThread(Daemon daemon, Machine machine) {
    this.daemon = daemon;
    this.machine = machine;
    this.thread = new SimulatedThread(machine.cluster, machine.random.split(), () -> {});
  }

  void apply(BfdDesired desired) {
    thread.post(() -> {
      callers = desired.callers();
      Set<InetAddress> wanted = new HashSet<>();
      for (BfdSettings settings : desired.sessions()) {
        InetAddress peer = settings.ends().peer();
        if (wanted.add(peer)) {
          configure(peer, settings);
        }
      }
      for (End end : List.copyOf(ends.values())) {
        if (!end.caller && !wanted.contains(end.peer)) {
          end.close();
        }
      }
    });
  }

  private void configure(InetAddress peer, BfdSettings settings) {
    End end = ends.get(peer);
    if (end == null) {
      end = new End(settings, false);
      ends.put(peer, end);
      end.report(false, "not up yet");
    }
    end.caller = false;
    end.on(new SessionEvent.SettingsReplaced(settings), machine.clock.nanos());
  }

  void stop() {
    callers = BfdDesired.Callers.none();
    List.copyOf(ends.values()).forEach(End::close);
  }

  private void arrive(InetAddress from, ControlPacket packet) {
    long at = machine.clock.nanos();
    socket.add(() -> hear(from, packet, at));
    thread.run(this::read);
    if (packet.state() == BfdState.DOWN && packet.diagnostic() == BfdDiagnostic.TIMED_OUT.wire()) {
      daemon.vrrp.neighbourAsks(from);
    }
  }

  private void read() {
    for (Runnable next = socket.poll(); next != null; next = socket.poll()) {
      next.run();
    }
  }

  private void hear(InetAddress from, ControlPacket packet, long at) {
    End end = ends.get(from);
    if (end == null && packet.yours() == 0 && !callers.devices().isEmpty()) {
      BfdSettings passive =
          BfdSettings.of("caller", BfdSettings.Ends.to(from), callers.pace()).passive(true);
      end = new End(passive, false);
      end.caller = true;
      ends.put(from, end);
    }
    if (end != null) {
      end.hear(packet, at);
    }
  }

  /** One end of a session. */
  private final class End {
    private final InetAddress peer;
    private final Session session;
    private final Scheduler.Timer timer;
    private final @Nullable Machine neighbour;

    /** Whether this is the end at a host that is no director: it never stands still. */
    private final boolean remote;

    /** The other end, if that is here. */
    private @Nullable End mirror;

    private boolean caller;
    private boolean closed;

    End(BfdSettings settings, boolean remote) {
      this.peer = settings.ends().peer();
      this.remote = remote;
      this.neighbour = machine.cluster.machineAt(peer);
      this.session =
          new Session(
              settings,
              machine.random.nextInt() | 1,
              machine.random.nextLong(),
              machine.clock.nanos());
      this.timer =
          remote ? machine.cluster.scheduler.new Timer(this::tick) : thread.timer(this::tick);
      if (neighbour == null && !remote) {
        mirror = new End(settings.passive(true), true);
        mirror.mirror = this;
      }
    }

    private void tick() {
      if (!remote) {
        read();
      }
      on(new SessionEvent.TimerExpired(), machine.clock.nanos());
    }

    void hear(ControlPacket packet, long at) {
      if (packet.yours() == 0 || packet.yours() == session.discriminator()) {
        on(new SessionEvent.Heard(packet), at);
      }
    }

    void close() {
      on(
          new SessionEvent.SettingsReplaced(session.settings().adminDown(true)),
          machine.clock.nanos());
      closed = true;
      ends.remove(peer);
    }

    void on(SessionEvent event, long at) {
      if (closed) {
        return;
      }
      List<SessionAction> actions = new ArrayList<>(2);
      BfdMachine.on(session, event, at, machine.clock.nanos(), actions);
      for (SessionAction action : actions) {
        switch (action) {
          case SessionAction.Send as -> send(session.packet(as));
          case SessionAction.StateChanged change when !remote -> changed(change);
          case SessionAction _ -> {}
        }
      }
      timer.set(machine.clock.when(session.deadlineNanos()));
    }

    private void changed(SessionAction.StateChanged change) {
      if (change.to() == BfdState.UP) {
        report(true, "up");
      } else if (change.from() == BfdState.UP && change.cause() == StateChangeCause.TIMED_OUT) {
        long silence = machine.clock.nanos() - session.heardNanos();
        if (neighbour != null) {
          machine.cluster.observer.bfdTimedOut(machine, neighbour);
        }
        daemon.vrrp.neighbourLost(session.settings().name(), peer, silence);
        report(false, "timed out");
      } else if (change.from() == BfdState.UP && change.cause() == StateChangeCause.PEER_DOWN) {
        report(false, "the peer says Down");
      }
    }

    /** Only the sessions of {@code bfd_instance} concern the director. */
    void report(boolean up, String evidence) {
      String name = session.settings().name();
      if (machine.setup().configuration().trackers().bfdInstances().stream()
          .anyMatch(instance -> instance.name().equals(name))) {
        daemon.director.send(new Input.BfdSession(name, up, evidence));
      }
    }

    private void send(ControlPacket packet) {
      Cluster cluster = machine.cluster;
      End other = mirror;
      if (other != null && cluster.answers(machine, peer)) {
        cluster.scheduler.after(
            cluster.physics.wireNanos(),
            remote ? () -> arrive(peer, packet) : () -> other.hear(packet, machine.clock.nanos()));
      }
      Machine to = neighbour;
      if (to == null) {
        return;
      }
      MachineSpec.Port port = machine.portTowards(peer, session.settings().ends().device());
      if (machine.kernel.isUp(session.settings().ends().device())
          && cluster.carries(machine, to, port.link())) {
        cluster.transmit(
            machine,
            to,
            () -> {
              Daemon theirs = to.daemon();
              if (theirs != null) {
                theirs.bfd.arrive(port.source(), packet);
              }
            });
      }
    }
  }
}
