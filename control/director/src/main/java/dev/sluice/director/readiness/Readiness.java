package dev.sluice.director.readiness;

import dev.sluice.announce.Condition;
import dev.sluice.announce.Condition.Effect;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceFlow;
import dev.sluice.director.cluster.Ability;
import dev.sluice.director.cluster.KubernetesRole;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.MachineFault;
import dev.sluice.linux.Diagnosis;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.pool.OwnServers;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.vrrp.VrrpHolds;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The holds of each address. {@link Hold} says which of them count for what. */
public final class Readiness {
  private final AddressTable addresses;
  private final ServiceCatalog catalog;
  private final ServiceFlow services;
  private final PlaneLoader loader;
  private final PlaneState plane;
  private final Peers peers;
  private final Waits waits;
  private final Drains drains;
  private final KubernetesRole kubernetes;
  private boolean quorumOfAll;

  private long version = -1;
  private Map<InetAddress, String> bars = Map.of();
  private Map<InetAddress, String> unforwarded = Map.of();

  /** Those of them that only {@link Hold#MACHINE} holds back, with the remedy. */
  private final Map<InetAddress, String> obstructed = new HashMap<>();

  private Map<InetAddress, Diagnosis> deadGateways = Map.of();

  /** Connects the parts. */
  public Readiness(
      AddressTable addresses,
      ServiceCatalog catalog,
      ServiceFlow services,
      PlaneLoader loader,
      PlaneState plane,
      Peers peers,
      Waits waits,
      Drains drains,
      KubernetesRole kubernetes) {
    this.addresses = addresses;
    this.catalog = catalog;
    this.services = services;
    this.loader = loader;
    this.plane = plane;
    this.peers = peers;
    this.waits = waits;
    this.drains = drains;
    this.kubernetes = kubernetes;
  }

  /** Takes the running configuration. */
  public void configure(Configuration configuration) {
    quorumOfAll = configuration.announce() != null && configuration.announce().quorumOfAll();
  }

  /** {@code quorum_of all}. */
  public boolean needsAllQuorums() {
    return quorumOfAll;
  }

  /** All that the holds follow from: while this is equal, they are. */
  public record Basis(
      long services,
      Set<Hold> active,
      Set<Hold> caused,
      @Nullable String drain,
      Set<InetAddress> obstructedEverywhere) {}

  /** The present basis. */
  public Basis basis() {
    return new Basis(
        services.version(),
        waits.active(),
        Set.copyOf(waits.caused()),
        drains.reason(),
        obstructedEverywhere());
  }

  /** The holds that keep this director from something at an address. */
  public List<Held> active(InetAddress address, Purpose purpose) {
    return of(List.of(address), purpose).getOrDefault(address, List.of()).stream()
        .filter(Held::isActive)
        .toList();
  }

  /** How the holds that count for something stand, also those that hold nothing back. */
  public Map<InetAddress, List<Held>> of(Collection<InetAddress> some, Purpose purpose) {
    Map<InetAddress, List<Held>> all = new HashMap<>();
    finder()
        .of(some, catalog.all(), services.table().services())
        .forEach((address, its) ->
            all.put(
                address, of(address, its).stream().filter(h -> h.hold().counts(purpose)).toList()));
    return all;
  }

  /** The holds of one service, by the plane and by its quorum. */
  public List<Hold> of(VirtualServer.Key service) {
    List<Hold> all = new ArrayList<>();
    if (plane.unforwarded(service) != null) {
      boolean attached = loader.isOpen() && plane.unattached(service.address()) == null;
      all.add(!attached ? Hold.PLANE : plane.obstacle(service) == null ? Hold.TABLE : Hold.MACHINE);
    }
    ServicePool pool = catalog.poolOf(service);
    if (pool != null && !AddressServices.isQuorate(pool)) {
      all.add(Hold.QUORUM);
    }
    return all;
  }

  /** Finds the services of an address. */
  public AddressServices finder() {
    return new AddressServices(catalog.plan()::members, catalog.plan().rules(), plane::took);
  }

