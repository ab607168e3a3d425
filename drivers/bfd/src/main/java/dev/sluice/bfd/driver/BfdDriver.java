package dev.sluice.bfd.driver;

import dev.sluice.bfd.BfdDesiredState;
import dev.sluice.bfd.BfdListener;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.linux.loop.DriverThread;
import dev.sluice.linux.loop.EventLoop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The entry point of the BFD driver, which detects failed neighbors by exchanging UDP packets with
 * them (RFC 5880). The daemon's {@code BfdService} starts it, passes the desired sessions to {@link
 * #apply}, and receives events through a {@link BfdListener}.
 *
 * <p>All sessions run in a {@link BfdEngine}, on one event loop thread named {@code bfd}, in the
 * network namespace of the thread that calls {@link #start}. Every method may be called from any
 * thread.
 */
public final class BfdDriver implements AutoCloseable {
  private final EventLoop loop;
  private final BfdEngine engine;
  private final DriverThread<BfdSnapshot> thread;

  private BfdDriver(EventLoop loop, BfdEngine engine) {
    this.loop = loop;
    this.engine = engine;
    thread = new DriverThread<>("bfd", loop, engine::snapshot, BfdSnapshot.empty());
  }

  /**
   * Starts the BFD thread without sessions. No port is bound until a session needs it.
   *
   * @param listener receives all events, on the BFD thread
   * @throws dev.sluice.linux.SyscallException if no file descriptor is left
   */
  public static BfdDriver start(BfdListener listener) {
    EventLoop loop = EventLoop.open("bfd");
    BfdEngine engine;
    try {
      engine = BfdEngine.open(loop, listener);
    } catch (RuntimeException e) {
      loop.close();
      throw e;
    }
    BfdDriver driver = new BfdDriver(loop, engine);
    driver.thread.start(engine::enterThread, engine::close);
    return driver;
  }

  /**
   * Starts, updates and ends sessions to match the desired state. A session with unchanged
   * endpoints keeps its state and discriminators, even if all other settings change. A removed
   * session sends AdminDown to its peer.
   *
   * @return a future that completes when the BFD thread has applied the state
   */
  public CompletableFuture<Void> apply(BfdDesiredState desired) {
    return thread.submit(() -> {
      engine.apply(desired);
      return null;
    });
  }

  /**
   * Asks all peers to tolerate a pause of this process, until this method is called with zero.
   *
   * @return a future that completes when the peers have confirmed it, which may never happen
   */
  public CompletableFuture<Void> announcePause(Duration pause) {
    CompletableFuture<Void> confirmed = new CompletableFuture<>();
    thread.execute(() -> {
      // The pause that ends may have interrupted this iteration of the loop.
      loop.updateTime();
      engine.table.announcePause(pause, () -> confirmed.complete(null));
    });
    return confirmed;
  }

  /**
   * Passes a snapshot to {@code to} on the BFD thread, so that the snapshot is ordered with the
   * events. Does nothing after {@link #stop}.
   */
  public void requestSnapshot(Consumer<BfdSnapshot> to) {
    thread.execute(() -> to.accept(engine.snapshot()));
  }

  /**
   * Returns the state of all sessions. Returns the last known state if the driver has stopped, or
   * if the BFD thread does not respond within a second.
   */
  public BfdSnapshot snapshot() {
    return thread.snapshot();
  }

  /**
   * Ends all sessions and the BFD thread. The peers receive AdminDown, which they do not treat as a
   * failure.
   *
   * @return a future that completes when the thread has ended
   */
  public CompletableFuture<Void> stop() {
    return thread.stop(() -> {
      thread.keepSnapshot();
      engine.stopAll(loop::stop);
    });
  }

  /** Calls {@link #stop}, and waits for the BFD thread to end. */
  @Override
  public void close() {
    var _ = stop();
    thread.awaitEnd();
  }
}
