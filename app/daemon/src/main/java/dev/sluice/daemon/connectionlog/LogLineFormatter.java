package dev.sluice.daemon.connectionlog;

import dev.sluice.api.trace.LogLines.Line;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.LoggedConnection;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Converts the connections that the data plane has logged into lines of the connection log.
 *
 * <p>The plane stamps connections with the monotonic clock, while the log shows wall-clock time.
 * {@link ConnectionLogWriter} creates a new formatter for each batch, on the log's thread, because
 * the offset between the two clocks changes when the system time is set.
 */
final class LogLineFormatter {
  private static final DateTimeFormatter TIME_FORMAT =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  private final long epochOffsetNanos;

  /**
   * The millisecond that was formatted last. Under load many lines have the same time, and
   * formatting the time costs as much as the rest of a line.
   */
  private long cachedMillis = Long.MIN_VALUE;

  private String cachedTime = "";

  /**
   * Creates a formatter from the current time on both clocks, the wall clock and the monotonic
   * clock.
   */
  LogLineFormatter(Instant now, long nowNanos) {
    epochOffsetNanos = now.getEpochSecond() * 1_000_000_000 + now.getNano() - nowNanos;
  }

  Line format(LoggedConnection connection) {
    long epochMillis = Math.floorDiv(connection.nanos() + epochOffsetNanos, 1_000_000);
    if (epochMillis != cachedMillis) {
      cachedMillis = epochMillis;
      cachedTime = TIME_FORMAT.format(Instant.ofEpochMilli(epochMillis));
    }
    return new Line(
        cachedTime,
        switch (connection.protocol()) {
          case TCP -> "tcp";
          case UDP -> "udp";
          case SCTP -> "sctp";
        },
        text(connection.client()),
        textOrNull(connection.vip()),
        textOrNull(connection.local()),
        text(connection.server()),
        textOrNull(connection.redispatchedFrom()));
  }

  private static String text(InetSocketAddress endpoint) {
    return Addresses.endpoint(endpoint.getAddress(), endpoint.getPort());
  }

  private static @Nullable String textOrNull(@Nullable InetSocketAddress endpoint) {
    return endpoint == null ? null : text(endpoint);
  }
}
