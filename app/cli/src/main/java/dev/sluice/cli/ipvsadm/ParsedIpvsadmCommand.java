package dev.sluice.cli.ipvsadm;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import org.jspecify.annotations.Nullable;

/**
 * A parsed ipvsadm command line, with one record for each kind of command. {@link IpvsadmParser}
 * creates it, and {@link IpvsadmCommand} executes it.
 */
sealed interface ParsedIpvsadmCommand {
  /** A command that changes the table, such as {@code -A} or {@code -d}. */
  record Change(IpvsChange change) implements ParsedIpvsadmCommand {}

  /** What {@code -L} shows. */
  enum Subject {
    TABLE,
    CONNECTIONS,
    TIMEOUTS,
    DAEMONS
  }

  /**
   * The columns that {@code -L} shows for each server. If several sets are requested, the one that
   * is declared first here applies.
   */
  enum Columns {
    STATISTICS,
    RATES,
    THRESHOLDS,
    PERSISTENT,
    TUNNELS,
    PLAIN
  }

  /**
   * The command {@code -L}, which prints a listing. It is also the default for an empty command
   * line.
   *
   * @param only the service to list, or null for all
   * @param engines whether a listing of connections has the persistence engine's columns
   * @param numeric whether to print addresses and ports instead of names
   * @param exact whether to print counters without rounding
   */
  record List(
      Subject subject,
      @Nullable IpvsKey only,
      Columns columns,
      boolean engines,
      boolean numeric,
      boolean sorted,
      boolean exact)
      implements ParsedIpvsadmCommand {}

  /**
   * The command {@code -S}, which prints the table as rules that {@code -R} can read.
   *
   * @param full sluice's extension that preserves thresholds, the order, and large firewall marks
   */
  record Save(boolean numeric, boolean full) implements ParsedIpvsadmCommand {}

  /**
   * The command {@code -G}, which lists the local addresses for full NAT.
   *
   * @param only the service whose addresses are listed, or null for all services
   */
  record LocalAddresses(@Nullable IpvsKey only) implements ParsedIpvsadmCommand {}

  /** The command {@code -R}, which reads rules from standard input. */
  record Restore() implements ParsedIpvsadmCommand {}

  /** The command {@code --start-daemon}, which starts an IPVS connection sync daemon. */
  record StartDaemon(IpvsDaemon daemon) implements ParsedIpvsadmCommand {}

  /** The command {@code --stop-daemon}, which stops an IPVS connection sync daemon. */
  record StopDaemon(IpvsDaemon.Role role) implements ParsedIpvsadmCommand {}

  /** The command {@code -h}, which prints the help. */
  record Help() implements ParsedIpvsadmCommand {}

  /** The command {@code -v}, which prints the version. */
  record Version() implements ParsedIpvsadmCommand {}
}
