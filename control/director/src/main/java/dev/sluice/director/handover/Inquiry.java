package dev.sluice.director.handover;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.cluster.ServiceSurvey;
import dev.sluice.director.floating.FloatingAddresses;
import dev.sluice.director.handover.ServiceComparison.Depth;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.readiness.AddressServices;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.ServiceHealth;
import dev.sluice.sync.ServiceHealth.Service;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The question to the peers how their services are, and what the answers mean for a handover. */
final class Inquiry {
  private static final String NOT_LISTED = " in virtual_ipaddress";

  /** Accepts the answer to any question. */
  static final long ANY = 0;

  private final long question;
  private final @Nullable String site;
  private final ServiceSurvey survey;
  private final AddressServices finder;
  private final NameLookup names;
  private final FloatingAddresses floating;
  private final IdentityHashMap<List<Service>, ServiceIndex> indexes = new IdentityHashMap<>();

  Inquiry(long question, Situation now) {
    this.question = question;
    this.site = now.drains().siteName();
    this.survey = now.survey();
    this.finder = now.readiness().finder();
    this.floating = now.floating();
    this.names = now.sources().names();
  }

  /**
   * What speaks against a move.
   *
   * @param losses of clients, a sentence part each
   * @param silent directors that have not answered yet
   */
  record Findings(List<String> losses, List<String> silent) {
    static final Findings NONE = new Findings(List.of(), List.of());

    static Findings of(List<Findings> all) {
      return new Findings(
          all.stream().flatMap(one -> one.losses.stream()).distinct().toList(),
          all.stream().flatMap(one -> one.silent.stream()).distinct().toList());
    }

    static Findings ofLoss(@Nullable String loss) {
      return loss == null ? NONE : new Findings(List.of(loss), List.of());
    }

    /** The loss of a move to a peer that lacks connections of ours. */
    static Findings ofSync(Peer taker) {
      String shortfall = taker.giving().shortfall();
      return ofLoss(shortfall == null ? null : taker.label() + " " + shortfall);
    }

    boolean isComplete() {
      return silent.isEmpty();
    }

    /** Why the move is refused, with the remedy; null: it is not. */
    @Nullable String refusal() {
      if (!losses.isEmpty()) {
        boolean addresses = losses.stream().allMatch(loss -> loss.endsWith(NOT_LISTED));
        return ServiceComparison.some(losses, "; ")
            + (addresses ? "; add it and reload" : "; 'sluice status' on that director says why")
            + SiteMove.FORCE;
      }
      return silent.isEmpty()
          ? null
          : silent.getFirst()
              + " did not report the health of its services in time"
              + SiteMove.FORCE;
    }

    /** Adds the losses to a refusal that they may be the cause of. */
    String explain(String refusal) {
      return losses.isEmpty()
          ? refusal
          : refusal.replace(
              SiteMove.FORCE, ": " + ServiceComparison.some(losses, "; ") + SiteMove.FORCE);
    }

    /** Adds what a forced move breaks to a sentence about connections, which may be missing. */
    @Nullable String after(@Nullable String fate) {
      return ConnectionFate.join(
          fate,
          losses.isEmpty() ? null : "clients will fail: " + ServiceComparison.some(losses, "; "));
    }
  }

  /**
   * Compares the services of some addresses at two directors. One of a release that cannot tell is
   * trusted.
   *
   * @param leaving null: this director
   * @param taking likewise
   */
  Findings compare(@Nullable Peer leaving, @Nullable Peer taking, Set<InetAddress> addresses) {
    return compare(leaving, taking, addresses, Depth.CONNECTIONS);
  }

  private Findings compare(
      @Nullable Peer leaving,
      @Nullable Peer taking,
      Set<InetAddress> addresses,
      Depth betweenSites) {
    if (!canTell(leaving) || !canTell(taking)) {
      return Findings.NONE;
    }
    ServiceIndex here = services(leaving);
    if (here == null) {
      return new Findings(List.of(), List.of(name(leaving)));
    }
    List<Service> moving = here.of(addresses, finder);
    if (moving.isEmpty()) {
      return Findings.NONE;
    }
    ServiceIndex there = services(taking);
    Depth depth = Objects.equals(site(leaving), site(taking)) ? Depth.SERVERS : betweenSites;
    return there == null
        ? new Findings(List.of(), List.of(name(taking)))
        : new Findings(
            ServiceComparison.losses(moving, name(taking), there, depth, names), List.of());
  }

