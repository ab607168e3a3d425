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
 * The {@code global_defs} block: daemon-wide settings, grouped by subject into nested records.
 *
 * @param routerId the router ID, or null to use the host name
 * @param withoutEffect the lines that are accepted but have no effect, kept so that a reload
 *     notices when they change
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
   * The name and the scheduling priorities of the daemon's processes.
   *
   * @param umask the umask in octal with a leading 0, or null if it is not configured
   * @param maxAutoPriority the highest real-time priority to which late timers may raise the
   *     process; 0 turns this off, and -1 also suppresses the message
   * @param randomSeed the seed for random numbers, or null to use the time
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
    /** Returns {@link #umask} as a number, or null if it is not configured. */
    public @Nullable Integer umaskBits() {
      return umask == null ? null : Integer.valueOf(umask, 8);
    }
  }

  /**
   * The scheduling settings of one of keepalived's child processes (VRRP, checker or BFD).
   *
   * @param noSwap whether to lock the memory, or null if the file does not say
   * @param realTime the real-time priority, or 0 for normal scheduling
   * @param realTimeLimitMicros the limit on CPU time under real-time scheduling
   */
  public record ChildProcess(
      int nice,
      @Nullable Boolean noSwap,
      int realTime,
      long realTimeLimitMicros,
      List<Integer> cpus) {
    public ChildProcess {
      cpus = List.copyOf(cpus);
    }
  }

  /** The sizes of socket receive buffers. A null component leaves the kernel's default. */
  public record Buffers(
      @Nullable String vrrpPolicy, @Nullable Buffer vrrpMonitor, @Nullable Buffer processMonitor) {}

  /** A buffer size in bytes. A forced size may exceed the system's limit. */
  public record Buffer(long bytes, boolean forced) {}

  /**
   * The daemon's startup and shutdown scripts, and the settings that apply to all scripts.
   *
   * @param enableSecurity whether {@code enable_script_security} is set
   * @param user the default user for scripts; if null, {@code keepalived_script} is used where that
   *     user exists, and otherwise the daemon's user
   * @param notifyTimeout how long a notify script may run, or zero for no limit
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

  /** The settings for dump files and for reloads. */
  public record Files(Dumps dumps, Reload reload) {}

  /**
   * The settings for dump files. A null path selects keepalived's file name.
   *
   * @param useInstance whether the file names include the network namespace and the instance name
   */
  public record Dumps(boolean useInstance, int jsonVersion, @Nullable String state) {}

  /**
   * The settings for reloads.
   *
   * @param checkLog the log of the validation that precedes a reload; null skips the validation,
   *     and an empty string validates without logging
   * @param allowEmpty whether a reload may remove everything that is running
   * @param reloadFile the file that exists while a reload is in progress; null for none, and an
   *     empty string for keepalived's name
   * @param reloadTimeFile the file that contains the time of the next reload, or null for none
   */
  public record Reload(
      @Nullable String checkLog,
      boolean allowEmpty,
      @Nullable String reloadFile,
      @Nullable String reloadTimeFile,
      boolean reloadRepeat) {}

  /**
   * The settings for mail alerts. An alert flag is null if it is not configured; health checks then
   * send mail, and VRRP does not.
   *
   * @param from the sender, or null for user@host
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
   * The SMTP server to which alerts are sent.
   *
   * @param host the server's address or name, or null if there is none
   * @param heloName the name for HELO, or null for the host name
   */
  public record MailServer(
      @Nullable String host, int port, @Nullable String heloName, Duration connectTimeout) {}

  /** The notify FIFOs: named pipes that receive a line for every state change. */
  public record Fifos(Fifo all, Fifo vrrp, Fifo lvs, boolean statesOnReload) {}

  /**
   * One notify FIFO, with its owner and the script that reads it. A component is null if it is not
   * configured.
   */
  public record Fifo(@Nullable String path, @Nullable ScriptUser user, @Nullable Script script) {
    private static final Fifo NONE = new Fifo(null, null, null);

    /** Returns the value for a FIFO that is not configured. */
    public static Fifo none() {
      return NONE;
    }
  }

  /** The monitoring interfaces through which other programs query the daemon's state. */
  public record Monitoring(Snmp snmp, DBus dbus) {}

  /** The settings of the SNMP AgentX subagent. A null socket selects the master agent's default. */
  public record Snmp(
      boolean vrrp,
      boolean checker,
      boolean rfcV2,
      boolean rfcV3,
      boolean traps,
      @Nullable String socket) {
    /** Returns whether any MIB is enabled. */
    public boolean any() {
      return vrrp || checker || rfcV2 || rfcV3;
    }
  }

  /** D-Bus. */
  public record DBus(boolean enabled, String serviceName, String noInterfaceName) {}

  /** The settings that apply to all virtual servers. */
  public record Lvs(
      PlaneWish lvsPlane,
      Timeouts timeouts,
      boolean flush,
      FlushOnStop flushOnStop,
      @Nullable SyncDaemon syncDaemon,
      boolean notifyInitialState,
      Duration vsStatisticsInterval,
      Duration rsStatisticsInterval) {
    /**
     * Returns whether a stop removes each service as a whole, without a notification for each of
     * its servers.
     */
    public boolean flushesOnStop() {
      return flushOnStop != FlushOnStop.NO;
    }
  }

  /** The idle timeouts of connections. A null component leaves the kernel's default. */
  public record Timeouts(
      @Nullable Duration tcp, @Nullable Duration tcpFin, @Nullable Duration udp) {}

  /** How the service table is cleared when the daemon stops. */
  public enum FlushOnStop {
    /** Entries are removed one by one. */
    NO,
    /** Everything is cleared. */
    ALL,
    /** Each virtual server is deleted together with its real servers. */
    VIRTUAL_SERVERS
  }

  /**
   * The {@code lvs_sync_daemon} line, which configures IPVS's own connection sync.
   *
   * @param vrrpInstance the instance whose state selects the sync daemon's role, or null to run
   *     both the master and the backup role
   * @param id the sync ID, or null for the instance's VRID
   * @param maxLength the maximum message length, or 0 for the kernel's default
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
