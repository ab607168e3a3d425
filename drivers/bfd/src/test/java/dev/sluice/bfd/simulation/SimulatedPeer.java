package dev.sluice.bfd.simulation;

import dev.sluice.bfd.BfdDesired;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.Association;
import dev.sluice.bfd.codec.ControlDecoder;
import dev.sluice.bfd.codec.ControlPacket;
import dev.sluice.bfd.codec.LastPacket;
import dev.sluice.bfd.machine.ManagedSession;
import dev.sluice.bfd.machine.Session;
import dev.sluice.bfd.machine.SessionAction;
import dev.sluice.bfd.machine.SessionEvent;
import dev.sluice.bfd.machine.SessionHost;
import dev.sluice.bfd.machine.SessionTable;
import dev.sluice.bfd.machine.StateChangeCause;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One end of a session, with its socket, on a machine that may stand still. */
final class SimulatedPeer implements SessionHost<ManagedSession> {
  /** A change of a session's state. */
  record Change(long at, BfdState to, StateChangeCause cause) {}

  private record Arrival(MemorySegment packet, long at) {}

  private final SimulatedClock world;
  private final SimulatedWire out;
  private @Nullable SimulatedPeer peer;
  private BfdSettings settings;
  private SessionTable<ManagedSession> table;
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
    boot();
  }

  void start(SimulatedPeer other) {
    peer = other;
    wake();
  }

  private void boot() {
    table = new SessionTable<>(this, _ -> {});
    table.apply(BfdDesired.of(List.of(settings)));
  }

  @Override
  public long nowNanos() {
    return world.now();
  }

  @Override
  public ManagedSession create(BfdSettings wanted, boolean caller) {
    var fresh =
        new Session(wanted, world.random.nextInt() | 1, world.random.nextLong(), world.now());
    association = new Association(wanted.authentication(), world.random.nextInt());
    return new ManagedSession(fresh, caller) {
      @Override
      protected void onStateChange(SessionAction.StateChanged change) {
        changes.add(new Change(world.now(), change.to(), change.cause()));
      }
    };
  }

  /** Each turn of {@link #wake} ends by setting the timer. */
  @Override
  public void arm(ManagedSession running) {}

  @Override
  public void detach(ManagedSession running) {
    throw new AssertionError("a session between the same ends has ended");
  }

  @Override
  public void scheduleAdminDown(long nanos) {
    world.at(world.now() + nanos, table::repeatAdminDown);
  }

  Session session() {
    return table.sessions().getFirst().session;
  }

  boolean up() {
    return session().state() == BfdState.UP;
  }

  /** The daemon is killed, and a new one begins, once the machine moves. */
  void restart() {
    if (world.now() < frozenUntil) {
      world.at(frozenUntil, this::restart);
      return;
    }
    socket.clear();
    boot();
    changes.add(new Change(world.now(), session().state(), StateChangeCause.ENABLED));
    wake();
  }

  void resettle(BfdSettings other) {
    settings = other;
    world.at(
        frozenUntil,
        () -> {
          table.apply(BfdDesired.of(List.of(other)));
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
    if (session().deadlineNanos() != Session.NONE) {
      world.at(session().deadlineNanos(), this::wakeIfDue);
    }
  }

  private void wakeIfDue() {
    if (session().deadlineNanos() <= world.now()) {
      wake();
    }
  }

  private void reads(Arrival arrival) {
    MemorySegment packet = arrival.packet();
    boolean ours =
        decoder.load(packet, (int) packet.byteSize()) == null
            && (decoder.yours() == 0 || decoder.yours() == session().discriminator())
            && association.verify(decoder, arrival.at(), session().detectionNanos()) == null;
    if (ours) {
      received = arrival.at();
      standstills.clear();
      on(new SessionEvent.Heard(last.of(decoder)), arrival.at());
    }
  }

  private void on(SessionEvent event, long at) {
    long detection = session().detectionNanos();
    // It cannot notice this standstill: until its next deadline it would have slept anyway.
    long slept = session().txInterval() + session().rxInterval();
    long excused = standstills.stream().mapToLong(still -> Math.max(0, still - slept)).sum();
    int before = changes.size();
    table.dispatch(table.sessions().getFirst(), event, at, world.now());
    for (Change change : changes.subList(before, changes.size())) {
      if (change.cause() == StateChangeCause.TIMED_OUT
          && world.now() - received - excused < detection) {
        throw new AssertionError(
            "after %d us of silence, %d of them our own, the peer counts as lost; %d are due"
                .formatted((world.now() - received) / 1000, excused / 1000, detection / 1000));
      }
    }
  }

  @Override
  public void send(ManagedSession running, SessionAction.Send send) {
    byte[] bytes = new byte[ControlPacket.MOST];
    MemorySegment packet = MemorySegment.ofArray(bytes);
    int _ = session().packet(send).write(packet);
    int length = association.seal(packet);
    if (peer != null) {
      out.carry(Arrays.copyOf(bytes, length), peer);
    }
  }
}
