package dev.sluice.linux.socket;

import dev.sluice.linux.Errno;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reports the daemon's state to systemd with the sd_notify(3) protocol: readiness, reloads,
 * stopping, watchdog pings and a status line. Sending never blocks or throws, because a service
 * manager that does not listen is not an error. Any thread may send.
 */
public final class SystemdNotify implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(SystemdNotify.class.getName());

  private final UnixDatagramSender socket;
  private final String name;

  private SystemdNotify(String name) {
    this.name = name;
    socket = new UnixDatagramSender(name);
  }

  /**
   * Returns a notifier for the socket that NOTIFY_SOCKET names, or empty if the variable names
   * none.
   */
  public static Optional<SystemdNotify> fromEnvironment() {
    return at(System.getenv("NOTIFY_SOCKET"));
  }

  /**
   * Returns a notifier for a socket path, or for an abstract name with a leading {@code @}. Returns
   * empty for any other name.
   */
  public static Optional<SystemdNotify> at(@Nullable String socketName) {
    if (socketName == null || !(socketName.startsWith("/") || socketName.startsWith("@"))) {
      return Optional.empty();
    }
    return Optional.of(new SystemdNotify(socketName));
  }

  /** Reports that startup or a reload has finished. */
  public void ready() {
    send("READY=1");
  }

  /** Reports that a reload has begun. Call {@link #ready} when it has finished. */
  public void reloading() {
    send("RELOADING=1\nMONOTONIC_USEC=" + System.nanoTime() / 1000);
  }

  /** Resets systemd's watchdog timer. */
  public void pingWatchdog() {
    send("WATCHDOG=1");
  }

  /** Reports that the daemon has begun to stop. */
  public void stopping() {
    send("STOPPING=1");
  }

  /** Asks systemd to allow this much more time, from now, for the start or stop in progress. */
  public void extendTimeout(Duration time) {
    send("EXTEND_TIMEOUT_USEC=" + time.toNanos() / 1000);
  }

  /** Sets the status line that {@code systemctl status} shows. */
  public void status(String line) {
    send("STATUS=" + line.replace('\n', ' '));
  }

  private void send(String message) {
    int result = socket.send(message.getBytes(StandardCharsets.UTF_8));
    if (result < 0) {
      LOG.log(
          System.Logger.Level.DEBUG,
          "cannot notify the service manager at " + name + ": " + Errno.text(-result));
    }
  }

  @Override
  public void close() {
    socket.close();
  }
}
