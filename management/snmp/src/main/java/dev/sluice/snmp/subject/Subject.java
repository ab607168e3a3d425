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

/** The daemon that the objects are about; asked on SNMP's own thread. */
public interface Subject {
  /** The present state of all but the services. */
  Situation situation();

  /** That of some services; those that do not run are missing. */
  Map<VirtualServer.Key, ServiceState> services(List<VirtualServer.Key> which);

  /** The persistent clients of all real servers that have any; reads the connection table. */
  Map<VirtualServer.Key, Map<RealKey, Long>> persistentClients();

  /**
   * Gives a real server another weight.
   *
   * @param tryOnly only say whether it could
   * @return why it has not; null: it has
   */
  @Nullable String weight(VirtualServer.Key service, RealKey real, int weight, boolean tryOnly);

  /** Changes a VRRP instance until the next reload. */
  void set(String instance, Setting setting);

  /**
   * A moment of the daemon.
   *
   * @param version in words
   * @param shown what SNMP shows
   * @param services in the order of the configuration
   */
  record Situation(
      String version,
      String hostName,
      Configuration configuration,
      GlobalDefs.Snmp shown,
      VrrpSnapshot vrrp,
      BfdSnapshot bfd,
      List<Link> links,
      List<InterfaceAddress> addresses,
      List<Service> services) {}

  /**
   * A virtual server as it was configured.
   *
   * @param group the name of its {@code virtual_server_group}; null: none
   */
  record Service(VirtualServer.Key key, VirtualServer config, @Nullable String group) {
    /** The rows that it has in the table of real servers. */
    public int servers() {
      return config.realServers().size() + (config.pool().sorryServer() == null ? 0 : 1);
    }
  }

  /**
   * How it does.
   *
   * @param traffic of a group the sum
   * @param sorry the sorry server's numbers; null: it has none
   * @param servers in the order of the status
   */
  record ServiceState(
      PoolStatus status, Statistics traffic, @Nullable Server sorry, List<Server> servers) {}

  /**
   * A server's numbers.
   *
   * @param active connections, of TCP the established ones
   * @param failedChecks checks that it does not pass
   */
  record Server(long active, long inactive, Statistics traffic, int failedChecks) {}
}
