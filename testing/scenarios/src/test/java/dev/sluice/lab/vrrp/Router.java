package dev.sluice.lab.vrrp;

import dev.sluice.lab.LabHost;
import dev.sluice.lab.LabProcess;

/** A VRRP router of a scenario, whatever program it is. */
interface Router {
  LabHost host();

  /** The address it speaks from. */
  String address();

  Router start();

  /** Writes its configuration; a running one reads it on {@link #reload}. */
  void configure(RouterConfig conf);

  void reload();

  /** The process that speaks VRRP. */
  LabProcess process();

  /** SIGKILL to all of it. */
  default void kill() {
    process().kill();
  }

  /** Whether its log says that it waits as BACKUP: it hears adverts from now on. */
  default boolean isBackup() {
    return timesBackup() > 0;
  }

  /**
   * The number of times that it became BACKUP, by its log: once at its start, then each time it
   * lost.
   */
  int timesBackup();

  /** Whether its kernel would answer for that address. */
  default boolean holds(String vip) {
    return host().holds(vip);
  }
}
