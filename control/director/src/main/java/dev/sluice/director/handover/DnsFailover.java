package dev.sluice.director.handover;

import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.director.handover.Difference.Kind;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.DirectorSummary.Router;
import dev.sluice.sync.DirectorSummary.State;
import dev.sluice.sync.ServiceHealth.Server;
import dev.sluice.sync.ServiceHealth.Service;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether name servers find a healthy site when one with its own addresses is drained. Which
 * addresses they give out for each other is not known here. So a service's counterparts are those
 * of the other sites with its port and one of its servers, or else all with its port. Pure.
 */
final class DnsFailover {
  private final Map<Port, Counterpart> byPort = new HashMap<>();
  private final Map<PortAndServer, Counterpart> byServer = new HashMap<>();

  /**
   * What a director has said.
   *
   * @param services null: they are not known
   * @param awaited it is going to report them; an older version never does, and is trusted
   */
  record Report(
      String name, @Nullable List<Service> services, boolean awaited, List<Router> routers) {
    private Stream<Service> addressed() {
      return Stream.ofNullable(services).flatMap(List::stream).filter(s -> s.key().mark() == 0);
    }

    /** Only a master gets the clients and the name server's questions. */
    private boolean standsBy(Service service) {
      return routers.stream()
          .anyMatch(
              r -> r.state() != State.MASTER && r.addresses().contains(service.key().address()));
    }
  }

  private record Port(Protocol protocol, int number) {
    static Port of(Service service) {
      return new Port(service.key().protocol(), service.key().port());
    }
  }

  private record PortAndServer(Port port, RealKey server) {}

  /** A service at a director of another site; {@code fault} is null if it can take clients. */
  private record Counterpart(@Nullable Difference fault, boolean standsBy) {
    /** A healthy one, or else a master, whose fault says the most. */
    Counterpart orBetter(Counterpart other) {
      return fault == null || (other.fault != null && other.standsBy) ? this : other;
    }
  }

  private DnsFailover(List<Report> staying, NameLookup names) {
    for (Report director : staying) {
      for (Service service : director.addressed().toList()) {
        boolean standsBy = director.standsBy(service);
        var one = new Counterpart(fault(director.name, service, standsBy, names), standsBy);
        Port port = Port.of(service);
        byPort.merge(port, one, Counterpart::orBetter);
        for (Server server : service.servers()) {
          byServer.merge(new PortAndServer(port, server.key()), one, Counterpart::orBetter);
        }
      }
    }
  }

  /** The faults of the other sites in services that work at the leaving one. */
  static Objections objections(List<Report> leaving, List<Report> staying, NameLookup names) {
    List<Difference> silent =
        Stream.concat(leaving.stream(), staying.stream())
            .filter(Report::awaited)
            .map(director -> Difference.noReport(director.name))
            .toList();
    if (!silent.isEmpty() || staying.stream().anyMatch(director -> director.services == null)) {
      return new Objections(silent, List.of());
    }
    var others = new DnsFailover(staying, names);
    List<Service> working =
        leaving.stream().flatMap(Report::addressed).filter(Standing::works).toList();
    // A service on a port that no other site has is local to its site, unless all are.
    boolean allLocal = working.stream().map(Port::of).noneMatch(others.byPort::containsKey);
    if (allLocal && !working.isEmpty() && !staying.isEmpty()) {
      String text = "no other site has a service like " + names.label(working.getFirst().key());
      return new Objections(List.of(new Difference(Kind.SERVICE, text, "")), List.of());
    }
    return new Objections(
        working.stream().flatMap(service -> others.loss(service).stream()).distinct().toList(),
        List.of());
  }

  /** Why no counterpart can take the clients of a service. */
  private Optional<Difference> loss(Service service) {
    Port port = Port.of(service);
    return service.servers().stream()
        .flatMap(server -> Stream.ofNullable(byServer.get(new PortAndServer(port, server.key()))))
        .reduce(Counterpart::orBetter)
        .or(() -> Optional.ofNullable(byPort.get(port)))
        .map(Counterpart::fault);
  }

  private static @Nullable Difference fault(
      String director, Service service, boolean standsBy, NameLookup names) {
    String label = names.label(service.key());
    if (!service.forwarded()) {
      return new Difference(Kind.FORWARDING, director + " cannot forward " + label);
    }
    if (!service.quorum() || service.belowSiteQuorum()) {
      return new Difference(Kind.QUORUM, director + " has too few healthy servers in " + label);
    }
    if (!Standing.isProven(service)) {
      return new Difference(Kind.QUORUM, director + " has no check result yet in " + label);
    }
    return standsBy ? new Difference(Kind.SERVICE, director + " is not MASTER for " + label) : null;
  }
}