  /**
   * Compares the services of instances that leave, whose addresses the successor must have, too.
   */
  Findings compare(Group leaving, Peer taking) {
    Set<InetAddress> lacking = canTell(taking) ? leaving.lackingAt(taking) : Set.of();
    return Findings.of(
        List.of(
            stranded(null, taking, lacking),
            Findings.ofLoss(floating.of(leaving.names()).obstacleAt(taking)),
            compare(null, taking, leaving.addresses())));
  }

  /**
   * The same for instances that come back from their present master.
   *
   * @param listed the addresses of all instances of this director
   */
  Findings compareReturn(Peer leaving, Group taking, Set<InetAddress> listed) {
    return Findings.of(
        List.of(
            stranded(leaving, null, taking.onlyAt(leaving, listed)),
            missingMarks(leaving),
            compare(leaving, null, taking.addresses())));
  }

  /** Without their {@code match} lines, we cannot tell which addresses such services have. */
  private Findings missingMarks(Peer serving) {
    ServiceIndex theirs = services(serving);
    ServiceIndex ours = services(null);
    return theirs == null || ours == null
        ? Findings.NONE
        : new Findings(
            ServiceComparison.losses(
                theirs.marksMissingFrom(ours), name(null), ours, Depth.SERVICES, names),
            List.of());
  }

  /** The same for an address that this director begins to announce beside a peer. */
  Findings compareJoin(Peer serving, InetAddress address) {
    return compare(serving, null, Set.of(address), Depth.SERVICES);
  }

  /** The same after {@code undrain site}. One without plane or quorum stays away by itself. */
  List<String> lossesOnUndrain(
      @Nullable Peer serving, @Nullable Peer returning, InetAddress address) {
    ServiceIndex there = services(returning);
    List<Service> its = there == null ? List.of() : there.of(Set.of(address), finder);
    boolean joins =
        its.stream().allMatch(Service::forwarded) && its.stream().anyMatch(Service::quorum);
    return joins && !servesMore(serving, returning, Set.of(address))
        ? compare(serving, returning, Set.of(address), Depth.SERVICES).losses()
        : List.of();
  }

  /** The services that work at a peer, and that this director cannot forward. */
  Findings compareForwarding(Peer serving, Set<InetAddress> addresses) {
    ServiceIndex theirs = services(serving);
    ServiceIndex ours = services(null);
    return theirs == null || ours == null
        ? Findings.NONE
        : new Findings(
            theirs.of(addresses, finder).stream()
                .filter(service -> service.forwarded() && service.quorum())
                .flatMap(service -> Stream.ofNullable(ours.get(service.key())))
                .filter(service -> !service.forwarded())
                .map(service -> name(null) + " cannot forward " + names.label(service.key()))
                .toList(),
            List.of());
  }

  /**
   * Whether a peer uses a server that is down here, or takes one for down that we only presume up.
   */
  boolean disputesServer(Peer serving, Set<InetAddress> addresses) {
    ServiceIndex theirs = services(serving);
    ServiceIndex ours = services(null);
    return theirs != null
        && ours != null
        && theirs.of(addresses, finder).stream()
            .anyMatch(service ->
                ServiceComparison.usesDown(service, ours.get(service.key()))
                    || ServiceComparison.presumesDown(service, ours.get(service.key())));
  }

  private @Nullable String site(@Nullable Peer director) {
    return director == null || director.summary() == null ? site : director.summary().site();
  }

  /** Incomplete until a peer that can tell has answered. */
  Findings awaitAnswer(Peer peer) {
    return canTell(peer) && services(peer) == null
        ? new Findings(List.of(), List.of(name(peer)))
        : Findings.NONE;
  }

