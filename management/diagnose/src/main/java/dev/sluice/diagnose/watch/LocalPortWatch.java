package dev.sluice.diagnose.watch;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.StatusReport;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.ObjectNames;
import dev.sluice.lvs.Plane.LocalPorts;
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

/** Reports servers with full NAT whose local ports run short, and when that is over. */
public final class LocalPortWatch {
  /** Counting takes a look at all servers with full NAT. */
  private static final int SECONDS = 5;

  private final Consumer<JournalEvent> journal;
  private List<LocalPorts> seen = List.of();

  /** What the servers of each service see. */
  private Map<VirtualServer.Key, Set<InetAddress>> addresses = Map.of();

  /** The servers that were reported, with their names. */
  private Map<Server, String> scarce = Map.of();

  private int ticks;

  private record Server(RealKey key, String protocol) {}

  public LocalPortWatch(Consumer<JournalEvent> journal) {
    this.journal = journal;
  }

  /** Whether it is time to count; asked once a second. */
  boolean due() {
    return ticks++ % SECONDS == 0;
  }

  /** Takes the present count. */
  void look(List<LocalPorts> now, NameLookup names) {
    seen = List.copyOf(now);
    addresses = new HashMap<>();
    now.forEach(ports ->
        ports
            .seen()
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

  /** The last count. */
  public List<StatusReport.LocalPorts> reports() {
    return seen.stream().map(LocalPortWatch::report).toList();
  }

  /** What runs short now, with the remedy. */
  List<Problem> problems(NameLookup names) {
    return seen.stream()
        .filter(p -> scarce.containsKey(new Server(p.server(), word(p))))
        .map(p ->
            ProblemCode.LOCAL_PORTS_LOW.of(
                subject(p, names), diagnosis(p, names).prefixed("plane: ")))
        .toList();
  }

  /** The addresses that the servers of a service see; none: those of its clients. */
  public List<String> addresses(VirtualServer.Key service) {
    return sourceAddresses(service).stream().map(Addresses::text).toList();
  }

  List<InetAddress> sourceAddresses(VirtualServer.Key service) {
    return List.copyOf(addresses.getOrDefault(service, Set.of()));
  }

  private static Diagnosis diagnosis(LocalPorts ports, NameLookup names) {
    return new Diagnosis(
        "%,d of %,d local ports to %s are in use: without a free one new connections are dropped"
            .formatted(ports.used(), ports.all(), label(subject(ports, names))),
        report(ports).remedy());
  }

  private static Subject subject(LocalPorts ports, NameLookup names) {
    List<String> known =
        ports.seen().keySet().stream()
            .flatMap(service -> Stream.ofNullable(names.of(service, ports.server()).real()))
            .distinct()
            .toList();
    return new Subject(
        Subject.Kind.SERVER,
        ports.server() + "/" + word(ports),
        known.size() == 1 ? known.getFirst() : null);
  }

  private static String label(Subject server) {
    return ObjectNames.label(server.name(), server.id());
  }

  private static String word(LocalPorts ports) {
    return ports.protocol().name().toLowerCase(Locale.ROOT);
  }

  private static StatusReport.LocalPorts report(LocalPorts p) {
    return new StatusReport.LocalPorts(
        Addresses.endpoint(p.server().address(), p.server().port()),
        word(p),
        p.addresses().stream().map(Addresses::text).toList(),
        p.used(),
        p.all());
  }
}
