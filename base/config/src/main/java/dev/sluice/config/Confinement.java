package dev.sluice.config;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.model.track.TrackProgram;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.process.HostToolRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rights of a daemon without root, and the features of a configuration that need more.
 *
 * @param user the daemon's user; only the confined service's has a sandbox
 * @param mounted whether a path is on a mount that the daemon can write to
 */
public record Confinement(String user, Predicate<Path> mounted) {
  /** The code of the diagnostic that refuses a feature. */
  public static final String NEEDS_ROOT = "needs-root";

  /** The folders that the confined service owns. */
  private static final List<String> OWN =
      List.of("/etc/sluice", "/run/sluice", "/var/lib/sluice", "/var/log/sluice");

  /** The folders that ProtectHome and PrivateTmp hide (systemd.exec(5)). */
  private static final List<String> HIDDEN =
      List.of("/home", "/root", "/run/user", "/tmp", "/var/tmp");

  private static final String OR_OFF = ", or run the daemon as root";

  private static volatile @Nullable Confinement assumed;

  /** A feature that lacks a right. */
  public record Fault(String fact, String remedy) {}

  /** Returns the rights of this process if it is a daemon without root's powers, or else null. */
  public static @Nullable Confinement ofThisDaemon() {
    return UnixAccounts.effectiveUid() != 0
            && Capabilities.has(Capability.NET_ADMIN)
            && Stream.of(Capability.SYS_ADMIN, Capability.SYS_PTRACE, Capability.CHOWN)
                .noneMatch(Capabilities::has)
        ? new Confinement(System.getProperty("user.name"), _ -> true)
        : null;
  }

  /** Returns the rights that the confined service has or would have, as seen from outside. */
  public static Confinement ofService() {
    return new Confinement(
        DaemonUser.NAME,
        path ->
            Stream.ofNullable(
                    HostToolRunner.lines(
                        "systemctl", "show", "--property=ReadWritePaths", "--value", "sluice"))
                .flatMap(List::stream)
                .flatMap(line -> Stream.of(line.split(" ", -1)))
                .anyMatch(
                    added -> !added.isEmpty() && path.startsWith(added.replaceFirst("^-", ""))));
  }

  /** Makes each later load on this host refuse what these rights do not cover; null for root's. */
  public static void assume(@Nullable Confinement rights) {
    assumed = rights;
  }

  static Optional<Confinement> assumed() {
    return Optional.ofNullable(assumed);
  }

  /** Returns the features that cannot work. Scripts are not judged. */
  public List<Fault> faults(Configuration file) {
    List<Fault> faults = new ArrayList<>();
    if (file.process().networkNamespace() != null) {
      faults.add(new Fault("net_namespace needs CAP_SYS_ADMIN", "remove the line" + OR_OFF));
    }
    for (TrackProgram program : file.trackers().programs()) {
      if (program.checks().stream().allMatch(c -> c instanceof Checker.Tcp t && t.halfOpen())) {
        faults.add(
            new Fault(
                "vrrp_track_program "
                    + program.name()
                    + " needs CAP_SYS_PTRACE to notice that the program is frozen",
                "give it a check that waits for an answer, such as HTTP_GET or any_answer"
                    + OR_OFF));
      }
    }
    GlobalDefs global = file.global();
    for (GlobalDefs.Fifo fifo :
        List.of(global.fifos().all(), global.fifos().vrrp(), global.fifos().lvs())) {
      if (fifo.user() != null && !fifo.user().user().equals(user)) {
        faults.add(
            new Fault(
                "the FIFO " + fifo.path() + " needs CAP_CHOWN for its owner " + fifo.user().user(),
                "remove the owner" + OR_OFF));
      }
      need(Access.WRITE, "the FIFO", fifo.path(), faults);
    }
    for (TrackFile tracked : file.trackers().files()) {
      need(Access.READ, "track_file", tracked.file(), faults);
      need(
          Access.REPLACE,
          "init_file",
          tracked.initialValue() == null ? null : tracked.file(),
          faults);
    }
    Stream.concat(
            file.virtualServers().stream().map(service -> service.limits().connectionLog()),
            Stream.ofNullable(file.kubernetes()).map(cluster -> cluster.connectionLog()))
        .distinct()
        .forEach(log -> need(Access.WRITE, "connection_log", log, faults));
    String marker = global.files().reload().reloadFile();
    need(
        Access.REPLACE,
        "reload_file",
        "".equals(marker) ? "/run/keepalived.reload" : marker,
        faults);
    need(Access.READ, "reload_time_file", global.files().reload().reloadTimeFile(), faults);
    need(Access.REPLACE, "state_dump_file", global.files().dumps().state(), faults);
    if (file.site() != null) {
      need(Access.REPLACE, "health_file", file.site().healthFile(), faults);
    }
    if (file.announce() != null) {
      need(Access.CONNECT, "control_socket", file.announce().controlSocket(), faults);
    }
    GlobalDefs.Snmp snmp = global.monitoring().snmp();
    String agent =
        snmp.socket() == null || snmp.socket().isEmpty()
            ? "/var/agentx/master"
            : snmp.socket().replaceFirst("^unix:", "");
    need(Access.CONNECT, "snmp_socket", snmp.any() && agent.startsWith("/") ? agent : null, faults);
    return faults;
  }

