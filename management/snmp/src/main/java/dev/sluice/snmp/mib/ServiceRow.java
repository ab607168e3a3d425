package dev.sluice.snmp.mib;

import dev.sluice.api.ipvs.IpvsTable.Statistics;
import dev.sluice.config.model.check.Checker;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.snmp.subject.Subject.Service;
import dev.sluice.snmp.subject.Subject.ServiceState;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A virtual server; its state is read when a column needs it. */
record ServiceRow(State state, int place) {
  Service service() {
    return state.now().services().get(place);
  }

  VirtualServer config() {
    return service().config();
  }

  /** Null: it does not run. */
  @Nullable ServiceState running() {
    return state.health(place);
  }

  Statistics traffic() {
    ServiceState running =
        state.service(place, state.configuration().global().lvs().vsStatisticsInterval());
    return running == null ? Statistics.ZERO : running.traffic();
  }

  /** The first check of its servers, as they mostly have the same. */
  Optional<Checker> check() {
    return checks().findFirst();
  }

  Stream<Checker> checks() {
    return config().realServers().stream().map(RealServer::checkers).flatMap(List::stream);
  }

  /** That of the first check that has one. */
  static @Nullable String virtualHost(Stream<Checker> checks) {
    return checks
        .flatMap(c -> Stream.ofNullable(c instanceof Checker.Http http ? http.virtualHost() : null))
        .findFirst()
        .orElse(null);
  }
}
