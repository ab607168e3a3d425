package dev.sluice.vrrp.driver.device;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.Errno;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.loop.EventLoop;
import dev.sluice.linux.netlink.CarrierProbe;
import dev.sluice.linux.netlink.CarrierProbe.PollMethod;
import dev.sluice.vrrp.VrrpListener;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class LinkbeatPollerTest {
  private static CarrierProbe failToOpen() {
    throw new SyscallException("socket", Errno.EPERM, "open a socket");
  }

  @Test
  void aFailureIsReportedOnTheEventLoopThread() {
    List<Thread> callers = new CopyOnWriteArrayList<>();
    try (EventLoop loop = EventLoop.open("test")) {
      VrrpListener listener =
          _ -> {
            callers.add(Thread.currentThread());
            loop.stop();
          };
      try (var poller =
          new LinkbeatPoller(loop, LinkbeatPollerTest::failToOpen, listener, (_, _) -> {})) {
        loop.execute(() -> {
          loop.timer(loop::stop).after(TimeUnit.SECONDS.toNanos(30));
          poller.configure(Map.of("eth0", List.of(PollMethod.IOCTL)));
        });
        loop.run();
      }
    }
    assertThat(callers).containsExactly(Thread.currentThread());
  }
}
