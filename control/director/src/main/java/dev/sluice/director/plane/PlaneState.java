package dev.sluice.director.plane;

import dev.sluice.announce.RouteClass;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.plan.CapacityShortage;
import dev.sluice.director.plan.ProblemFixTexts;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plan.ServiceTableApplyResult;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.director.port.HostFault;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.DataPlane;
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

/**
 * Tracks what the data plane (the eBPF programs or IPVS) can actually forward, and explains why a
 * service is <em>unforwarded</em>. There are four causes: the data plane failed to load, it is not
 * attached to a needed interface, it did not accept all of its last service table, or a <em>host
 * fault</em> such as disabled IP forwarding blocks the traffic.
 *
 * <p>The director feeds this class with the results of the daemon's operations on the data plane,
 * on the core thread. Each new fault of the data plane is written once to the journal, the daemon's
 * history of events. The readiness rules and the reports query the state.
 */
public final class PlaneState {
  private final PlaneLoader loader;
  private final EffectOutbox out;

  /** The current faults of the data plane, which are not journaled again while they last. */
  private final Set<Diagnosis> faults = new LinkedHashSet<>();

  /** The services and servers that exceeded the data plane's capacity. */
  private CapacityShortage shortage = CapacityShortage.NONE;

  private Set<VirtualServer.Key> unsupported = Set.of();
  private Set<DataPlane.Unsupported> reportedUnsupported = Set.of();
  private String tableRejection = "";

  /** The interfaces to which the data plane is attached, or null if there is no data plane. */
  private DataPlane.@Nullable Status placement;

  /** The interfaces to which the data plane should be attached, but could not be. */
  private List<DataPlane.Attachment> refusedInterfaces = List.of();

  private final Set<String> reportedInterfaces = new HashSet<>();
  private boolean attachedAnywhere;
  private Map<InetAddress, Set<String>> interfacesByVip = Map.of();
  private boolean hasVirtualServers;
  private @Nullable Diagnosis loadFailure;
  private Map<VirtualServer.Key, HostFault> hostFaults = Map.of();
  private boolean hasFatalHostFault;

  /** The faults that a comparison with a peer has proved, of a VIP's network or of a service. */
  private Map<InetAddress, Diagnosis> networkFaults = Map.of();

  private Map<VirtualServer.Key, Diagnosis> pathFaults = Map.of();
  private long version;
  private long changesAwaitingGrowth;

  public PlaneState(PlaneLoader loader, EffectOutbox out) {
    this.loader = loader;
    this.out = out;
  }

  /** Emits the data plane's settings, and records which interfaces each VIP needs. */
  public void configure(Configuration configuration, PlaneSpec spec) {
    hasVirtualServers = !configuration.virtualServers().isEmpty();
    interfacesByVip =
        spec.virtualAddresses().stream()
            .collect(
                Collectors.groupingBy(
                    PlaneSpec.VirtualAddress::address,
                    Collectors.mapping(PlaneSpec.VirtualAddress::device, Collectors.toSet())));
    version++;
    out.add(new DirectorEffect.ConfigurePlane(spec));
  }

  /** Reports a new failure to load the data plane, and clears the failure once it is over. */
  public void reconcile() {
    if (!Objects.equals(loader.failure(), loadFailure)) {
      faults.remove(loadFailure);
      loadFailure = loader.failure();
      version++;
      if (loadFailure != null) {
        reportFault(loadFailure);
      }
    }
  }

  /**
   * Adds a fault, and writes it to the journal if it is new. The fault stays until a table is
   * applied without it.
   */
  public void reportFault(Diagnosis fault) {
    if (faults.add(fault)) {
      version++;
      out.addEvent(new JournalEvent.PlaneFailed(fault.sentence()));
    }
  }

  /**
   * Records the result of applying a table, and replaces the faults with those of that result. The
   * returned value lists only the shortages and unsupported services that are new.
   */
  public ServiceTableApplyResult on(DirectorInput.TableApplied input, ServiceNameLookup names) {
    List<Diagnosis> found = new ArrayList<>();
    List<String> newlyUnsupported = new ArrayList<>();
    unsupported = new HashSet<>();
    for (DataPlane.Unsupported u : input.unsupported()) {
      String fact = names.label(u.service()) + ": " + u.reason();
      found.add(new Diagnosis(fact, u.remedy()));
      unsupported.add(u.service());
      if (!reportedUnsupported.contains(u)) {
        newlyUnsupported.add(fact + "; " + u.remedy());
      }
    }
    reportedUnsupported = new HashSet<>(input.unsupported());
    CapacityShortage before = shortage;
    DataPlane.ApplyResult result = input.result();
    if (result != null) {
      shortage = CapacityShortage.of(result.leftOut(), names);
      if (!result.isUnchanged()) {
        out.addEvent(
            new JournalEvent.PlaneChanged(
                result.servicesAdded(), result.servicesChanged(), result.servicesRemoved()));
      }
    }
    tableRejection = input.refusal().fact();
    List<Diagnosis> capacityFaults = shortage.lines().stream().map(Diagnosis::of).toList();
    found.addAll(capacityFaults);
    if (!tableRejection.isEmpty()) {
      found.add(input.refusal());
    }
    for (Diagnosis fault : found) {
      if (shortage.growing() && capacityFaults.contains(fault)) {
        // a larger plane is being prepared: show the fault, but do not journal it
        faults.add(fault);
      } else {
        reportFault(fault);
      }
    }
    faults.retainAll(found);
    version++;
    CapacityShortage added = shortage.newSince(before, names);
    changesAwaitingGrowth += added.growing() ? 1 : 0;
    return new ServiceTableApplyResult(input.refusal().sentence(), added, newlyUnsupported);
  }

