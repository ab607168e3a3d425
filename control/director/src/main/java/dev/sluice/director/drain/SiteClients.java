package dev.sluice.director.drain;

import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.config.model.forwarding.Protocol;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.catalog.ServiceCatalog;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.cluster.Routers;
import dev.sluice.director.cluster.ServiceSurvey;
import dev.sluice.director.election.Instances;
import dev.sluice.director.plane.PlaneLoader;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.readiness.Drains;
import dev.sluice.lvs.Plane;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStanding;
import dev.sluice.sync.ServerUse.Traffic;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Counts the clients that still come to a drained site. Name servers and their caches move them
 * over minutes, so that is waited for outside of a handover.
 */
public final class SiteClients {
  /** Without a packet for so long, no new clients come; the counters of IPVS move every 2 s. */
  private static final long QUIET_NANOS = 3 * Moment.SECOND;

  /** The period where there are many services, for each of them. */
  private static final long NANOS_PER_SERVICE = 500_000;

  private final AddressTable addresses;
  private final ServiceCatalog catalog;
  private final PlaneLoader loader;
  private final ServiceSurvey survey;
  private final Peers peers;
  private final Drains drains;
  private final Instances instances;

  /** Null: this director's site is not drained. */
  private @Nullable TrafficWatch watch;

  private long roleChanges;
  private long countAt;

  /** Connects the parts. */
  public SiteClients(
      AddressTable addresses,
      ServiceCatalog catalog,
      PlaneLoader loader,
      ServiceSurvey survey,
      Peers peers,
      Drains drains,
      Instances instances) {
    this.addresses = addresses;
    this.catalog = catalog;
    this.loader = loader;
    this.survey = survey;
    this.peers = peers;
    this.drains = drains;
    this.instances = instances;
  }

  /** Has the counters read while the site is drained. */
  public void reconcile(Moment now) {
    if (!drains.isSiteDrained()) {
      watch = null;
      return;
    }
    if (watch == null || roleChanges != addresses.roleChanges()) {
      roleChanges = addresses.roleChanges();
      watch = new TrafficWatch(QUIET_NANOS);
      countAt = now.nanos();
    }
    if (now.nanos() >= countAt) {
      countAt = now.nanos() + Math.max(Moment.SECOND, catalog.all().size() * NANOS_PER_SERVICE);
      if (loader.isOpen()) {
        survey.readCounters();
      } else if (loader.isWanted()) {
        watch.restart(); // the plane of a killed daemon may be forwarding
      } else {
        on(new Input.Counters(List.of()), now);
      }
    }
  }

  /** Takes the counters of all services. */
  public void on(Input.Counters read, Moment now) {
    if (watch == null) {
      return;
    }
    int connections = 0;
    long packets = 0;

    for (Plane.ServiceCounters service : read.services()) {
      packets += service.counters().inPackets();
      if (!addresses.isElsewhere(service.key())
          && service.key().protocol() != Protocol.UDP
          && addresses.of(service.key()).stream()
              .anyMatch(vip -> !addresses.owners().announced().contains(vip))) {
        // Those of an announced address go on through another site, and leave their entries here.
        connections += service.reals().stream().mapToInt(Plane.RealCounters::active).sum();
      }
    }
    int idle =
        catalog.all().stream()
            .mapToInt(pool -> pool.config().limits().drain().idleSeconds())
            .max()
            .orElse(0);
    watch.on(
        new TrafficWatch.Sample(connections, connections, packets),
        /* serves= */ true,
        /* closed= */ false,
        idle * Moment.SECOND,
        now.nanos());
  }

  /** When the counters are due. */
  public long nextDeadline() {
    return watch == null ? Moment.NEVER : countAt;
  }

  /** What the peers hear; null: the site is not drained. */
  public DrainStanding.@Nullable Clients report() {
    if (watch == null) {
      return null;
    }
    return new DrainStanding.Clients(
        obstacle() != null ? Traffic.ACTIVE : watch.traffic(), watch.connections());
  }

  /** Why this director cannot tell whether clients still come; null: it can. */
  private @Nullable String obstacle() {
    if (loader.isWanted() && !loader.isOpen()) {
      return "cannot count its clients without the forwarding plane";
    }
    // That master may still have clients, or has gone and leaves them to this backup.
    return standby()
        .filter(instance -> peers.runs() && !hearsMaster(instance))
        .map(instance -> "cannot ask the master of " + instance.name() + " for its clients")
        .findFirst()
        .orElse(null);
  }

  /** The instances with services of which this director is not the master. */
  private Stream<VrrpStatus.Instance> standby() {
    return instances.all().stream()
        .filter(instance -> instance.state() != VrrpState.MASTER)
        .filter(instance ->
            Stream.concat(instance.addresses().stream(), instance.excluded().stream())
                .anyMatch(addresses.virtual()::contains));
  }

  private boolean hearsMaster(VrrpStatus.Instance instance) {
    DirectorSummary.Router ours = Routers.of(instance);
    return peers.ofElection().stream()
        .flatMap(peer -> Stream.ofNullable(peer.summary()))
        .flatMap(its -> its.routers().stream())
        .anyMatch(router -> router.state() == DirectorSummary.State.MASTER && router.isSame(ours));
  }

  private List<DirectorSummary> directors(@Nullable String site) {
    return peers.all().stream()
        .map(SyncSnapshot.Peer::summary)
        .filter(its -> its != null && Objects.equals(its.site(), site))
        .toList();
  }

  /** Whether the clients have left all directors of a site. */
  public ServerWaitAnswer answer(String site) {
    if (!drains.orders().drained(site)) {
      return new ServerWaitAnswer(
          /* done= */ false,
          /* futile= */ true,
          0,
          0,
          List.of("site " + site + " is not drained"),
          List.of());
    }
    Map<String, DrainStanding.@Nullable Clients> all = new LinkedHashMap<>();
    var notes = new ArrayList<String>();
    var waitingFor = new ArrayList<String>();
    if (site.equals(drains.siteName())) {
      String obstacle = obstacle();
      if (obstacle == null) {
        all.put("this director", report());
      } else {
        waitingFor.add("this director " + obstacle);
      }
      if (!peers.runs() && standby().findAny().isPresent()) {
        notes.add(
            "this director is a backup, and cannot count the master's clients without connection_sync");
      }
    }
    for (DirectorSummary its : directors(site)) {
      if (its.standing() == null) {
        notes.add(its.name() + " runs an older version, and does not count its clients");
      } else {
        all.put(its.name() + " of site " + site, its.standing().clients());
      }
    }
    if (all.isEmpty() && notes.isEmpty() && waitingFor.isEmpty()) {
      notes.add("no director of site " + site + " can be reached: its clients are not counted");
    }
    long left = 0;
    long idle = 0;
    for (var entry : all.entrySet()) {
      DrainStanding.Clients clients = entry.getValue();
      int connections = clients == null ? 0 : clients.connections();
      if (clients == null || clients.traffic() == Traffic.ACTIVE) {
        left += connections;
        waitingFor.add(
            entry.getKey()
                + (connections == 0
                    ? " has not been without clients for 3 s yet"
                    : " still has "
                        + connections
                        + (connections == 1 ? " connection" : " connections")));
      } else {
        idle += connections;
      }
    }
    if (idle > 0) {
      notes.add(WaitAnswers.notCounted(idle));
    }
    return new ServerWaitAnswer(waitingFor.isEmpty(), false, left, idle, waitingFor, notes);
  }
}
