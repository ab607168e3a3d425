package dev.sluice.bench.takeover;

import java.util.Locale;

/**
 * A failure or an operation that the takeover benchmark applies to a {@link PairController}. Each
 * event is a row of the result table, followed by a second row if the event is undone afterwards.
 */
enum MatrixEvent {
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

  /**
   * The title of the row that undoes the event, or empty if the pair returns to its normal state by
   * itself.
   */
  final String returnTitle;

  MatrixEvent(String title, String returnTitle) {
    this.title = title;
    this.returnTitle = returnTitle;
  }

  /** Its name for {@code --only}. */
  String optionName() {
    return name().toLowerCase(Locale.ROOT);
  }
}
