package dev.sluice.report.log;

import dev.sluice.linux.Addresses;
import dev.sluice.sync.SyncEvent;
import java.lang.System.Logger.Level;

/**
 * Supplies the log level and the message for events of connection sync, such as a peer that is lost
 * or in sync again. {@link JournalLogFormatter} calls it.
 */
final class SyncLogText {
  private SyncLogText() {}

  static Level level(SyncEvent event) {
    return switch (event) {
      case SyncEvent.InStep _, SyncEvent.TablesAgree _, SyncEvent.ServicesAgree _ -> Level.INFO;
      case SyncEvent.PeerLost _,
          SyncEvent.PeerRefused _,
          SyncEvent.TablesDiffer _,
          SyncEvent.ServicesDiffer _,
          SyncEvent.Warning _ ->
          Level.WARNING;
    };
  }

  static String sentence(SyncEvent event) {
    return switch (event) {
      case SyncEvent.InStep e ->
          "connections of "
              + Addresses.text(e.peer())
              + " are in sync"
              + (e.snapshot() ? "" : " again")
              + ": "
              + e.connections()
              + " in "
              + e.took().toMillis()
              + " ms";
      case SyncEvent.PeerLost e ->
          "connections of "
              + Addresses.text(e.peer())
              + " are no longer synchronized to this director: "
              + e.reason();
      case SyncEvent.PeerRefused e ->
          "connection_sync: " + Addresses.text(e.peer()) + ": " + e.reason();
      case SyncEvent.TablesDiffer e -> "connection_sync: " + e.text();
      case SyncEvent.ServicesDiffer e -> "connection_sync: " + e.text();
      case SyncEvent.ServicesAgree e ->
          "connection_sync: " + Addresses.text(e.peer()) + " has the same services again";
      case SyncEvent.TablesAgree e ->
          "connection_sync: " + Addresses.text(e.peer()) + " chooses the same servers again";
      case SyncEvent.Warning(String text) -> "connection_sync: " + text;
    };
  }
}
