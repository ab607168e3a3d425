package dev.sluice.daemon;

import dev.sluice.api.token.TokenStore;
import dev.sluice.daemon.loop.FailureLoggingTask;
import dev.sluice.linux.state.DamagedStateFiles;
import dev.sluice.linux.state.StateFile;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Periodically looks for damaged tokens and for deleted damaged files, so that a status needs no
 * disk. The same read reveals a state directory that hangs.
 */
final class StateDirectoryMonitor {
  private static final int POLL_INTERVAL_TICKS = 5;

  private final TokenStore tokens;
  private final Executor disk = StateFile.thread("reading the state directory");
  private CompletableFuture<Void> poll = CompletableFuture.completedFuture(null);
  private long ticks;

  StateDirectoryMonitor(TokenStore tokens) {
    this.tokens = tokens;
  }

  /** Starts a poll if one is due and none is running. Called once a second on the core thread. */
  void tick() {
    if (ticks++ % POLL_INTERVAL_TICKS == 0 && poll.isDone()) {
      poll =
          CompletableFuture.runAsync(
              new FailureLoggingTask("reading the state directory", this::read), disk);
    }
  }

  private void read() {
    tokens.verify();
    DamagedStateFiles.forgetDeleted();
  }
}
