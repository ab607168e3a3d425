package dev.sluice.report.log;

import dev.sluice.director.event.FloatingEvent;
import dev.sluice.linux.Addresses;
import java.lang.System.Logger.Level;

/** The log's lines about floating addresses. */
final class FloatingLogText {
  private FloatingLogText() {}

  static Level level(FloatingEvent event) {
    return event instanceof FloatingEvent.Trouble ? Level.WARNING : Level.INFO;
  }

  static String sentence(FloatingEvent event) {
    return "floating_address "
        + Addresses.text(event.address())
        + ": "
        + switch (event) {
          case FloatingEvent.Taking e ->
              e.from() == null ? "taking it" : "taking it from " + e.from();
          case FloatingEvent.HolderChanged e ->
              e.to() == null
                  ? "unassigned"
                  : "held by " + e.to() + (e.here() ? " (this director)" : "");
          case FloatingEvent.Trouble e -> e.text();
          case FloatingEvent.Recovered _ -> "the problem has ended";
        };
  }
}
