package dev.sluice.daemon.process;

import dev.sluice.api.RuntimeDir;
import dev.sluice.diagnose.otherdaemons.OtherDaemons;
import dev.sluice.diagnose.otherdaemons.SnmpOption;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The options of {@code sluice run}.
 *
 * @param configFile null: start empty
 * @param plane null: as {@code lvs_plane} says, when there are virtual servers
 * @param xdpMode {@code auto}, {@code native}, {@code generic}, {@code tc}
 * @param logTarget where the log goes
 * @param vrrp false with keepalived's {@code -C}
 * @param checkers false with keepalived's {@code -P}
 * @param pidFile null: the runtime directory's
 * @param keepPlane forwarding stays at SIGTERM
 * @param bfd false with keepalived's {@code -B}
 * @param configId the name that conditional lines {@code @id} are compared with; null: the short
 *     host name
 * @param api an address to answer HTTP at, besides those of the configuration; null: none
 * @param childPidFiles those of keepalived's child processes; they name this one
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

  /** {@code --plane}. */
  public enum PlaneKind {
    AUTO,
    XDP,
    IPVS,
    NONE
  }

  /** The destination of the log. */
  public enum LogTarget {
    STDERR,
    SYSLOG
  }

  /** Whether a kind of plane is named, which is then loaded even without a service. */
  public boolean demandsPlane() {
    return plane == PlaneKind.XDP || plane == PlaneKind.IPVS;
  }

  /** The defaults of {@code sluice run -f FILE}. */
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

  /** Describes another daemon of this machine that runs our VRRP instances; null: there is none. */
  public @Nullable String conflictingDaemon() {
    Path file = configFile();
    return file == null || !vrrp() ? null : OtherDaemons.refusal(file, runtimeDir());
  }
}
