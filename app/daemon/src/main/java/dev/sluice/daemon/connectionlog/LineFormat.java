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

/** Makes the lines of one batch. The clock is compared for each batch, as it may be set. */
final class LineFormat {
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder().appendInstant(3).toFormatter(Locale.ROOT);

  private final long epochOffsetNanos;

  /** Under load many lines have the same time, and formatting it costs as much as the rest. */
  private long millis = Long.MIN_VALUE;

  private String time = "";

  /** Both arguments are the present. */
  LineFormat(Instant now, long nowNanos) {
    epochOffsetNanos = now.getEpochSecond() * 1_000_000_000 + now.getNano() - nowNanos;
  }

  Line of(LoggedConnection c) {
    long at = Math.floorDiv(c.nanos() + epochOffsetNanos, 1_000_000);
    if (at != millis) {
      millis = at;
      time = TIME.format(Instant.ofEpochMilli(at));
    }
    return new Line(
        time,
        switch (c.protocol()) {
          case TCP -> "tcp";
          case UDP -> "udp";
          case SCTP -> "sctp";
        },
        text(c.client()),
        optional(c.vip()),
        optional(c.local()),
        text(c.server()),
        optional(c.redispatchedFrom()));
  }

  private static String text(InetSocketAddress end) {
    return Addresses.endpoint(end.getAddress(), end.getPort());
  }

  private static @Nullable String optional(@Nullable InetSocketAddress end) {
    return end == null ? null : text(end);
  }
}
