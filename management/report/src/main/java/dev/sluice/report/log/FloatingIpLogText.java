package dev.sluice.report.log;

import dev.sluice.director.event.FloatingIpEvent;
import dev.sluice.linux.Addresses;
import java.lang.System.Logger.Level;

/**
 * Supplies the log level and the message for events about floating IPs, which move between hosts
 * through a cloud provider's API. {@link JournalLogFormatter} calls it.
 */
final class FloatingIpLogText {
  private FloatingIpLogText() {}

  static Level level(FloatingIpEvent event) {
    return event instanceof FloatingIpEvent.Trouble ? Level.WARNING : Level.INFO;
  }

  static String sentence(FloatingIpEvent event) {
    return "floating_address "
        + Addresses.text(event.address())
        + ": "
        + switch (event) {
          case FloatingIpEvent.Taking e ->
              e.from() == null ? "taking it" : "taking it from " + e.from();
          case FloatingIpEvent.HolderChanged e ->
              e.to() == null
                  ? "unassigned"
                  : "held by " + e.to() + (e.here() ? " (this director)" : "");
          case FloatingIpEvent.Trouble e -> e.text();
          case FloatingIpEvent.Recovered _ -> "the problem has ended";
        };
  }
}
