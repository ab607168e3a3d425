package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import org.jspecify.annotations.Nullable;

/** A parsed command line of ipvsadm. */
sealed interface IpvsCommand {
  /** Any change of the table. */
  record Change(IpvsChange change) implements IpvsCommand {}

  /** What {@code -L} shows. */
  enum Subject {
    TABLE,
    CONNECTIONS,
    TIMEOUTS,
    DAEMONS
  }

  /** The columns of a server; of several asked for, the first of this order wins. */
  enum Columns {
    STATISTICS,
    RATES,
    THRESHOLDS,
    PERSISTENT,
    TUNNELS,
    PLAIN
  }

  /**
   * {@code -L}, and a line without a word.
   *
   * @param only null: all services
   * @param engines connections: with the persistence engine's columns
   * @param numeric no names
   * @param exact numbers whole
   */
  record List(
      Subject subject,
      @Nullable IpvsKey only,
      Columns columns,
      boolean engines,
      boolean numeric,
      boolean sorted,
      boolean exact)
      implements IpvsCommand {}

  /**
   * {@code -S}.
   *
   * @param full our own: thresholds, order, whole marks
   */
  record Save(boolean numeric, boolean full) implements IpvsCommand {}

  /**
   * {@code -G}.
   *
   * @param only null: all services
   */
  record LocalAddresses(@Nullable IpvsKey only) implements IpvsCommand {}

  /** {@code -R}. */
  record Restore() implements IpvsCommand {}

  /** {@code --start-daemon}. */
  record StartDaemon(IpvsDaemon daemon) implements IpvsCommand {}

  /** {@code --stop-daemon}. */
  record StopDaemon(IpvsDaemon.Role role) implements IpvsCommand {}

  /** {@code -h}. */
  record Help() implements IpvsCommand {}

  /** {@code -v}. */
  record Version() implements IpvsCommand {}
}