  /** What the daemon does with a file. */
  public enum Access {
    READ,
    EXECUTE,
    WRITE,
    /** It creates a new file in the same folder. */
    REPLACE,
    CONNECT
  }

  /** Adds a fault if the daemon would be denied this access. A null name needs none. */
  public void need(Access access, String what, @Nullable Object name, List<Fault> faults) {
    Path path;
    try {
      if (name == null) {
        return;
      }
      path = Path.of(name.toString()).toAbsolutePath().normalize();
      path = Files.exists(path) && access != Access.REPLACE ? path.toRealPath() : path;
    } catch (InvalidPathException | IOException _) {
      return; // The feature itself reports that.
    }
    boolean sandbox = user.equals(DaemonUser.NAME);
    boolean writes = access == Access.WRITE || access == Access.REPLACE;
    String home = writes ? "/var/log/sluice or /run/sluice" : "/etc/sluice or /run/sluice";
    if (sandbox && HIDDEN.stream().anyMatch(path::startsWith)) {
      faults.add(new Fault(what + " " + name + " is hidden from the daemon", "move it to " + home));
    } else if (sandbox && OWN.stream().anyMatch(path::startsWith)) {
      // Turning the mode on gives these folders away, but not the files that root adds later.
      if (DaemonUser.controls(path) && !permits(access, path)) {
        faults.add(
            new Fault(
                what + " " + name + " is not accessible to " + user,
                "run 'chown " + user + ": " + name + "'"));
      }
    } else if (!permits(access, path) || (writes && !mounted.test(path))) {
      faults.add(
          new Fault(
              what + " " + name + " is not " + (writes ? "writable by " : "accessible to ") + user,
              access == Access.CONNECT
                  ? "add " + user + " to a group that may write to the socket"
                  : "move it to " + home));
    }
  }

  /** A file that is certainly missing may still appear, and is not this class's concern. */
  private boolean permits(Access access, Path path) {
    if (UnixAccounts.effectiveUid() != 0 && !user.equals(System.getProperty("user.name"))) {
      return true; // Only root can find out what another user may do.
    }
    try (var _ = DaemonUser.named(user)) {
      return switch (access) {
        case READ -> Files.notExists(path) || Files.isReadable(path);
        case EXECUTE -> Files.notExists(path) || Files.isExecutable(path);
        case CONNECT -> Files.notExists(path) || Files.isWritable(path);
        case WRITE -> Files.isWritable(nearestExisting(path));
        case REPLACE -> Files.isWritable(nearestExisting(path.resolveSibling("")));
      };
    }
  }

  private static Path nearestExisting(Path path) {
    Path above = path.getParent();
    return above == null || Files.exists(path) ? path : nearestExisting(above);
  }
}
