package dev.sluice.report.source;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.util.Map;

/** The numbers of services as ipvsadm lists them. */
public interface IpvsSource {
  /** The counters and rates of a service; to be asked on the core thread. */
  IpvsTable.Statistics statistics(VirtualServer.Key service, Plane.Counters now);

  /** Those of one of its servers; the same holds. */
  IpvsTable.Statistics statistics(VirtualServer.Key service, RealKey real, Plane.Counters now);

  /**
   * The templates of each service by server; reads the whole connection table, on any thread but
   * the core's.
   */
  Map<VirtualServer.Key, Map<RealKey, Long>> templates();
}
