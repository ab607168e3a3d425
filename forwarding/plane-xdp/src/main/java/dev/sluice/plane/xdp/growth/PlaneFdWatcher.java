package dev.sluice.plane.xdp.growth;

import dev.sluice.linux.loop.EventLoop;
import dev.sluice.plane.xdp.XdpPlane;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Wakes the plane's owner thread as soon as the kernel reports a changed neighbor, route or link,
 * or the BPF programs signal failing handshakes. Without it, a real server's new MAC address, for
 * example, would not be used until the next once-per-second tick.
 *
 * <p>The thread {@code sluice-netlink} only waits until one of the plane's file descriptors is
 * readable. It then stops watching that descriptor and submits a task to the owner thread, which
 * reads the data and enables the descriptor again. {@link GrowingPlane} starts one watcher for each
 * plane.
 */
final class PlaneFdWatcher implements AutoCloseable {
  private static final long JOIN_TIMEOUT_MILLIS = 5_000;

  private final EventLoop loop;
  private final Thread thread;

  /**
   * Accessed only on the owner thread, where tasks for earlier notifications may still be queued
   * after {@link #close}.
   */
  private boolean closed;

  private PlaneFdWatcher(EventLoop loop) {
    this.loop = loop;
    this.thread =
        Thread.ofPlatform().name("sluice-netlink").daemon().unstarted(loop::runSupervised);
  }

  /**
   * Starts the thread. After the plane has processed a change of links, addresses or routes, {@code
   * onNetworkChanged} runs on the owner thread.
   */
  static PlaneFdWatcher start(XdpPlane plane, Executor owner, Runnable onNetworkChanged) {
    EventLoop loop = EventLoop.open("netlink");
    var watcher = new PlaneFdWatcher(loop);
    Runnable networkHandler =
        () -> {
          if (plane.onNetworkChange()) {
            onNetworkChanged.run();
          }
        };
    try {
      plane.networkFds().forEach(fd -> watcher.register(fd, owner, networkHandler));
      watcher.register(plane.signalFd(), owner, plane::onSignals);
      watcher.thread.start();
    } catch (RuntimeException | OutOfMemoryError e) {
      loop.close();
      throw e;
    }
    return watcher;
  }

  private void register(int fd, Executor owner, Runnable handler) {
    var registration = new EventLoop.Watch[1];
    // This is a timer because the loop runs a timer again if it throws, and epoll_ctl may fail.
    EventLoop.Timer watchAgain = loop.timer(() -> registration[0].interest(EventLoop.READ));
    registration[0] =
        loop.watch(
            fd,
            EventLoop.READ,
            _ -> {
              registration[0].interest(0);
              owner.execute(() -> {
                if (closed) {
                  return;
                }
                try {
                  handler.run();
                } finally {
                  loop.execute(() -> watchAgain.after(0));
                }
              });
            });
  }

  /** Stops the thread. The plane's file descriptors may be closed afterwards. */
  @Override
  public void close() {
    closed = true;
    loop.stop();
    try {
      if (thread.join(Duration.ofMillis(JOIN_TIMEOUT_MILLIS))) {
        loop.close();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
