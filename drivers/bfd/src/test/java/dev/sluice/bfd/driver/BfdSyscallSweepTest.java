package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdState;
import dev.sluice.linux.testing.KernelState;
import dev.sluice.linux.testing.SyscallSweep;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;

/** BFD starts, reloads and stops while its system calls fail. */
@Tag("netns")
@Isolated
class BfdSyscallSweepTest {
  private final SyscallSweep sweep = new SyscallSweep(12, BfdSyscallSweepTest::lifeCycle);

  @Test
  @Tag("rest")
  @Timeout(300)
  void someFailingCalls() {
    sweep.slice(12);
  }

  @Test
  @Tag("long")
  @Timeout(3600)
  void everyFailingCall() {
    sweep.all();
  }

  private static void lifeCycle(SyscallSweep.Run run) {
    run.expect("stopped", () -> true, KernelState::network);
    AtomicReference<BfdDriver> driver = new AtomicReference<>();
    try (TestSpeaker peer = new TestSpeaker(run.peer)) {
      peer.apply(TestSpeaker.to("10.77.0.1", 300, 5), TestSpeaker.to("fd77::1", 300, 5));
      try {
        run.step("start");
        run.attemptTwice(() -> driver.set(BfdDriver.start(_ -> {})));
        applyAndExpectUp(run, driver.get(), "10.77.0.2");
        run.step("reload");
        applyAndExpectUp(run, driver.get(), "fd77::2");
        run.step("stop");
      } finally {
        if (driver.get() != null) {
          run.perform(driver.get()::close);
        }
      }
    }
    run.expect("stopped", () -> true, KernelState::network);
  }

  private static void applyAndExpectUp(SyscallSweep.Run run, BfdDriver driver, String neighbor) {
    driver.apply(BfdDesiredState.of(List.of(TestSpeaker.to(neighbor, 300, 5)))).join();
    run.expect(
        neighbor,
        () -> driver.snapshot().sessions().getFirst().state() == BfdState.UP,
        KernelState::network);
  }
}