  /** Records the interfaces to which the data plane is attached. */
  public void on(DataPlane.Status status) {
    if (placement == null || !placement.interfaces().equals(status.interfaces())) {
      List<DataPlane.Attachment> interfaces = externalInterfaces(status);
      refusedInterfaces = interfaces.stream().filter(DataPlane.Attachment::refused).toList();
      attachedAnywhere = interfaces.stream().anyMatch(a -> a.hook() != null);
      version++;
      reportAttachmentChanges(interfaces);
    }
    placement = status;
  }

  /** Records the host faults of all services. */
  public void on(DirectorInput.HostFaults found) {
    if (!hostFaults.equals(found.services())) {
      hostFaults = found.services();
      hasFatalHostFault =
          hostFaults.values().stream().anyMatch(fault -> fault.kind().failsClients());
      version++;
    }
  }

  /** Records the faults that a comparison with a peer has proved. They count as host faults. */
  public void setPathFaults(
      Map<InetAddress, Diagnosis> networks, Map<VirtualServer.Key, Diagnosis> services) {
    if (!networkFaults.equals(networks) || !pathFaults.equals(services)) {
      networkFaults = networks;
      pathFaults = services;
      version++;
    }
  }

  /** Returns the services that have a proved fault of their own. */
  public Set<VirtualServer.Key> servicesWithPathFault() {
    return pathFaults.keySet();
  }

  /** Returns the proved faults of the VIPs' networks, which also concern VIPs without services. */
  public Map<InetAddress, Diagnosis> networkFaults() {
    return networkFaults;
  }

  /** Returns the proved fault of a service or of its network, or null if there is none. */
  public @Nullable Diagnosis pathFault(VirtualServer.Key service) {
    return networkFaults.getOrDefault(service.address(), pathFaults.get(service));
  }

  /**
   * Writes to the journal when attaching to an interface that clients need fails, and again when it
   * succeeds. Each failure is reported once.
   */
  private void reportAttachmentChanges(List<DataPlane.Attachment> interfaces) {
    for (DataPlane.Attachment a : interfaces) {
      if (a.refused()) {
        boolean needed =
            !attachedAnywhere
                || interfacesByVip.values().stream().anyMatch(d -> d.contains(a.name()));
        if (needed && reportedInterfaces.add(a.name())) {
          out.addEvent(
              new JournalEvent.PlaneFailed("not attached to " + a.name() + ": " + a.reason()));
        }
      } else if (a.hook() != null && reportedInterfaces.remove(a.name())) {
        out.addEvent(new JournalEvent.PlaneRepaired("attached to " + a.name() + " now"));
      }
    }
    reportedInterfaces.retainAll(interfaces.stream().map(DataPlane.Attachment::name).toList());
  }

  /**
   * Returns the interfaces on which clients may arrive. These are all interfaces except for the
   * loopback and the devices that hold announced addresses.
   */
  public static List<DataPlane.Attachment> externalInterfaces(DataPlane.Status status) {
    return status.interfaces().stream()
        .filter(a -> !a.name().equals("lo"))
        .filter(a -> Arrays.stream(RouteClass.values()).noneMatch(c -> c.device().equals(a.name())))
        .toList();
  }

  /** Returns a counter that rises with each change of this state. */
  public long version() {
    return version;
  }

  /** Returns where the data plane is attached, or null if there is no data plane. */
  public DataPlane.@Nullable Status placement() {
    return placement;
  }

  /** Returns whether the data plane is open and nothing keeps any service from being forwarded. */
  public boolean forwardsAll() {
    return loader.isOpen()
        && faults.isEmpty()
        && refusedInterfaces.isEmpty()
        && !hasFatalHostFault
        && networkFaults.isEmpty()
        && pathFaults.isEmpty();
  }

  /**
   * Returns why the data plane is attached to none of the interfaces that an address needs, or null
   * if it is attached to at least one.
   */
  public @Nullable String unattachedReason(InetAddress address) {
    if (refusedInterfaces.isEmpty()) {
      return null;
    }
    Set<String> needed = interfacesByVip.getOrDefault(address, Set.of());
    List<DataPlane.Attachment> refusedForVip =
        refusedInterfaces.stream().filter(a -> needed.contains(a.name())).toList();
    if (!refusedForVip.isEmpty() && refusedForVip.size() == needed.size()) {
      return "the forwarding plane is not attached to "
          + refusedForVip.getFirst().name()
          + ": "
          + refusedForVip.getFirst().reason();
    }
    return attachedNowhereReason();
  }

