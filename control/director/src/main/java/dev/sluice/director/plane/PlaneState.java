package dev.sluice.director.plane;

import dev.sluice.announce.RouteClass;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plan.Remedies;
import dev.sluice.director.plan.Shortage;
import dev.sluice.director.plan.TableResult;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.MachineFault;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.vrrp.machine.TrackerReading;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What the plane forwards: where it is attached, and what it made of its last table. */
public final class PlaneState {
  private final PlaneLoader loader;
  private final Outbox out;
  private final Set<Diagnosis> faults = new LinkedHashSet<>();
  private Shortage shortage = Shortage.NONE;
  private Set<VirtualServer.Key> unsupported = Set.of();
  private Set<Plane.Unsupported> reportedUnsupported = Set.of();
  private String refusal = "";
  private Plane.@Nullable Status placement;

  /** The interfaces that should have the plane, and do not. */
  private List<Plane.Attachment> refused = List.of();

  private final Set<String> reportedRefusals = new HashSet<>();
  private boolean attached;
  private Map<InetAddress, Set<String>> devices = Map.of();
  private boolean hasVirtualServers;
  private @Nullable Diagnosis failure;
  private Map<VirtualServer.Key, MachineFault> obstacles = Map.of();
  private boolean obstructed;
  private long version;

  /** Begins without a plane. */
  public PlaneState(PlaneLoader loader, Outbox out) {
    this.loader = loader;
    this.out = out;
  }

  /** Gives the plane its settings. */
  public void configure(Configuration configuration, PlaneSpec spec) {
    hasVirtualServers = !configuration.virtualServers().isEmpty();
    devices =
        spec.virtualAddresses().stream()
            .collect(
                Collectors.groupingBy(
                    PlaneSpec.VirtualAddress::address,
                    Collectors.mapping(PlaneSpec.VirtualAddress::device, Collectors.toSet())));
    version++;
    out.add(new Effect.ConfigurePlane(spec));
  }

  /** Reports a failure to load once, and forgets it when it is over. */
  public void reconcile() {
    if (!Objects.equals(loader.failure(), failure)) {
      faults.remove(failure);
      failure = loader.failure();
      version++;
      if (failure != null) {
        fault(failure);
      }
    }
  }

  /** Reports a fault once, and keeps it until the plane takes a table without it. */
  public void fault(Diagnosis fault) {
    if (faults.add(fault)) {
      version++;
      out.event(new JournalEvent.PlaneFailed(fault.sentence()));
    }
  }

  /** Takes what came of a table, and returns what is new of it. */
  public TableResult on(Input.TableApplied input, NameLookup names) {
    List<Diagnosis> found = new ArrayList<>();
    List<String> news = new ArrayList<>();
    unsupported = new HashSet<>();
    for (Plane.Unsupported u : input.unsupported()) {
      String fact = names.label(u.service()) + ": " + u.reason();
      found.add(new Diagnosis(fact, u.remedy()));
      unsupported.add(u.service());
      if (!reportedUnsupported.contains(u)) {
        news.add(fact + "; " + u.remedy());
      }
    }
    reportedUnsupported = new HashSet<>(input.unsupported());
    Shortage before = shortage;
    Plane.ApplyResult result = input.result();
    if (result != null) {
      shortage = Shortage.of(result.leftOut(), names);
      if (!result.unchanged()) {
        out.event(
            new JournalEvent.PlaneChanged(
                result.servicesAdded(), result.servicesChanged(), result.servicesRemoved()));
      }
    }
    refusal = input.refusal().fact();
    List<Diagnosis> lacking = shortage.lines().stream().map(Diagnosis::of).toList();
    found.addAll(lacking);
    if (!refusal.isEmpty()) {
      found.add(input.refusal());
    }
    for (Diagnosis fault : found) {
      if (shortage.growing() && lacking.contains(fault)) {
        faults.add(fault); // shown in the status, but no failure for the journal
      } else {
        fault(fault);
      }
    }
    faults.retainAll(found);
    version++;
    return new TableResult(input.refusal().sentence(), shortage.since(before), news);
  }

  /** Takes where the plane is attached. */
  public void on(Plane.Status status) {
    if (placement == null || !placement.interfaces().equals(status.interfaces())) {
      List<Plane.Attachment> outward = outward(status);
      refused = outward.stream().filter(Plane.Attachment::refused).toList();
      attached = outward.stream().anyMatch(a -> a.hook() != null);
      version++;
      report(outward);
    }
    placement = status;
  }

  /** Takes what this machine's settings stand in the way of. */
  public void on(Input.Obstacles found) {
    if (!obstacles.equals(found.services())) {
      obstacles = found.services();
      obstructed = obstacles.values().stream().anyMatch(fault -> fault.kind().failsClients());
      version++;
    }
  }

  /** Reports once that an interface which clients need has refused the plane, and its repair. */
  private void report(List<Plane.Attachment> outward) {
    for (Plane.Attachment a : outward) {
      if (a.refused()) {
        boolean needed = !attached || devices.values().stream().anyMatch(d -> d.contains(a.name()));
        if (needed && reportedRefusals.add(a.name())) {
          out.event(
              new JournalEvent.PlaneFailed("not attached to " + a.name() + ": " + a.reason()));
        }
      } else if (a.hook() != null && reportedRefusals.remove(a.name())) {
        out.event(new JournalEvent.PlaneRepaired("attached to " + a.name() + " now"));
      }
    }
    reportedRefusals.retainAll(outward.stream().map(Plane.Attachment::name).toList());
  }

