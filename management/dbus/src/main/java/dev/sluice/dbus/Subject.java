package dev.sluice.dbus;

import java.util.Map;

/** The daemon that the objects are about; asked on D-Bus's own threads. */
public interface Subject {
  /** What a method writes to a file. */
  enum Print {
    DATA,
    STATS,
    STATS_CLEAR
  }

  /** The states of the instances that run, by name. */
  Map<String, InstanceState> states();

  /** Writes a dump, and returns when it is there. */
  void print(Print what);

  /** Has the configuration read again; returns at once. */
  void reload();

  /** Has an instance announce the addresses that it holds, once. */
  void announce(String instance);
}
