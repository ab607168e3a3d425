package dev.sluice.daemon;

import dev.sluice.api.token.TokenStore;
import dev.sluice.linux.state.DamagedStateFiles;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.thread.BackgroundPoll;

/**
 * Periodically looks for damaged tokens and for deleted damaged files, so that a status needs no
 * disk. The same read reveals a state directory that hangs.
 */
final class StateDirectoryMonitor {
  private static final long POLL_INTERVAL_NANOS = 5_000_000_000L;
  private static final String WORK = "reading the state directory";

  private final TokenStore tokens;
  private final BackgroundPoll poll =
      new BackgroundPoll(WORK, StateFile.thread(WORK), POLL_INTERVAL_NANOS);

  StateDirectoryMonitor(TokenStore tokens) {
    this.tokens = tokens;
  }

  /** Starts a poll if one is due and none is running. Called once a second on the core thread. */
  void tick() {
    poll.startIfDue(System.nanoTime(), this::read);
  }

  private void read() {
    tokens.verify();
    DamagedStateFiles.forgetDeleted();
  }
}