  /** The services at addresses that nobody would have after a move. */
  private Findings stranded(
      @Nullable Peer leaving, @Nullable Peer taking, Set<InetAddress> lacking) {
    ServiceIndex served = lacking.isEmpty() ? null : services(leaving);
    if (served == null) {
      return Findings.NONE;
    }
    List<String> losses =
        served.of(lacking, finder).stream()
            .filter(service -> service.forwarded() && service.key().mark() == 0)
            .map(s -> name(taking) + " lacks the address of " + names.label(s.key()) + NOT_LISTED)
            .toList();
    return new Findings(losses, List.of());
  }

  /**
   * Whether a backup has the quorum of each service of a group that has it here, and of one more.
   * Single servers that it lacks weigh less than a whole service.
   */
  boolean servesMore(Group leaving, Peer taking) {
    return leaving.lackingAt(taking).isEmpty() && servesMore(null, taking, leaving.addresses());
  }

  /** The same of any two directors; null: this one. */
  boolean servesMore(@Nullable Peer leaving, @Nullable Peer taking, Set<InetAddress> addresses) {
    ServiceIndex here = services(leaving);
    ServiceIndex there = services(taking);
    if (here == null || there == null) {
      return false;
    }
    boolean more = false;
    for (Service ours : here.of(addresses, finder)) {
      boolean served = isServed(there.get(ours.key()));
      boolean servedNow = ours.forwarded() && ours.quorum();
      if (servedNow && !served) {
        return false;
      }
      more |= served && !servedNow;
    }
    return more;
  }

  /** Whether a backup serves all that works here, and a service that this director lacks. */
  boolean hasMoreServices(Group leaving, Peer taking) {
    ServiceIndex here = services(null);
    ServiceIndex there = services(taking);
    Set<InetAddress> addresses = leaving.addresses();
    return here != null
        && there != null
        && leaving.lackingAt(taking).isEmpty()
        && here.of(addresses, finder).stream()
            .allMatch(ours -> !ours.quorum() || isServed(there.get(ours.key())))
        && there.of(addresses, finder).stream()
            .anyMatch(theirs -> isServed(theirs) && here.get(theirs.key()) == null);
  }

  /** Whether a backup reports a working service of a group, or none works here either. */
  boolean servesAny(Group leaving, Peer taking) {
    return hasWorkingService(taking, leaving) || !hasWorkingService(null, leaving);
  }

  private boolean hasWorkingService(@Nullable Peer director, Group group) {
    ServiceIndex its = services(director);
    return its != null
        && its.of(group.addresses(), finder).stream().anyMatch(s -> s.forwarded() && s.quorum());
  }

  /** Servers that are only presumed alive do not make a director the better one. */
  private static boolean isServed(@Nullable Service service) {
    return service != null
        && service.forwarded()
        && service.quorum()
        && service.servers().stream().anyMatch(s -> s.up() && !s.presumed());
  }

  /** Whether clients of one of these addresses come to a service. */
  boolean isOf(VirtualServer.Key service, Set<InetAddress> addresses) {
    return finder.isFor(service, addresses);
  }

  private static boolean canTell(@Nullable Peer director) {
    return director == null || health(director) != null;
  }

  /** What a peer says of its services; null: it is away, or cannot tell. */
  static @Nullable ServiceHealth health(Peer peer) {
    return peer.summary() == null ? null : peer.summary().health();
  }

  /** Null: the director has not answered yet. */
  private @Nullable ServiceIndex services(@Nullable Peer director) {
    if (director == null) {
      return indexes.computeIfAbsent(survey.all(), ServiceIndex::new);
    }
    ServiceHealth health = health(director);
    return health != null && (question == ANY || health.answers().contains(question))
        ? indexes.computeIfAbsent(health.services(), ServiceIndex::new)
        : null;
  }

  private static String name(@Nullable Peer director) {
    if (director == null) {
      return ServiceComparison.THIS_DIRECTOR;
    }
    String address = Addresses.text(director.address());
    return director.summary() == null ? address : director.summary().name() + " (" + address + ")";
  }
}