  private @Nullable String attachedNowhereReason() {
    return attachedAnywhere || refusedInterfaces.isEmpty()
        ? null
        : "the forwarding plane is not attached to any interface; "
            + refusedInterfaces.getFirst().name()
            + ": "
            + refusedInterfaces.getFirst().reason();
  }

  /**
   * Returns whether {@link #notForwardingReason} already explains why the services of an address
   * are not forwarded.
   */
  public boolean isExplainedByPlaneStatus(InetAddress address) {
    return faults.isEmpty() ? attachedNowhereReason() != null : unattachedReason(address) == null;
  }

  /** Returns why this director cannot forward a service, or null if it can. */
  public @Nullable String unforwardedReason(VirtualServer.Key service) {
    if (forwardsAll()) {
      return null;
    }
    if (!loader.isOpen()) {
      return notForwardingReason();
    }
    String reason = unattachedReason(service.address());
    if (reason != null) {
      return reason;
    }
    if (!isLoaded(service)) {
      return "the forwarding plane has not loaded the service " + service;
    }
    Diagnosis hostFault = fatalHostFault(service);
    if (hostFault != null) {
      return hostFault.fact();
    }
    return tableRejection.isEmpty()
        ? null
        : "the forwarding plane still uses an older table: " + tableRejection;
  }

  /** Returns the host fault that would make a service's clients fail, or null if there is none. */
  public @Nullable Diagnosis fatalHostFault(VirtualServer.Key service) {
    HostFault fault = hostFaults.get(service);
    return fault != null && fault.kind().failsClients() ? fault.diagnosis() : pathFault(service);
  }

  /**
   * Returns whether no client of a service can be served, not even by an older table or by the data
   * plane of a killed daemon.
   */
  public boolean failsAllClients(VirtualServer.Key service) {
    HostFault fault = hostFaults.get(service);
    return loader.trackerReading() instanceof TrackerReading.Down
        || unattachedReason(service.address()) != null
        || (fault != null && fault.kind().failsClients() && !fault.partial());
  }

  /**
   * Returns whether a service's replies have no working default route. The service still counts as
   * forwarded, because its clients may not need that route.
   */
  public boolean lacksDefaultRoute(VirtualServer.Key service) {
    return hostFaults.containsKey(service) && fatalHostFault(service) == null;
  }

  /** Returns all host faults by service, including those that fail no known client. */
  public Map<VirtualServer.Key, HostFault> hostFaultsByService() {
    return hostFaults;
  }

  /**
   * Returns whether the data plane supported a service of the last table, and had capacity for it.
   */
  public boolean isLoaded(VirtualServer.Key service) {
    return !unsupported.contains(service) && !shortage.contains(service, null);
  }

  /** Returns whether the data plane had capacity for a server of the last table. */
  public boolean isLoaded(VirtualServer.Key service, RealKey server) {
    return !shortage.contains(service, server);
  }

  /**
   * Returns why the kernel rejected the last table, or an empty string if it accepted the table.
   */
  public String tableRejection() {
    return tableRejection;
  }

  /** Returns whether a part of the last table waits for a larger data plane. */
  public boolean isGrowing() {
    return shortage.growing();
  }

  /** Returns whether a part of the last table is missing because the plane could not grow. */
  public boolean hasFailedToGrow() {
    return shortage.growth() == DataPlane.LeftOut.Growth.FAILED;
  }

  /** Returns how many changes of the table have needed a larger data plane. */
  public long changesAwaitingGrowth() {
    return changesAwaitingGrowth;
  }

  /** Returns whether the data plane has a fault, such as a missing part of its table. */
  public boolean hasFaults() {
    return !faults.isEmpty();
  }

  /** Returns the data plane's faults as one message, or an empty string if there are none. */
  public String faults() {
    return faults.isEmpty() ? "" : ProblemFixTexts.joined(faults).sentence();
  }

  /**
   * Returns why the data plane forwards less than it should. Returns null if it forwards
   * everything, or is not expected to forward yet.
   */
  public @Nullable Diagnosis diagnosis() {
    if (!faults.isEmpty()) {
      return ProblemFixTexts.joined(faults);
    }
    String reason = loader.isOpen() ? attachedNowhereReason() : null;
    return reason == null ? null : Diagnosis.of(reason);
  }

  /**
   * Returns why the data plane does not forward, or null if it forwards. Unlike {@link #diagnosis},
   * this includes normal causes, such as a data plane that is still loading.
   */
  public @Nullable String notForwardingReason() {
    if (!faults.isEmpty()) {
      return faults();
    }
    if (loader.isOpen()) {
      return attachedNowhereReason();
    }
    if (loader.isFirstLoadPending()) {
      return "the plane is being loaded";
    }
    return hasVirtualServers
        ? "started with --plane none: checks run, nothing is forwarded"
        : "no virtual server is configured";
  }
}
