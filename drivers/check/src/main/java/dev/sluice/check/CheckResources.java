package dev.sluice.check;

import dev.sluice.check.tls.TlsContexts;
import dev.sluice.linux.loop.EventLoop;

/** Resources that all checks of an engine share. The loop's thread only, but for the counters. */
final class CheckResources {
  private final EventLoop loop;
  private final Gate gate;
  private final CheckListener listener;
  private final SharedBuffer scratch = new SharedBuffer();
  private final WatchedFiles files;
  private final ServiceDurations durations = new ServiceDurations();
  private final WorkerThreads workers;
  private final TlsContexts tls = new TlsContexts();
  private final SharedAnswers shared = new SharedAnswers();
  private final StartLatency lateness = new StartLatency();
  private final Doubts doubts = new Doubts();
  private final ListenerTable listeners = new ListenerTable();

  CheckResources(EventLoop loop, CheckLimits limits, CheckListener listener) {
    this.loop = loop;
    this.listener = listener;
    gate = new Gate(loop, limits);
    files = new WatchedFiles(loop);
    workers = new WorkerThreads(loop);
  }

  EventLoop loop() {
    return loop;
  }

  Gate gate() {
    return gate;
  }

  CheckListener listener() {
    return listener;
  }

  SharedBuffer scratch() {
    return scratch;
  }

  WatchedFiles files() {
    return files;
  }

  WorkerThreads workers() {
    return workers;
  }

  ListenerTable listeners() {
    return listeners;
  }

  TlsContexts tls() {
    return tls;
  }

  SharedAnswers shared() {
    return shared;
  }

  ServiceDurations durations() {
    return durations;
  }

  StartLatency lateness() {
    return lateness;
  }

  Doubts doubts() {
    return doubts;
  }

  /** Counts a try that begins, this long after it was due. */
  void began(long lateNanos) {
    lateness.add(lateNanos);
  }
}
