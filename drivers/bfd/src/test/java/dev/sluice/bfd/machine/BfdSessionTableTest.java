package dev.sluice.bfd.machine;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdDesiredState.UnsolicitedPolicy;
import dev.sluice.bfd.BfdEvent;
import dev.sluice.bfd.BfdEvent.Party;
import dev.sluice.bfd.BfdSettings;
import dev.sluice.bfd.BfdSettings.Endpoints;
import dev.sluice.bfd.codec.BfdControlPacket;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Reloads, pauses and stops, as the neighbour sees them. At first a has called b. */
class BfdSessionTableTest {
  private static final BfdSettings.Timing PACE = BfdSettings.Timing.every(Duration.ofMillis(50), 3);

  private static final Duration PAUSE = Duration.ofSeconds(2);

  private final Router a = new Router("10.0.0.1");
  private final Router b = new Router("10.0.0.2");
  private long now;

  @BeforeEach
  void connect() {
    a.apply(b.session("b"));
    b.apply();
    pass(3_000);
    for (Router router : List.of(a, b)) {
      assertThat(router.events).hasExactlyElementsOfTypes(BfdEvent.Up.class);
      router.events.clear();
    }
  }

  @Test
  void aSessionStaysUpWhenRoutersSwapRoles() {
    a.apply();
    pass(1_000);
    b.apply(a.session("a"));
    pass(1_000);
    assertThat(a.events).isEmpty();
    assertThat(b.events).isEmpty();
    assertThat(a.parties()).containsExactly(new Party("10.0.0.2%eth0", b.address, true));
    assertThat(b.parties()).containsExactly(new Party("a", a.address, false));
  }

  @Test
  void aRenamedSessionGoesOnAndItsDuplicateIsLeftOut() {
    a.apply(b.session("first"), b.session("second"));
    pass(1_000);
    assertThat(a.parties()).extracting(Party::name).containsExactly("first");
    assertThat(a.events).hasExactlyElementsOfTypes(BfdEvent.Warning.class);
    assertThat(b.events).isEmpty();
  }

  @Test
  void aStopIsNoFailureEvenIfTwoPacketsAreLost() {
    a.toLose = 2;
    a.table.stopAll(() -> a.toLose = Integer.MAX_VALUE);
    pass(5_000);
    assertThat(a.toLose).as("the stop has ended").isEqualTo(Integer.MAX_VALUE);
    assertThat(b.events)
        .hasExactlyElementsOfTypes(BfdEvent.PeerAdminDown.class, BfdEvent.CallerLeft.class);
  }

