package dev.sluice.bench.takeover;

import java.util.Locale;

/** What happens to a {@link Pair}: a row of the matrix, and another one if it has a way back. */
enum Event {
  POWER("master loses power", "it returns"),
  CABLE("master's cables are pulled", "they are plugged in"),
  STOP("master's daemon is stopped", "it starts after the stop"),
  KILL("master's daemon is killed", "it starts after the kill"),
  FREEZE("master's daemon is frozen for 2 s", ""),
  CRASH("master's daemon crashes and restarts", ""),
  UPGRADE("master is upgraded", ""),
  BACKUP("backup loses power", "the backup returns"),
  SWITCHOVER("switchover", "switchover back"),
  RELOAD("reload", "");

  final String title;

  /** Empty: the event ends as it began. */
  final String returnTitle;

  Event(String title, String returnTitle) {
    this.title = title;
    this.returnTitle = returnTitle;
  }

  /** Its name for {@code --only}. */
  String word() {
    return name().toLowerCase(Locale.ROOT);
  }
}
