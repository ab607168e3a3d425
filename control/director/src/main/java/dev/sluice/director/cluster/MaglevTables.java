package dev.sluice.director.cluster;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.catalog.ServiceFlow;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.peer.SufficientTables;
import dev.sluice.director.peer.TableAgreement;
import dev.sluice.director.peer.TableDigest;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.director.port.Effect;
import dev.sluice.director.port.Moment;
import dev.sluice.director.port.Outbox;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.pool.ServicePool;
import dev.sluice.lvs.scheduler.SchedulerKind;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Compares the {@code maglev} tables with those of the peers. Where all are the same, connections
 * that follow them need not be shared.
 */
public final class MaglevTables {
  private final ServiceCatalog catalog;
  private final ServiceFlow services;
  private final AddressTable addresses;
  private final PlaneState plane;
  private final Peers peers;
  private final Outbox out;
  private final TableAgreement agreement;
  private SufficientTables settings = SufficientTables.NONE;
  private @Nullable String site;
  private long version = -1;
  private @Nullable ServiceTable digested;
  private List<TableDigest> digests = List.of();
  private @Nullable List<DirectorSummary.Table> told;
  private Set<VirtualServer.Key> sufficient = Set.of();
  private boolean due;
  private boolean stopping;

  /** Connects the parts. */
  public MaglevTables(
      ServiceCatalog catalog,
      ServiceFlow services,
      AddressTable addresses,
      PlaneState plane,
      Peers peers,
      Outbox out) {
    this.catalog = catalog;
    this.services = services;
    this.addresses = addresses;
    this.plane = plane;
    this.peers = peers;
    this.out = out;
    this.agreement = new TableAgreement(event -> out.event(new JournalEvent.Sync(event)));
  }

  /** Takes the running configuration. */
  public void configure(Configuration configuration) {
    settings = peers.runs() ? SufficientTables.of(configuration) : SufficientTables.NONE;
    site = configuration.site() == null ? null : configuration.site().name();
    version = -1;
  }

  /** Once a second. */
  public void tick() {
    due = true;
  }

  /** The daemon stops: connections that only this director knows would be forgotten. */
  public void stop() {
    stopping = true;
    due = true;
  }

  /** Compares, if that is due. */
  public void reconcile(Moment now) {
    // Only this director knows of a pause, so its table leads elsewhere than those of its peers.
    due |= catalog.hasPaused() && !sufficient.isEmpty() && !services.inForce().equals(digested);
    if (!due) {
      return;
    }
    due = false;
    if (!peers.runs() || plane.placement() == null) {
      agreement.look(List.of(), List.of(), catalog.names(), now.nanos());
      shareAll("there are no tables to compare");
      return;
    }
    if (version != services.version()) {
      version = services.version();
      digested = services.inForce();
      digests = digests();
      told = List.copyOf(digests.stream().map(TableDigest::told).toList());
    }
    String hindrance = hindrance();
    if (hindrance == null) {
      withhold(SufficientTables.everywhere(digests, peers.all()));
    } else {
      shareAll(hindrance);
    }
    agreement.look(
        digests,
        peers.all().stream().filter(peer -> !isOfOtherSite(peer)).toList(),
        catalog.names(),
        now.nanos());
  }

  private List<TableDigest> digests() {
    List<ServiceTable.Service> hashed =
        services.inForce().services().stream()
            .filter(s -> s.scheduling().name().equals(SchedulerKind.MAGLEV.label()))
            .toList();
    Map<VirtualServer.Key, ServicePool> pools =
        hashed.isEmpty() ? Map.of() : catalog.poolsByService();
    return hashed.stream()
        .map(service -> digest(service, pools.get(service.key())))
        .sorted(Comparator.comparing(digest -> digest.told().service()))
        .limit(DirectorSummary.MOST_TABLES)
        .toList();
  }

  private TableDigest digest(ServiceTable.Service service, @Nullable ServicePool pool) {
    // A plane that has not taken all of it chooses otherwise than the digest says.
    boolean whole = plane.refusal().isEmpty() && plane.took(service.key());
    if (pool == null) {
      return TableDigest.of(
          service, service.reals(), true, whole ? settings : SufficientTables.NONE);
    }
    return TableDigest.of(
        service,
        pool.configured(),
        !pool.config().pool().haSuspend() || addresses.serving(pool.key()).isHere(),
        whole && !SufficientTables.outlastChecks(pool.config()) ? settings : SufficientTables.NONE);
  }

  /** Why no connection may be withheld; null: some may. */
  private @Nullable String hindrance() {
    if (stopping) {
      return "the daemon is stopping";
    }
    // Nobody knows the table of a director without a peer line, and another site's are others.
    if (!peers.unnamed().isEmpty()) {
      return Addresses.text(peers.unnamed().getFirst()) + " has no peer line";
    }
    return peers.all().stream()
        .filter(this::isOfOtherSite)
        .findFirst()
        .map(peer -> Addresses.text(peer.address()) + " is in another site")
        .orElseGet(() -> SufficientTables.hindrance(digests, peers.all()));
  }

  private boolean isOfOtherSite(Peer peer) {
    return peer.summary() != null && !Objects.equals(peer.summary().site(), site);
  }

  private void withhold(Set<VirtualServer.Key> next) {
    if (sufficient.isEmpty()) {
      out.add(
          new Effect.Note(
              "connection_sync: where all directors have the same maglev table, new connections that go to the table's server need no sync, and are not shared"));
    }
    if (!next.equals(sufficient)) {
      sufficient = next;
    }
  }

  private void shareAll(String why) {
    if (!sufficient.isEmpty()) {
      out.add(new Effect.Note("connection_sync: all connections are shared again: " + why));
      sufficient = Set.of();
    }
  }

  /** The services whose connections the peers find by their tables. */
  public Set<VirtualServer.Key> sufficient() {
    return sufficient;
  }

  /** What the peers hear of our tables; null: there is none yet. */
  public @Nullable List<DirectorSummary.Table> told() {
    return told;
  }

  /**
   * Whether the connections that were withheld until a moment are known at the other end of each
   * link that stands.
   */
  public boolean areShared(Function<Peer, SyncSnapshot.Way> direction, long since) {
    return settings.addresses().isEmpty()
        || peers.all().stream()
            .map(direction)
            .allMatch(
                way -> way.stage() != SyncSnapshot.Stage.IN_STEP || peers.isKnownAfter(way, since));
  }

  /** The directors that choose other servers or lack a peer line. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>(agreement.problems());
    // A peer that we do not reach may be the one that connects from another address.
    if (peers.all().stream().noneMatch(p -> p.taking().stage() == SyncSnapshot.Stage.APART)) {
      for (InetAddress address : peers.unnamed()) {
        String other = Addresses.text(address);
        all.add(
            ProblemCode.SYNC_PEER_MISSING.of(
                Subject.peer(address, null),
                "connection_sync: "
                    + other
                    + " receives our connections but has no peer line here, so we do not receive its own",
                "add 'peer " + other + "' to the block, and reload"));
      }
    }
    return all;
  }
}
