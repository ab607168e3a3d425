package dev.sluice.report.log;

import dev.sluice.announce.AnnounceEvent;
import dev.sluice.announce.RouteClass;
import dev.sluice.linux.Addresses;
import java.lang.System.Logger.Level;

/**
 * Supplies the log level and the message for events about VIPs that are announced as routes through
 * BIRD or FRR. {@link JournalLogFormatter} calls it.
 */
final class AnnounceLogText {
  private AnnounceLogText() {}

  static Level level(AnnounceEvent event) {
    return switch (event) {
      case AnnounceEvent.Changed e -> e.troubled() ? Level.WARNING : Level.INFO;
      case AnnounceEvent.RouterTrouble _ -> Level.WARNING;
      case AnnounceEvent.RouterRecovered _ -> Level.INFO;
    };
  }

  static String sentence(AnnounceEvent event) {
    return "announce: "
        + switch (event) {
          case AnnounceEvent.Changed e ->
              "%s %s -> %s: %s"
                  .formatted(
                      Addresses.text(e.address()),
                      RouteClass.wireName(e.from()),
                      RouteClass.wireName(e.to()),
                      e.cause());
          case AnnounceEvent.RouterTrouble(String text) -> text;
          case AnnounceEvent.RouterRecovered(String text) -> text;
        };
  }
}
