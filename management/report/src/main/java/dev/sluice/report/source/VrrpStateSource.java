package dev.sluice.report.source;

import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.VrrpSnapshot;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Gives reports, SNMP and D-Bus access to the VRRP instances. The daemon's {@code VrrpService}
 * implements it, and any thread may call it.
 */
public interface VrrpStateSource {
  /** The present state of all instances. */
  VrrpSnapshot snapshot();

  /**
   * Returns a message with the reason for an instance's current state, or an empty string if the
   * state has never changed.
   */
  String cause(String instance);

  /**
   * Returns the reasons, by file, why VRRP's state cannot be stored. After a kill, the next daemon
   * would then start as BACKUP instead of continuing as MASTER. The map is empty if there is no
   * such fault.
   */
  Map<Path, Diagnosis> memoryFault();

  /** Returns the scripts whose last run could not be started, each with the reason. */
  Map<String, Diagnosis> scriptsNotRun();

  /**
   * Returns whether a check of the named tracked program is overdue, so that its state is unknown.
   */
  default boolean isProgramOverdue(String name) {
    return false;
  }

  /** Returns the tracked scripts that have been running for a while. */
  List<LongRunningScript> longRuns();

  /** Logs a warning about an instance. */
  void warn(String instance, String text);

  /**
   * Makes an instance send gratuitous ARP or neighbor advertisements once, for all addresses that
   * it owns.
   */
  void announceOnce(String instance);
}
