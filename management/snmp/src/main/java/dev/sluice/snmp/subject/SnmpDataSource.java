package dev.sluice.snmp.subject;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.bfd.BfdSnapshot;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.lvs.pool.PoolStatus;
import dev.sluice.vrrp.VrrpSnapshot;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The interface through which the SNMP subagent reads the daemon's state and applies Set requests.
 * {@code DaemonSnmpDataSource} in the module {@code report} implements it. The methods are called
 * on the thread {@code sluice-snmp}.
 */
public interface SnmpDataSource {
  /** Returns a snapshot of everything except the runtime state of services. */
  DaemonSnapshot snapshot();

  /**
   * Returns the runtime state of the given services. Services that are not running are left out.
   */
  Map<VirtualServer.Key, ServiceState> services(List<VirtualServer.Key> which);

  /**
   * Counts the persistent clients of each real server that has any. This reads the whole connection
   * table.
   */
  Map<VirtualServer.Key, Map<RealKey, Long>> persistentClients();

  /**
   * Sets a real server's weight.
   *
   * @param tryOnly whether to validate the change without applying it
   * @return the reason for a refusal, or null on success
   */
  @Nullable String setWeight(VirtualServer.Key service, RealKey real, int weight, boolean tryOnly);

  /** Changes a VRRP instance until the next reload. */
  void set(String instance, SnmpInstanceSetting setting);

  /**
   * The daemon's configuration and state at one point in time.
   *
   * @param version the version as text
   * @param snmpSettings the active SNMP settings
   * @param services the services, in the order of the configuration
   */
  record DaemonSnapshot(
      String version,
      String hostName,
      Configuration configuration,
      GlobalDefs.Snmp snmpSettings,
      VrrpSnapshot vrrp,
      BfdSnapshot bfd,
      List<Link> links,
      List<InterfaceAddress> addresses,
      List<Service> services) {}

  /**
   * A virtual server as it is configured.
   *
   * @param group the name of its {@code virtual_server_group}, or null if it has none
   */
  record Service(VirtualServer.Key key, VirtualServer config, @Nullable String group) {
    /**
     * Returns the number of the service's rows in the real server table, including the sorry
     * server.
     */
    public int servers() {
      return config.realServers().size() + (config.pool().sorryServer() == null ? 0 : 1);
    }
  }

  /**
   * The runtime state of a service.
   *
   * @param traffic the traffic counters; for a group, the sum over its entries
   * @param sorry the sorry server's counters, or null if there is no sorry server
   * @param servers the real servers' counters, in the same order as in {@code status}
   */
  record ServiceState(
      PoolStatus status, Statistics traffic, @Nullable Server sorry, List<Server> servers) {}

  /**
   * The counters of a real server.
   *
   * @param active the active connections; for TCP, the established ones
   * @param failedChecks the number of health checks that the server currently fails
   */
  record Server(long active, long inactive, Statistics traffic, int failedChecks) {}
}
