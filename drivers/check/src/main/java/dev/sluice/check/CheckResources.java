package dev.sluice.check;

import dev.sluice.check.tls.CheckTlsContextCache;
import dev.sluice.linux.loop.EventLoop;

/**
 * The objects that all checks of one {@link CheckEngine} share: the event loop, concurrency limits,
 * buffers, caches and statistics. The engine passes it to each {@link RunningCheck}. It is used on
 * the check thread; other threads read the statistics, and worker threads use the {@link
 * ListeningSocketLookup}.
 */
final class CheckResources {
  private final EventLoop loop;
  private final AttemptLimiter gate;
  private final CheckListener listener;
  private final CheckIoBuffer scratch = new CheckIoBuffer();
  private final CheckFileWatcher files;
  private final CheckDurationsByService durations = new CheckDurationsByService();
  private final CheckWorkerPool workers;
  private final CheckTlsContextCache tls = new CheckTlsContextCache();
  private final SshAttemptCoalescer shared = new SshAttemptCoalescer();
  private final StartDelayHistogram startLatency = new StartDelayHistogram();
  private final RecheckTracker rechecks = new RecheckTracker();
  private final ListeningSocketLookup listeners = new ListeningSocketLookup();

  CheckResources(EventLoop loop, CheckLimits limits, CheckListener listener) {
    this.loop = loop;
    this.listener = listener;
    gate = new AttemptLimiter(loop, limits);
    files = new CheckFileWatcher(loop);
    workers = new CheckWorkerPool(loop);
  }

  EventLoop loop() {
    return loop;
  }

  AttemptLimiter gate() {
    return gate;
  }

  CheckListener listener() {
    return listener;
  }

  CheckIoBuffer scratch() {
    return scratch;
  }

  CheckFileWatcher files() {
    return files;
  }

  CheckWorkerPool workers() {
    return workers;
  }

  ListeningSocketLookup listeners() {
    return listeners;
  }

  CheckTlsContextCache tls() {
    return tls;
  }

  SshAttemptCoalescer shared() {
    return shared;
  }

  CheckDurationsByService durations() {
    return durations;
  }

  StartDelayHistogram startLatency() {
    return startLatency;
  }

  RecheckTracker rechecks() {
    return rechecks;
  }

  /** Records that an attempt has started this long after it was due. */
  void recordStartLatency(long lateNanos) {
    startLatency.add(lateNanos);
  }

  /** Ends the threads, and closes the sockets. */
  void close() {
    files.close();
    workers.close();
    tls.close();
    listeners.close();
    scratch.path().close();
  }
}
