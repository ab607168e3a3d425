package dev.sluice.snmp.mib;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.snmp.subject.SnmpDataSource.Service;
import dev.sluice.snmp.subject.SnmpDataSource.ServiceState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One row of {@link VirtualServerMibTable}, which is a virtual server. Its runtime state is read
 * only when a column needs it.
 *
 * @param serviceIndex the index in the snapshot's list of services
 */
record VirtualServerMibRow(MibSnapshot state, int serviceIndex) {
  Service service() {
    return state.daemon().services().get(serviceIndex);
  }

  VirtualServer config() {
    return service().config();
  }

  /** Returns the service's runtime state, or null if the service is not running. */
  @Nullable ServiceState running() {
    return state.health(serviceIndex);
  }

  Statistics traffic() {
    ServiceState running =
        state.service(serviceIndex, state.configuration().global().lvs().vsStatisticsInterval());
    return running == null ? Statistics.ZERO : running.traffic();
  }

  /**
   * Returns the first health check of the service's servers. It stands for all of them, because
   * they usually have the same settings.
   */
  Optional<Checker> check() {
    return checks().findFirst();
  }

  Stream<Checker> checks() {
    return config().realServers().stream().map(RealServer::checkers).flatMap(List::stream);
  }

  /** Returns the virtual host of the first HTTP check that has one, or null. */
  static @Nullable String virtualHost(Stream<Checker> checks) {
    return checks
        .flatMap(c -> Stream.ofNullable(c instanceof Checker.Http http ? http.virtualHost() : null))
        .findFirst()
        .orElse(null);
  }
}