  /** The interfaces that clients may come by. */
  public static List<Plane.Attachment> outward(Plane.Status status) {
    return status.interfaces().stream()
        .filter(a -> !a.name().equals("lo"))
        .filter(a -> Arrays.stream(RouteClass.values()).noneMatch(c -> c.device().equals(a.name())))
        .toList();
  }

  /** Grows with each change. */
  public long version() {
    return version;
  }

  /** Where the plane is attached; null: there is none. */
  public Plane.@Nullable Status placement() {
    return placement;
  }

  /** Whether nothing keeps any service from being forwarded. */
  public boolean forwardsAll() {
    return loader.isOpen() && faults.isEmpty() && refused.isEmpty() && !obstructed;
  }

  /** Why the plane is on none of the interfaces that an address needs; null: it is on one. */
  public @Nullable String unattached(InetAddress address) {
    if (refused.isEmpty()) {
      return null;
    }
    Set<String> needed = devices.getOrDefault(address, Set.of());
    List<Plane.Attachment> its = refused.stream().filter(a -> needed.contains(a.name())).toList();
    if (!its.isEmpty() && its.size() == needed.size()) {
      return "the forwarding plane is not attached to "
          + its.getFirst().name()
          + ": "
          + its.getFirst().reason();
    }
    return nowhere();
  }

  private @Nullable String nowhere() {
    return attached || refused.isEmpty()
        ? null
        : "the forwarding plane is not attached to any interface; "
            + refused.getFirst().name()
            + ": "
            + refused.getFirst().reason();
  }

  /** Whether {@link #note} says why the services of an address are not forwarded. */
  public boolean noteExplains(InetAddress address) {
    return faults.isEmpty() ? nowhere() != null : unattached(address) == null;
  }

  /** Why this director cannot forward a service; null: it can. */
  public @Nullable String unforwarded(VirtualServer.Key service) {
    if (forwardsAll()) {
      return null;
    }
    if (!loader.isOpen()) {
      return note();
    }
    String unattached = unattached(service.address());
    if (unattached != null) {
      return unattached;
    }
    if (!took(service)) {
      return "the forwarding plane has not loaded the service " + service;
    }
    Diagnosis obstacle = obstacle(service);
    if (obstacle != null) {
      return obstacle.fact();
    }
    return refusal.isEmpty() ? null : "the forwarding plane still uses an older table: " + refusal;
  }

  /** The setting of this machine that would fail a service's clients; null: there is none. */
  public @Nullable Diagnosis obstacle(VirtualServer.Key service) {
    MachineFault fault = obstacles.get(service);
    return fault != null && fault.kind().failsClients() ? fault.diagnosis() : null;
  }

  /** Whether no client of a service can be served, not even by an older table or plane. */
  public boolean failsAllClients(VirtualServer.Key service) {
    MachineFault fault = obstacles.get(service);
    return loader.reading() instanceof TrackerReading.Down
        || unattached(service.address()) != null
        || (fault != null && fault.kind().failsClients() && !fault.partial());
  }

  /** Whether the replies of a service have no default route, which its clients may not need. */
  public boolean lacksDefaultRoute(VirtualServer.Key service) {
    return obstacles.containsKey(service) && obstacle(service) == null;
  }

  /** All that this machine lacks, by service. */
  public Map<VirtualServer.Key, MachineFault> machineFaults() {
    return obstacles;
  }

  /** Whether a service of the last table was supported, and had room. */
  public boolean took(VirtualServer.Key service) {
    return !unsupported.contains(service)
        && (shortage.reasons().isEmpty() || !shortage.reasons().containsKey(service.toString()));
  }

  /** Whether a server of the last table had room. */
  public boolean took(VirtualServer.Key service, RealKey server) {
    return shortage.reasons().isEmpty()
        || !shortage.reasons().containsKey(service + " -> " + server);
  }

  /** Why the kernel refused the last table; empty: it did not. */
  public String refusal() {
    return refusal;
  }

  /** Whether the plane lacks some of its table. */
  public boolean hasFaults() {
    return !faults.isEmpty();
  }

  /** Why the plane does not have the whole table; empty: it does. */
  public String faults() {
    return faults.isEmpty() ? "" : Remedies.joined(faults).sentence();
  }

  /**
   * Why the plane forwards less than it should; null: it does not, or it is not expected to yet.
   */
  public @Nullable Diagnosis diagnosis() {
    if (!faults.isEmpty()) {
      return Remedies.joined(faults);
    }
    String unattached = loader.isOpen() ? nowhere() : null;
    return unattached == null ? null : Diagnosis.of(unattached);
  }

  /** Why the plane does not forward; null: it does. */
  public @Nullable String note() {
    if (!faults.isEmpty()) {
      return faults();
    }
    if (loader.isOpen()) {
      return nowhere();
    }
    if (loader.isAwaited()) {
      return "the plane is being loaded";
    }
    return hasVirtualServers
        ? "started with --plane none: checks run, nothing is forwarded"
        : "no virtual server is configured";
  }
}
