package dev.sluice.dbus;

import java.util.Map;

/**
 * The operations of the daemon that the D-Bus methods and properties need. The daemon supplies an
 * implementation, so that this module does not depend on it. The methods are called on the threads
 * of the D-Bus connection.
 */
public interface BusBackend {
  /** The dump that a D-Bus method writes to a file. */
  enum Print {
    DATA,
    STATS,
    STATS_CLEAR
  }

  /** The states of the instances that run, by name. */
  Map<String, BusInstanceState> states();

  /** Writes a dump file, and returns when it is complete. */
  void print(Print what);

  /** Requests a reload of the configuration, without waiting for it. */
  void reload();

  /**
   * Makes an instance send gratuitous ARP, or unsolicited neighbor advertisements, once for the
   * addresses that it owns.
   */
  void sendGarp(String instance);
}
