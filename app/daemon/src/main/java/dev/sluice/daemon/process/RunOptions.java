package dev.sluice.daemon.process;

import dev.sluice.api.RuntimeDir;
import dev.sluice.diagnose.otherdaemons.ConflictingDaemonFinder;
import dev.sluice.diagnose.otherdaemons.SnmpOption;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The options with which the daemon starts, from {@code sluice run} or from keepalived's command
 * line.
 *
 * @param configFile the configuration file, or null to start with an empty configuration
 * @param plane the kind of data plane, or null to follow {@code lvs_plane} once there are virtual
 *     servers
 * @param xdpMode how the eBPF programs are attached: {@code auto}, {@code native}, {@code generic}
 *     or {@code tc}
 * @param logTarget the destination of the log
 * @param vrrp whether VRRP runs; false with keepalived's {@code -C}
 * @param checkers whether virtual servers and their health checks run; false with keepalived's
 *     {@code -P}
 * @param pidFile a pid file to write in addition to the one in the runtime directory, or null
 * @param keepPlane whether forwarding continues in the kernel after the daemon has stopped
 * @param configId the name with which conditional configuration lines ({@code @id}) are compared,
 *     or null for the short host name
 * @param bfd whether BFD runs; false with keepalived's {@code -B}
 * @param api an address for the HTTP API in addition to the configured ones, or null
 * @param childPidFiles the pid files of keepalived's child processes, which all get the pid of this
 *     process
 */
public record RunOptions(
    @Nullable Path configFile,
    RuntimeDir runtimeDir,
    @Nullable PlaneKind plane,
    String xdpMode,
    System.Logger.Level logLevel,
    LogTarget logTarget,
    boolean vrrp,
    boolean checkers,
    @Nullable Path pidFile,
    boolean keepPlane,
    @Nullable String configId,
    boolean bfd,
    @Nullable InetSocketAddress api,
    SnmpOption snmp,
    List<Path> childPidFiles) {

  /** The values of {@code --plane}. */
  public enum PlaneKind {
    AUTO,
    XDP,
    IPVS,
    NONE
  }

  /**
   * The destinations of the log.
   *
   * @param facility the name of a syslog facility, or null for no syslog
   */
  public record LogTarget(boolean console, @Nullable String facility) {
    public static final LogTarget STDERR = new LogTarget(true, null);
    public static final LogTarget SYSLOG = new LogTarget(false, "daemon");
  }

  /**
   * Returns whether {@code --plane} names a specific kind of plane. That plane is then loaded even
   * if there is no service.
   */
  public boolean requiresPlane() {
    return plane == PlaneKind.XDP || plane == PlaneKind.IPVS;
  }

  /** Returns the default options of {@code sluice run -f FILE}. */
  public static RunOptions of(@Nullable Path configFile, RuntimeDir runtimeDir) {
    return new RunOptions(
        configFile,
        runtimeDir,
        null,
        "auto",
        System.Logger.Level.INFO,
        LogTarget.STDERR,
        true,
        true,
        null,
        false,
        null,
        true,
        null,
        SnmpOption.NONE,
        List.of());
  }

  /**
   * Describes another daemon on this host that already runs this configuration's VRRP instances, or
   * returns null if there is none.
   */
  public @Nullable String conflictingDaemon() {
    Path file = configFile();
    return file == null || !vrrp()
        ? null
        : ConflictingDaemonFinder.findConflict(file, runtimeDir());
  }
}
