package dev.sluice.bfd.simulation;

import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdState;
import dev.sluice.bfd.codec.BfdAuthenticator;
import dev.sluice.bfd.codec.BfdControlPacket;
import dev.sluice.bfd.codec.ControlPacketDecoder;
import dev.sluice.bfd.codec.LastPacketCache;
import dev.sluice.bfd.machine.BfdSessionAction;
import dev.sluice.bfd.machine.BfdSessionEnvironment;
import dev.sluice.bfd.machine.BfdSessionInput;
import dev.sluice.bfd.machine.BfdSessionTable;
import dev.sluice.bfd.machine.BfdSessionVariables;
import dev.sluice.bfd.machine.ManagedBfdSession;
import dev.sluice.bfd.machine.StateChangeCause;
import java.lang.foreign.MemorySegment;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** One end of a session, with its socket, on a machine that may stand still. */
final class SimulatedPeer implements BfdSessionEnvironment<ManagedBfdSession> {
  /** A change of a session's state. */
  record Change(long at, BfdState to, StateChangeCause cause) {}

  private record Arrival(MemorySegment packet, long at) {}

  private final SimulatedClock world;
  private final SimulatedWire out;
  private @Nullable SimulatedPeer peer;
  private BfdSettings settings;
  private BfdSessionTable<ManagedBfdSession> table;
  private BfdAuthenticator association;
  private final ArrayDeque<Arrival> socket = new ArrayDeque<>();
  private final ControlPacketDecoder decoder = new ControlPacketDecoder();
  private final LastPacketCache last = new LastPacketCache();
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
    table = new BfdSessionTable<>(this, _ -> {});
    table.apply(BfdDesiredState.of(List.of(settings)));
  }

  @Override
  public long nowNanos() {
    return world.now();
  }

  @Override
  public ManagedBfdSession create(BfdSettings wanted, boolean caller) {
    var fresh =
        new BfdSessionVariables(
            wanted, world.random.nextInt() | 1, world.random.nextLong(), world.now());
    association = new BfdAuthenticator(wanted.authentication(), world.random.nextInt());
    return new ManagedBfdSession(fresh, caller) {
      @Override
      protected void onStateChange(BfdSessionAction.StateChanged change) {
        changes.add(new Change(world.now(), change.to(), change.cause()));
      }
    };
  }

  /** Each turn of {@link #wake} ends by setting the timer. */
  @Override
  public void arm(ManagedBfdSession running) {}

  @Override
  public void detach(ManagedBfdSession running) {
    throw new AssertionError("a session between the same ends has ended");
  }

  @Override
  public void scheduleAdminDown(long nanos) {
    world.at(world.now() + nanos, table::repeatAdminDown);
  }

  BfdSessionVariables session() {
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
          table.apply(BfdDesiredState.of(List.of(other)));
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
    on(new BfdSessionInput.TimerExpired(), world.now());
    if (session().deadlineNanos() != BfdSessionVariables.NO_DEADLINE) {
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
            && (decoder.yourDiscriminator() == 0
                || decoder.yourDiscriminator() == session().discriminator())
            && association.verify(decoder, arrival.at(), session().detectionNanos()) == null;
    if (ours) {
      received = arrival.at();
      standstills.clear();
      on(new BfdSessionInput.PacketReceived(last.of(decoder)), arrival.at());
    }
  }

  private void on(BfdSessionInput event, long at) {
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
  public void send(ManagedBfdSession running, BfdSessionAction.Send send) {
    byte[] bytes = new byte[BfdControlPacket.MAX_LENGTH];
    MemorySegment packet = MemorySegment.ofArray(bytes);
    int _ = session().packet(send).write(packet);
    int length = association.sign(packet);
    if (peer != null) {
      out.carry(Arrays.copyOf(bytes, length), peer);
    }
  }
}
