package dev.sluice.plane.xdp.growth;

import dev.sluice.linux.loop.EventLoop;
import dev.sluice.plane.xdp.XdpPlane;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Tells the plane at once that a neighbour, a route or a link changed: a real server's new frame
 * address must not wait for the next housekeeping. Nor must handshakes that fail. Only waits for
 * the kernel; what came is read on the thread that owns the plane, and until it has been read
 * nothing more is waited for.
 */
final class NetworkWatch implements AutoCloseable {
  private static final long END_MILLIS = 5_000;

  private final EventLoop loop;
  private final Thread thread;

  /** Owned by the owner's thread, where earlier notifications may still wait. */
  private boolean closed;

  private NetworkWatch(EventLoop loop) {
    this.loop = loop;
    this.thread =
        Thread.ofPlatform().name("sluice-netlink").daemon().unstarted(loop::runSupervised);
  }

  /**
   * Starts the thread; after the plane {@code then} hears of a change of links, addresses or
   * routes, on the owner's thread.
   */
  static NetworkWatch start(XdpPlane plane, Executor owner, Runnable then) {
    EventLoop loop = EventLoop.open("netlink");
    var watch = new NetworkWatch(loop);
    Runnable changed =
        () -> {
          if (plane.onNetworkChange()) {
            then.run();
          }
        };
    plane.networkFds().forEach(fd -> watch.wait(fd, owner, changed));
    watch.wait(plane.signalFd(), owner, plane::onSignals);
    watch.thread.start();
    return watch;
  }

  private void wait(int fd, Executor owner, Runnable read) {
    var waiting = new EventLoop.Watch[1];
    waiting[0] =
        loop.watch(
            fd,
            EventLoop.READ,
            _ -> {
              waiting[0].interest(0);
              owner.execute(() -> {
                if (closed) {
                  return;
                }
                try {
                  read.run();
                } finally {
                  loop.execute(() -> waiting[0].interest(EventLoop.READ));
                }
              });
            });
  }

  /** Ends the thread; the plane's descriptor may be closed afterwards. */
  @Override
  public void close() {
    closed = true;
    loop.stop();
    try {
      if (thread.join(Duration.ofMillis(END_MILLIS))) {
        loop.close();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
