package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.DataPlane.LocalPorts;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Warns when full NAT runs short of local ports (source ports) toward a real server, and reports
 * when the shortage is over. It also keeps the latest port usage and the local addresses of each
 * service for the status. {@link ServiceDiagnostics} passes it the data plane's counts every five
 * seconds, on the core thread.
 */
public final class LocalPortShortageWatch {
  /** The interval between two counts. Counting has to visit all servers with full NAT. */
  private static final int SAMPLE_INTERVAL_SECONDS = 5;

  private final Consumer<JournalEvent> journal;
  private List<LocalPorts> lastSample = List.of();

  /** The local addresses that the servers of each service see as their clients. */
  private Map<VirtualServer.Key, Set<InetAddress>> addresses = Map.of();

  /** The servers whose shortage has been reported, with their labels. */
  private Map<Server, String> scarce = Map.of();

  private int ticks;

  private record Server(RealKey key, String protocol) {}

  public LocalPortShortageWatch(Consumer<JournalEvent> journal) {
    this.journal = journal;
  }

  /** Counts one second, and returns whether it is time to sample the ports. */
  boolean tickAndCheckDue() {
    return ticks++ % SAMPLE_INTERVAL_SECONDS == 0;
  }

  /** Stores the current port usage, and logs each shortage that begins or ends. */
  void onSample(List<LocalPorts> now, ServiceNameLookup names) {
    lastSample = List.copyOf(now);
    addresses = new HashMap<>();
    now.forEach(ports ->
        ports
            .sourceAddresses()
            .forEach((service, all) ->
                addresses.computeIfAbsent(service, _ -> new LinkedHashSet<>()).addAll(all)));
    Map<Server, String> next = new HashMap<>();
    for (LocalPorts ports : now) {
      StatusReport.LocalPorts report = report(ports);
      var server = new Server(ports.server(), report.protocol());
      boolean known = scarce.containsKey(server);
      if (known ? report.stillScarce() : report.scarce()) {
        next.put(server, label(subject(ports, names)));
        if (!known) {
          journal.accept(
              new JournalEvent.LocalPortsScarce(diagnosis(ports, names).sentence(), false));
        }
      }
    }
    scarce.forEach((server, name) -> {
      if (!next.containsKey(server)) {
        journal.accept(
            new JournalEvent.LocalPortsScarce(name + " has enough local ports again", true));
      }
    });
    scarce = next;
  }

  /** Returns the port usage of the last sample. */
  public List<StatusReport.LocalPorts> reports() {
    return lastSample.stream().map(LocalPortShortageWatch::report).toList();
  }

  /** Returns a problem for each server toward which local ports are running short. */
  List<Problem> problems(ServiceNameLookup names) {
    return lastSample.stream()
        .filter(p -> scarce.containsKey(new Server(p.server(), protocolName(p))))
        .map(p ->
            ProblemCode.LOCAL_PORTS_LOW.of(
                subject(p, names), diagnosis(p, names).prefixed("plane: ")))
        .toList();
  }

  /**
   * Returns the local addresses that the servers of a service see. The list is empty if they see
   * the clients' own addresses.
   */
  public List<String> addresses(VirtualServer.Key service) {
    return sourceAddresses(service).stream().map(Addresses::text).toList();
  }

  List<InetAddress> sourceAddresses(VirtualServer.Key service) {
    return List.copyOf(addresses.getOrDefault(service, Set.of()));
  }

  private static Diagnosis diagnosis(LocalPorts ports, ServiceNameLookup names) {
    return new Diagnosis(
        "%,d of %,d local ports to %s are in use: without a free one new connections are dropped"
            .formatted(ports.used(), ports.total(), label(subject(ports, names))),
        report(ports).remedy());
  }

  private static Subject subject(LocalPorts ports, ServiceNameLookup names) {
    List<String> known =
        ports.sourceAddresses().keySet().stream()
            .flatMap(service -> Stream.ofNullable(names.of(service, ports.server()).real()))
            .distinct()
            .toList();
    return new Subject(
        Subject.Kind.SERVER,
        ports.server() + "/" + protocolName(ports),
        known.size() == 1 ? known.getFirst() : null);
  }

  private static String label(Subject server) {
    return ObjectNames.label(server.name(), server.id());
  }

  private static String protocolName(LocalPorts ports) {
    return ports.protocol().name().toLowerCase(Locale.ROOT);
  }

  private static StatusReport.LocalPorts report(LocalPorts p) {
    return new StatusReport.LocalPorts(
        Addresses.endpoint(p.server().address(), p.server().port()),
        protocolName(p),
        p.addresses().stream().map(Addresses::text).toList(),
        p.used(),
        p.total());
  }
}
