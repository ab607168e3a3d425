package dev.sluice.linux.socket;

import dev.sluice.linux.Errno;
import java.nio.charset.StandardCharsets;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Arrays;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;

/**
 * Sends the daemon's log lines to the datagram socket of the local syslog daemon. The format is
 * that of RFC 3164 without the host name, which the syslog daemon adds. A line waits up to a second
 * for a busy receiver. If it cannot be delivered, it is dropped and counted. Thread-safe.
 */
public final class SyslogSender implements AutoCloseable {
  /** Facility of system daemons. */
  public static final int DAEMON = 3;

  private static final DateTimeFormatter TIME =
      DateTimeFormatter.ofPattern("MMM ppd HH:mm:ss", Locale.ROOT);

  /**
   * Longer messages are truncated. All syslog daemons accept this size, although some cut messages
   * at 1024 bytes (RFC 3164).
   */
  private static final int MAX_MESSAGE_BYTES = 2048;

  private static final int MAX_WAIT_MILLIS = 1000;

  private final UnixDatagramSender socket;
  private final int facility;
  private final String tag;
  private long lost;
  private boolean stalled;

  private SyslogSender(String path, int facility, String program) {
    socket = new UnixDatagramSender(path);
    this.facility = facility;
    tag = program + "[" + ProcessHandle.current().pid() + "]: ";
  }

  /** Returns the number of {@code user}, {@code daemon}, or {@code local0} to {@code local7}. */
  public static int facility(String name) {
    return switch (name) {
      case "user" -> 1;
      case "daemon" -> DAEMON;
      default -> 16 + Integer.parseInt(name.substring("local".length()));
    };
  }

  /** Opens a sender for the host's syslog socket, /dev/log. */
  public static SyslogSender open(int facility, String program) {
    return at("/dev/log", facility, program);
  }

  /** Opens a sender for the socket at this path. */
  public static SyslogSender at(String path, int facility, String program) {
    return new SyslogSender(path, facility, program);
  }

  /**
   * Sends a line.
   *
   * @param severity 0 emergency, 3 error, 4 warning, 5 notice, 6 information, 7 debug
   */
  public synchronized void log(int severity, String line) {
    String header = header(severity, LocalDateTime.now(ZoneId.systemDefault()));
    byte[] bytes = (header + line).getBytes(StandardCharsets.UTF_8);
    bytes = bytes.length <= MAX_MESSAGE_BYTES ? bytes : Arrays.copyOf(bytes, MAX_MESSAGE_BYTES);
    int result = socket.send(bytes);
    // The receiver's queue holds as few as ten lines, and an outage produces more at once.
    for (int i = 0; result == -Errno.EAGAIN && !stalled && i < MAX_WAIT_MILLIS; i++) {
      LockSupport.parkNanos(1_000_000);
      result = socket.send(bytes);
    }
    stalled = result < 0;
    if (stalled) {
      lost++;
    }
  }

  /** The head of a line: {@code <30>Nov 3 07:08:09 sluice[42]: }. */
  String header(int severity, LocalDateTime now) {
    return "<" + (facility << 3 | severity) + ">" + TIME.format(now) + " " + tag;
  }

  /** Returns the number of lines that could not be delivered. */
  public synchronized long lost() {
    return lost;
  }

  @Override
  public synchronized void close() {
    socket.close();
  }
}
