package dev.sluice.bfd.simulation;

import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.Association;
import dev.sluice.bfd.codec.ControlDecoder;
import dev.sluice.bfd.codec.ControlPacket;
import dev.sluice.bfd.codec.LastPacket;
import dev.sluice.bfd.machine.BfdMachine;
import dev.sluice.bfd.machine.Session;
import dev.sluice.bfd.machine.SessionAction;
import dev.sluice.bfd.machine.SessionEvent;
import dev.sluice.bfd.machine.StateChangeCause;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One end of a session, with its socket, on a machine that may stand still. */
final class SimulatedPeer {
  /** A change of a session's state. */
  record Change(long at, BfdState to, StateChangeCause cause) {}

  private record Arrival(MemorySegment packet, long at) {}

  private final SimulatedClock world;
  private final SimulatedWire out;
  private @Nullable SimulatedPeer peer;
  private BfdSettings settings;
  private Session session;
  private Association association;
  private final ArrayDeque<Arrival> socket = new ArrayDeque<>();
  private final ControlDecoder decoder = new ControlDecoder();
  private final LastPacket last = new LastPacket();
  final List<Change> changes = new ArrayList<>();

  private long frozenUntil;
  private boolean deaf;

  /** When the kernel last took a good packet. */
  private long received;

  /** How long the machine has stood still since then, each time. */
  private final List<Long> standstills = new ArrayList<>();

  SimulatedPeer(SimulatedClock world, SimulatedWire out, BfdSettings settings) {
    this.world = world;
    this.out = out;
    this.settings = settings;
    this.session = fresh();
    this.association = new Association(settings.authentication(), world.random.nextInt());
  }

  void start(SimulatedPeer other) {
    peer = other;
    wake();
  }

  private Session fresh() {
    int discriminator = world.random.nextInt() | 1;
    return new Session(settings, discriminator, world.random.nextLong(), world.now());
  }

  Session session() {
    return session;
  }

  boolean up() {
    return session.state() == BfdState.UP;
  }

  /** The daemon is killed, and a new one begins, once the machine moves. */
  void restart() {
    if (world.now() < frozenUntil) {
      world.at(frozenUntil, this::restart);
      return;
    }
    socket.clear();
    session = fresh();
    association = new Association(settings.authentication(), world.random.nextInt());
    changes.add(new Change(world.now(), session.state(), StateChangeCause.ENABLED));
    wake();
  }

  void resettle(BfdSettings other) {
    settings = other;
    world.at(
        frozenUntil,
        () -> {
          on(new SessionEvent.SettingsReplaced(other), world.now());
          wake();
        });
  }

  BfdSettings settings() {
    return settings;
  }

  /**
   * Stands still.
   *
   * @param whole the machine, whose kernel takes no packets either; else only the daemon
   */
  void freeze(long nanos, boolean whole) {
    if (world.now() < frozenUntil) {
      return;
    }
    frozenUntil = world.now() + nanos;
    deaf = whole;
    if (whole) {
      standstills.add(nanos);
    }
    world.at(frozenUntil, this::wake);
  }

  void arrives(byte[] packet) {
    boolean frozen = world.now() < frozenUntil;
    if (!frozen || !deaf) {
      socket.add(new Arrival(MemorySegment.ofArray(packet), world.now()));
    }
    if (!frozen) {
      wake();
    }
  }

  /** A turn of the loop: packets first, then the clock. */
  private void wake() {
    if (world.now() < frozenUntil) {
      return;
    }
    Arrival next;
    while ((next = socket.poll()) != null) {
      reads(next);
    }
    on(new SessionEvent.TimerExpired(), world.now());
    if (session.deadlineNanos() != Session.NONE) {
      world.at(session.deadlineNanos(), this::wakeIfDue);
    }
  }

  private void wakeIfDue() {
    if (session.deadlineNanos() <= world.now()) {
      wake();
    }
  }

  private void reads(Arrival arrival) {
    MemorySegment packet = arrival.packet();
    boolean ours =
        decoder.load(packet, (int) packet.byteSize()) == null
            && (decoder.yours() == 0 || decoder.yours() == session.discriminator())
            && association.verify(decoder, arrival.at(), session.detectionNanos()) == null;
    if (ours) {
      received = arrival.at();
      standstills.clear();
      on(new SessionEvent.Heard(last.of(decoder)), arrival.at());
    }
  }

  private void on(SessionEvent event, long at) {
    long detection = session.detectionNanos();
    // It cannot notice this standstill: until its next deadline it would have slept anyway.
    long slept = session.txInterval() + session.rxInterval();
    long excused = standstills.stream().mapToLong(still -> Math.max(0, still - slept)).sum();
    List<SessionAction> actions = new ArrayList<>();
    BfdMachine.on(session, event, at, world.now(), actions);
    for (SessionAction action : actions) {
      switch (action) {
        case SessionAction.Send send -> sends(send);
        case SessionAction.StateChanged(BfdState _, BfdState to, StateChangeCause cause) -> {
          changes.add(new Change(world.now(), to, cause));
          if (cause == StateChangeCause.TIMED_OUT && world.now() - received - excused < detection) {
            throw new AssertionError(
                "after %d us of silence, %d of them our own, the peer counts as lost; %d are due"
                    .formatted((world.now() - received) / 1000, excused / 1000, detection / 1000));
          }
        }
        case SessionAction.PeerForgotten _, SessionAction.Count _ -> {}
      }
    }
  }

  private void sends(SessionAction.Send send) {
    byte[] bytes = new byte[ControlPacket.MOST];
    MemorySegment packet = MemorySegment.ofArray(bytes);
    int _ = session.packet(send).write(packet);
    int length = association.seal(packet);
    if (peer != null) {
      out.carry(Arrays.copyOf(bytes, length), peer);
    }
  }
}
