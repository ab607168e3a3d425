package dev.sluice.report.source;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.Map;

/**
 * Gives the SNMP tables the counters, rates and persistence templates of services, as ipvsadm lists
 * them. The daemon's ipvsadm adapter implements it.
 */
public interface IpvsStatisticsSource {
  /** Returns the counters and rates of a service. Call it on the core thread. */
  IpvsTable.Statistics statistics(VirtualServer.Key service, DataPlane.Counters now);

  /** Returns the counters and rates of one server of a service. Call it on the core thread. */
  IpvsTable.Statistics statistics(VirtualServer.Key service, RealKey real, DataPlane.Counters now);

  /**
   * Returns the number of persistence templates by service and server. It reads the whole
   * connection table, so it must not be called on the core thread.
   */
  Map<VirtualServer.Key, Map<RealKey, Long>> templates();
}