  @Test
  void aSilentCallerIsRemovedButAConfiguredPeerStays() {
    a.toLose = Integer.MAX_VALUE;
    pass(5_000);
    assertThat(b.events)
        .hasExactlyElementsOfTypes(BfdEvent.TimedOut.class, BfdEvent.CallerLeft.class);
    assertThat(b.parties()).isEmpty();
    assertThat(a.parties()).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"true, false", "false, true", "true, true"})
  void anAnnouncedPauseIsNoFailure(boolean aPauses, boolean bPauses) {
    List<Router> pausing =
        Stream.of(a, b).filter(router -> router == a ? aPauses : bPauses).toList();
    for (Router router : pausing) {
      router.toLose = 1;
      router.table.announcePause(PAUSE, () -> router.paused = true);
      assertThat(router.paused).as("confirmed, although the announcement was lost").isFalse();
    }
    pass(100);
    assertThat(pausing).allMatch(router -> router.paused);
    pass((int) PAUSE.toMillis() - 100);
    for (Router router : pausing) {
      router.paused = false;
      router.table.announcePause(Duration.ZERO, () -> {});
    }
    pass(1_000);
    assertThat(a.events).isEmpty();
    assertThat(b.events).isEmpty();

    a.paused = true;
    pass(150);
    assertThat(b.events).as("a failure afterwards").first().isInstanceOf(BfdEvent.TimedOut.class);
  }

  @Test
  void aReloadKeepsAnAnnouncedPause() {
    a.table.announcePause(PAUSE, () -> {});
    a.apply(b.session("renamed"));
    pass(100);
    a.paused = true;
    pass(1_000);
    assertThat(b.events).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPauseDoesNotWaitForASessionThatEnds(boolean removed) {
    b.paused = true;
    a.table.announcePause(PAUSE, () -> a.paused = true);
    if (removed) {
      a.apply();
    }
    pass(200);
    assertThat(a.paused).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"50, 3, 41", "300, 3, 8", "1000, 5, 5", "1, 3, 255"})
  void aPauseRaisesTheMultiplierOnlyAsFarAsNeeded(int millis, int configured, int announced) {
    var timing = BfdSettings.Timing.every(Duration.ofMillis(millis), configured);
    long interval = timing.minTx().toNanos();
    assertThat(timing.tolerating(PAUSE, interval).multiplier()).isEqualTo(announced);
    assertThat(timing.tolerating(Duration.ZERO, interval)).isEqualTo(timing);
  }

  @Test
  void aSlowerPeerWaitsNoLongerThanAnnounced() {
    b.apply(a.session("a").with(BfdSettings.Timing.every(Duration.ofMillis(300), 3)));
    pass(2_000);
    a.table.announcePause(PAUSE, () -> a.paused = true);
    pass(2_000);
    assertThat(b.events).isEmpty();
    pass(500);
    assertThat(b.events).first().isInstanceOf(BfdEvent.TimedOut.class);
  }

  @Test
  void aPauseThatIsOverDoesNotCountAsAStall() {
    b.table.announcePause(PAUSE, () -> {});
    pass(100);
    b.paused = true;
    a.table.announcePause(PAUSE, () -> {});
    pass(10);
    stall(a, 500);
    a.table.announcePause(Duration.ZERO, () -> {});
    stall(a, 110);
    assertThat(a.events).isEmpty();
  }

  private void stall(Router router, int millis) {
    router.paused = true;
    pass(millis);
    router.paused = false;
    pass(1);
  }

  private void pass(int millis) {
    for (int i = 0; i < millis; i++) {
      now += 1_000_000;
      a.turn(b);
      b.turn(a);
    }
  }

  private final class Router implements BfdSessionEnvironment<ManagedBfdSession> {
    final InetAddress address;
    final List<BfdEvent> events = new ArrayList<>();
    final BfdSessionTable<ManagedBfdSession> table = new BfdSessionTable<>(this, events::add);
    final Queue<BfdControlPacket> sent = new ArrayDeque<>();
    int toLose;
    boolean paused;
    int created;
    long adminDownAt;

    Router(String address) {
      this.address = InetAddress.ofLiteral(address);
    }

    BfdSettings session(String name) {
      return BfdSettings.of(name, new Endpoints(address, null, "eth0", null, false), PACE);
    }

    void apply(BfdSettings... sessions) {
      table.apply(
          new BfdDesiredState(List.of(sessions), new UnsolicitedPolicy(Set.of("eth0"), PACE)));
    }

    List<Party> parties() {
      return table.sessions().stream().map(ManagedBfdSession::party).toList();
    }

    void turn(Router other) {
      if (paused) {
        return;
      }
      while (!other.sent.isEmpty()) {
        BfdControlPacket packet = other.sent.remove();
        if (table.sessions().isEmpty()
            && table.callerRefusal(packet.state(), false, false, 255) == null) {
          table.addCaller(other.address, address, "eth0");
        }
        dispatch(new BfdSessionInput.PacketReceived(packet));
      }
      dispatch(new BfdSessionInput.TimerExpired());
      if (now == adminDownAt) {
        table.repeatAdminDown();
      }
    }

    void dispatch(BfdSessionInput event) {
      List.copyOf(table.sessions()).forEach(running -> table.dispatch(running, event, now, now));
    }

    @Override
    public long nowNanos() {
      return now;
    }

    @Override
    public ManagedBfdSession create(BfdSettings settings, boolean caller) {
      return new ManagedBfdSession(new BfdSessionVariables(settings, ++created, 1, now), caller);
    }

    @Override
    public void send(ManagedBfdSession running, BfdSessionAction.Send as) {
      if (toLose > 0) {
        toLose--;
      } else {
        sent.add(running.session.packet(as));
      }
    }

    @Override
    public void scheduleAdminDown(long nanos) {
      adminDownAt = now + nanos;
    }

    @Override
    public void arm(ManagedBfdSession running) {}

    @Override
    public void detach(ManagedBfdSession running) {}
  }
}
