package dev.sluice.report.source;

import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.linux.Diagnosis;
import dev.sluice.vrrp.VrrpSnapshot;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** VRRP as reports and monitors reach it; from any thread. */
public interface VrrpSource {
  /** The present state of all instances. */
  VrrpSnapshot snapshot();

  /** The reason for an instance's present state, in words; empty: it never changed. */
  String cause(String instance);

  /** Why a successor would start as BACKUP after a kill; empty: it would go on. */
  Map<Path, Diagnosis> memoryFault();

  /** Scripts whose last run could not begin, with the reason. */
  Map<String, Diagnosis> scriptsNotRun();

  /** Tracked scripts whose present run has not ended for a while. */
  List<LongRunningScript> longRuns();

  /** Tells the operator something about an instance. */
  void warn(String instance, String text);

  /** Has an instance announce all addresses that it holds, once. */
  void announceOnce(String instance);
}
