package dev.sluice.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.loop.EventLoop;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The order in which tries may begin. */
class AttemptLimiterTest {
  private final EventLoop loop = EventLoop.open("test");
  private final List<String> begun = new ArrayList<>();

  @AfterEach
  void close() {
    loop.close();
  }

  private final class One implements AttemptLimiter.Waiter {
    private final String name;
    private final AttemptLimiter.Limit target;
    private final AttemptLimiter.@Nullable Limit kind;
    boolean isWaiting = true;

    One(String name, AttemptLimiter.Limit target, AttemptLimiter.@Nullable Limit kind) {
      this.name = name;
      this.target = target;
      this.kind = kind;
    }

    @Override
    public void onAdmitted() {
      isWaiting = false;
      begun.add(name);
    }

    @Override
    public boolean isWaiting() {
      return isWaiting;
    }

    @Override
    public AttemptLimiter.Limit target() {
      return target;
    }

    @Override
    public AttemptLimiter.@Nullable Limit kind() {
      return kind;
    }
  }

  private One enter(AttemptLimiter gate, String name, AttemptLimiter.Limit target) {
    var one = new One(name, target, null);
    gate.enter(one);
    return one;
  }

  @Test
  void checksOverTheTotalLimitWaitInOrder() {
    var gate = new AttemptLimiter(loop, new CheckLimits(2, 9, 9, 9));
    One a = enter(gate, "a", gate.newTargetLimit());
    One b = enter(gate, "b", gate.newTargetLimit());
    enter(gate, "c", gate.newTargetLimit());
    One d = enter(gate, "d", gate.newTargetLimit());
    enter(gate, "e", gate.newTargetLimit());
    assertThat(begun).containsExactly("a", "b");
    assertThat(gate.queued()).isEqualTo(3);
    d.isWaiting = false;
    gate.onCancelled(d);
    gate.leave(b);
    gate.leave(a);
    assertThat(begun).containsExactly("a", "b", "c", "e");
    assertThat(gate.queued()).isZero();
    assertThat(gate.peak()).isEqualTo(2);
  }

  @Test
  void aTargetThatHangsHoldsUpNobodyElse() {
    var gate = new AttemptLimiter(loop, new CheckLimits(9, 1, 9, 9));
    AttemptLimiter.Limit hangs = gate.newTargetLimit();
    One a = enter(gate, "a", hangs);
    One b = enter(gate, "b", hangs);
    enter(gate, "c", hangs);
    enter(gate, "d", gate.newTargetLimit());
    assertThat(begun).containsExactly("a", "d");
    gate.leave(a);
    gate.leave(b);
    assertThat(begun).containsExactly("a", "d", "b", "c");
  }

  @Test
  void aGuestThatWasCalledAndIsGoneLeavesItsPlaceToTheNext() {
    var gate = new AttemptLimiter(loop, new CheckLimits(2, 1, 9, 9));
    AttemptLimiter.Limit one = gate.newTargetLimit();
    One a = enter(gate, "a", one);
    One b = enter(gate, "b", gate.newTargetLimit());
    One c = enter(gate, "c", gate.newTargetLimit());
    One d = enter(gate, "d", one);
    enter(gate, "e", one);
    gate.leave(a); // c begins; d and e are in the line
    d.isWaiting = false;
    gate.onCancelled(d);
    gate.leave(b);
    gate.leave(c);
    assertThat(begun).containsExactly("a", "b", "c", "e");
  }

  @Test
  void scriptsAreLimitedOfThemselves() {
    var gate = new AttemptLimiter(loop, new CheckLimits(9, 9, 1, 9));
    var a = new One("a", gate.newTargetLimit(), gate.scripts);
    gate.enter(a);
    gate.enter(new One("b", gate.newTargetLimit(), gate.scripts));
    enter(gate, "c", gate.newTargetLimit());
    assertThat(begun).containsExactly("a", "c");
    gate.leave(a);
    assertThat(begun).containsExactly("a", "c", "b");
  }

  @Test
  void aCheckWithoutADescriptorIsQueuedFirst() {
    var gate = new AttemptLimiter(loop, new CheckLimits(9, 9, 9, 9));
    One a = enter(gate, "a", gate.newTargetLimit());
    One b = enter(gate, "b", gate.newTargetLimit());
    b.isWaiting = true;
    gate.exhausted(b, "too many open files");
    enter(gate, "c", gate.newTargetLimit());
    assertThat(begun).containsExactly("a", "b");
    gate.leave(a);
    assertThat(begun).containsExactly("a", "b", "b");
    gate.leave(b);
    assertThat(begun).containsExactly("a", "b", "b", "c");
    assertThat(gate.descriptorShortages()).isEqualTo(1);
  }

  @Test
  void limitsLeaveDescriptorsToOthers() {
    assertThat(CheckLimits.of(1024, 100)).isEqualTo(new CheckLimits(732, 16, 183, 366));
    assertThat(CheckLimits.of(64, 60)).isEqualTo(new CheckLimits(8, 16, 2, 4));
    assertThat(CheckLimits.of(1 << 30, 60)).isEqualTo(new CheckLimits(32_768, 16, 256, 1024));
  }
}