  private List<Held> of(InetAddress address, List<AddressConditions.Service> its) {
    boolean announced = addresses.owners().announced().contains(address);
    if (its.isEmpty() && !announced) {
      return List.of();
    }
    Plane.Status placement = plane.placement();
    if (placement == null) {
      Effect effect = loader.isAwaited() ? Effect.WAITS : Effect.FAILS;
      Diagnosis why = plane.diagnosis();
      if (why == null) {
        why = Diagnosis.of(Objects.requireNonNullElse(plane.note(), "the plane is being loaded"));
      }
      return List.of(
          new Held(Hold.PLANE, new Condition("plane", effect, why.fact(), why.remedy())));
    }
    NameLookup names = catalog.names();
    List<Held> all = new ArrayList<>();
    all.add(new Held(Hold.PLANE, announced ? AddressConditions.plane(placement) : plane(address)));
    all.add(new Held(Hold.TABLE, AddressConditions.table(its, plane.refusal(), names)));
    its.stream()
        .flatMap(service -> Stream.ofNullable(plane.obstacle(service.key())))
        .findFirst()
        .map(why -> new Condition("machine", Effect.WEAKENS, why.fact(), why.remedy()))
        .ifPresent(condition -> all.add(new Held(Hold.MACHINE, condition)));
    Condition quorum = AddressConditions.quorum(its, quorumOfAll, names);
    all.add(new Held(quorum.effect() == Effect.WAITS ? Hold.FIRST_CHECK : Hold.QUORUM, quorum));
    String site = drains.siteName();
    if (site != null) {
      all.add(
          new Held(Hold.SITE_QUORUM, SiteConditions.quorum(site, own(its), quorumOfAll, names)));
      addWait(all, Hold.SITE_ORDERS, "the peers have not reported yet whether the site is drained");
    }
    all.add(new Held(Hold.CONNECTIONS, connections()));
    addWait(all, Hold.CHANGES, "waiting for the peers' runtime overrides");
    addWait(all, Hold.RECHECK, "servers that are down are being checked again");
    String drain = drains.reason();
    if (drain != null) {
      all.add(new Held(Hold.DRAIN, new Condition("drain", Effect.WEAKENS, drain)));
    }
    return all;
  }

  private Condition plane(InetAddress address) {
    String why = plane.unattached(address);
    return why == null
        ? new Condition("plane", Effect.HOLDS, "the plane is attached")
        : new Condition("plane", Effect.FAILS, why);
  }

  private Map<VirtualServer.Key, OwnServers> own(List<AddressConditions.Service> its) {
    Map<VirtualServer.Key, OwnServers> own = new LinkedHashMap<>();
    for (AddressConditions.Service service : its) {
      ServicePool pool = catalog.poolOf(service.key());
      OwnServers servers = pool == null ? null : pool.ownServers();
      if (servers != null) {
        own.put(service.key(), servers);
      }
    }
    return own;
  }

  private Condition connections() {
    if (waits.active().contains(Hold.CONNECTIONS)) {
      return new Condition(
          "connections", Effect.WAITS, "waiting for the peers' connections, at most for sync_wait");
    }
    String text;
    if (peers.configured() == null) {
      text = "not shared: there is no connection_sync";
    } else if (!peers.runs()) {
      text = "not shared: connection_sync does not run";
    } else if (waits.caused().contains(Hold.CONNECTIONS)) {
      text = "not in sync with the peers, but sync_wait has expired";
    } else {
      text = "in sync with the peers";
    }
    return new Condition("connections", Effect.HOLDS, text);
  }

  private void addWait(List<Held> to, Hold hold, String text) {
    if (waits.active().contains(hold)) {
      String name = hold.name().toLowerCase(Locale.ROOT);
      to.add(new Held(hold, new Condition(name, Effect.WAITS, text + ", at most for sync_wait")));
    }
  }

  /** The addresses that other directors have, too, with a service that this one cannot forward. */
  public Map<InetAddress, String> unforwarded() {
    if (version != services.version() || !bars.equals(kubernetes.bars())) {
      bars = kubernetes.bars();
      version = services.version();
      Map<InetAddress, String> found = new HashMap<>(bars);
      obstructed.clear();
      // While the plane is loaded VRRP waits for it, and the peers are not in step with us.
      if (!plane.forwardsAll() && !loader.isAwaited()) {
        of(addresses.owners().shared(), Purpose.PREEMPT)
            .forEach((address, holds) ->
                holds.stream()
                    .filter(held -> held.isActive() && !waits.active().contains(held.hold()))
                    .findFirst()
                    .ifPresent(held -> {
                      if (found.put(address, held.reason()) == null
                          && held.hold() == Hold.MACHINE) {
                        obstructed.put(address, held.condition().remedy());
                      }
                    }));
      }
      deadGateways = findDeadGateways(found.keySet());
      if (!found.equals(unforwarded)) {
        unforwarded = Map.copyOf(found);
      }
    }
    return unforwarded;
  }

