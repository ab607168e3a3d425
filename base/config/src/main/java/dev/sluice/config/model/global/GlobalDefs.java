package dev.sluice.config.model.global;

import dev.sluice.config.model.forwarding.PlaneWish;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.vrrp.VrrpDefs;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code global_defs}.
 *
 * @param routerId null: the host name
 * @param withoutEffect the lines that nothing acts on, so that a reload notices a change
 */
public record GlobalDefs(
    @Nullable String routerId,
    Processes processes,
    Buffers buffers,
    ScriptSettings scripts,
    Files files,
    Mail mail,
    Fifos fifos,
    Monitoring monitoring,
    VrrpDefs vrrp,
    Lvs lvs,
    List<String> withoutEffect) {
  public GlobalDefs {
    withoutEffect = List.copyOf(withoutEffect);
  }

  /**
   * Names and priorities of processes.
   *
   * @param umask octal, with a leading 0; null: the file has none
   * @param maxAutoPriority real-time priority that lateness may lead to; 0: off; -1: silent
   * @param randomSeed null: the time
   */
  public record Processes(
      @Nullable String name,
      @Nullable String umask,
      ChildProcess vrrp,
      ChildProcess checker,
      ChildProcess bfd,
      int maxAutoPriority,
      Duration minAutoPriorityDelay,
      @Nullable Long randomSeed,
      boolean checkerLogAllFailures) {
    /** The bits of {@link #umask}. */
    public @Nullable Integer umaskBits() {
      return umask == null ? null : Integer.valueOf(umask, 8);
    }
  }

  /**
   * How one of keepalived's processes runs.
   *
   * @param realTime 0: off
   * @param realTimeLimitMicros CPU time under real-time scheduling
   */
  public record ChildProcess(
      int nice, boolean noSwap, int realTime, long realTimeLimitMicros, List<Integer> cpus) {
    public ChildProcess {
      cpus = List.copyOf(cpus);
    }
  }

  /** Sizes of receive buffers; null: the kernel's. */
  public record Buffers(
      @Nullable String vrrpPolicy, @Nullable Buffer vrrpMonitor, @Nullable Buffer processMonitor) {}

  /** A size in bytes; forced: beyond the system's limit. */
  public record Buffer(long bytes, boolean forced) {}

  /**
   * Scripts of the daemon itself, and how scripts run.
   *
   * @param enableSecurity {@code enable_script_security}
   * @param user null: {@code keepalived_script} where that user exists, else the user we run as
   * @param notifyTimeout how long a notify script may take; zero: as long as it likes
   */
  public record ScriptSettings(
      @Nullable Script startup,
      @Nullable Script shutdown,
      Duration startupTimeout,
      Duration shutdownTimeout,
      boolean enableSecurity,
      @Nullable ScriptUser user,
      boolean supplementaryGroups,
      Duration notifyTimeout) {}

  /** Files and directories. */
  public record Files(Dumps dumps, Reload reload) {}

  /**
   * Dump files; null: under keepalived's names.
   *
   * @param useInstance their names carry network namespace and instance
   */
  public record Dumps(boolean useInstance, int jsonVersion, @Nullable String state) {}

  /**
   * Settings of reloads.
   *
   * @param checkLog null: no check before a reload; empty: checked, not logged
   * @param allowEmpty whether a reload may leave nothing of what runs
   * @param reloadFile exists during a reload; null: none; empty: under keepalived's name
   * @param reloadTimeFile has the time of the next reload; null: none
   */
  public record Reload(
      @Nullable String checkLog,
      boolean allowEmpty,
      @Nullable String reloadFile,
      @Nullable String reloadTimeFile,
      boolean reloadRepeat) {}

  /**
   * Mail. A null alert switch is unset: checkers mail, VRRP does not.
   *
   * @param from null: user@host
   */
  public record Mail(
      List<String> to,
      @Nullable String from,
      MailServer server,
      @Nullable Boolean alert,
      @Nullable Boolean alertVrrp,
      @Nullable Boolean alertChecker,
      boolean noFaults,
      boolean noChecker) {
    public Mail {
      to = List.copyOf(to);
    }
  }

  /**
   * The server that takes the mail.
   *
   * @param host null: none; an address or a name
   * @param heloName null: the host name
   */
  public record MailServer(
      @Nullable String host, int port, @Nullable String heloName, Duration connectTimeout) {}

  /** Pipes that get a line for every change. */
  public record Fifos(Fifo all, Fifo vrrp, Fifo lvs, boolean statesOnReload) {}

  /** A pipe and who reads it; null: none. */
  public record Fifo(@Nullable String path, @Nullable ScriptUser user, @Nullable Script script) {
    private static final Fifo NONE = new Fifo(null, null, null);

    /** No pipe. */
    public static Fifo none() {
      return NONE;
    }
  }

  /** Interfaces by which others ask for states. */
  public record Monitoring(Snmp snmp, DBus dbus) {}

  /** SNMP by AgentX; null socket: the agent's own. */
  public record Snmp(
      boolean vrrp,
      boolean checker,
      boolean rfcV2,
      boolean rfcV3,
      boolean traps,
      @Nullable String socket) {
    /** Whether anything is shown. */
    public boolean any() {
      return vrrp || checker || rfcV2 || rfcV3;
    }
  }

  /** D-Bus. */
  public record DBus(boolean enabled, String serviceName, String noInterfaceName) {}

  /** Virtual servers in general. */
  public record Lvs(
      PlaneWish lvsPlane,
      Timeouts timeouts,
      boolean flush,
      FlushOnStop flushOnStop,
      @Nullable SyncDaemon syncDaemon,
      boolean notifyInitialState,
      Duration vsStatisticsInterval,
      Duration rsStatisticsInterval) {
    /** Whether services end as a whole at a stop, without a word about each of their servers. */
    public boolean flushesOnStop() {
      return flushOnStop != FlushOnStop.NO;
    }
  }

  /** Timeouts of connections; null: the kernel's. */
  public record Timeouts(
      @Nullable Duration tcp, @Nullable Duration tcpFin, @Nullable Duration udp) {}

  /** The fate of the table at a stop. */
  public enum FlushOnStop {
    /** Entries are removed one by one. */
    NO,
    /** Everything is cleared. */
    ALL,
    /** Virtual servers are deleted whole. */
    VIRTUAL_SERVERS
  }

  /**
   * {@code lvs_sync_daemon}.
   *
   * @param vrrpInstance it follows; null: master and backup both run
   * @param id null: the instance's VRID
   * @param maxLength 0: the kernel's
   */
  public record SyncDaemon(
      String interfaceName,
      @Nullable String vrrpInstance,
      @Nullable Integer id,
      int maxLength,
      int port,
      int ttl,
      @Nullable InetAddress group) {}
}