  /** The addresses for which this director lacks nothing but a gateway that answers. */
  public Map<InetAddress, Diagnosis> deadGateways() {
    unforwarded();
    return deadGateways;
  }

  private Map<InetAddress, Diagnosis> findDeadGateways(Set<InetAddress> failing) {
    Map<VirtualServer.Key, MachineFault> faults = plane.machineFaults();
    Map<InetAddress, Diagnosis> found = new HashMap<>();
    if (faults.values().stream().anyMatch(MachineFault::isGateway)) {
      finder()
          .of(addresses.owners().shared(), catalog.all(), services.table().services())
          .forEach((address, its) ->
              its.stream()
                  .flatMap(service -> Stream.ofNullable(faults.get(service.key())))
                  .min(Comparator.comparing(MachineFault::kind))
                  .filter(MachineFault::isGateway)
                  .ifPresent(fault -> found.put(address, fault.diagnosis())));
      found
          .keySet()
          .removeIf(address -> failing.contains(address) && !obstructed.containsKey(address));
    }
    return found;
  }

  /**
   * Those of them whose gateway the master may miss, too, as no peer reports. They do not bar an
   * instance, so that trackers keep working for the other services.
   */
  public Map<InetAddress, Diagnosis> uncomparedGateways() {
    return deadGateways().isEmpty()
            || isCompared()
            || services.table().services().stream().allMatch(s -> plane.obstacle(s.key()) != null)
        ? Map.of()
        : deadGateways;
  }

  /** The remedy for one of these addresses; empty: the plane is the cause. */
  public String remedy(InetAddress address) {
    String bar = kubernetes.bars().get(address);
    return bar != null && (plane.forwardsAll() || !loader.isWanted())
        ? kubernetes.remedy(address)
        : obstructed.getOrDefault(address, "");
  }

  /** What keeps VRRP's instances from becoming MASTER. */
  public VrrpHolds ofVrrp() {
    Diagnosis failure = loader.failure();

    // With --plane none something else may forward.
    return new VrrpHolds(
            loader.reading(),
            failure == null ? "" : failure.fact(),
            waits.beforePreempting(),
            loader.isWanted() ? barred() : kubernetes.bars())
        .sharingConnections(waits.waitsForPeers());
  }

  private Map<InetAddress, String> barred() {
    if (unforwarded().isEmpty()) {
      return Map.of();
    }
    Set<InetAddress> shared = isCompared() ? obstructedEverywhere() : uncomparedGateways().keySet();
    if (shared.isEmpty()) {
      return unforwarded();
    }
    Map<InetAddress, String> rest = new HashMap<>(unforwarded());
    rest.keySet().removeAll(shared);
    return rest;
  }

  /** Whether a peer reports what it can forward. */
  private boolean isCompared() {
    return peers.all().stream().anyMatch(p -> p.summary() != null && p.summary().health() != null);
  }

  /** An obstacle is no reason to leave an address to peers that cannot forward it either. */
  private Set<InetAddress> obstructedEverywhere() {
    if (unforwarded().isEmpty()) {
      return Set.of();
    }
    return obstructed.keySet().stream().filter(this::noPeerForwards).collect(Collectors.toSet());
  }

  private boolean noPeerForwards(InetAddress address) {
    return isCompared()
        && peers.all().stream().noneMatch(p -> Ability.of(p.summary(), Set.of(address)).forwards());
  }

  /**
   * Whether a director that has started waits for nothing that its peers or its checks may tell.
   */
  public boolean hasCaughtUp() {
    return isReady() && !waits.holdsBack(Purpose.PREEMPT);
  }

  /** Whether the start is complete. A plane that has failed is not waited for. */
  public boolean isReady() {
    return !(loader.isAwaited() && Hold.PLANE.counts(Purpose.READY))
        && !waits.holdsBack(Purpose.READY);
  }
}
