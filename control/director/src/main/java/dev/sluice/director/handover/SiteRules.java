package dev.sluice.director.handover;

import static dev.sluice.director.handover.DirectorRules.end;
import static dev.sluice.director.handover.DirectorRules.refused;

import dev.sluice.announce.Announcement;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorAnswer.Announced;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.problem.Problem;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.handover.Difference.Kind;
import dev.sluice.director.handover.Plan.Direction;
import dev.sluice.director.handover.SiteMove.Director;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStanding;
import dev.sluice.sync.SiteState;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Judges {@code sluice drain site NAME}, on a director of any site: the order goes to all peers,
 * and the directors of that site follow it.
 */
record SiteRules(Situation now, Inquiry inquiry, String site, DirectorOrder order) {
  private static final String FULL_NAT =
      "a connection breaks if it moves to a site that reaches its server only by full NAT; a connection that began with full NAT ends when its director stops, because the server replies to that director's address:"
          + " 'ss -tn' on the servers shows those that are left";

  private static final Difference NO_HEALTHY_SITE =
      new Difference(Kind.QUORUM, "no other site has a master with a healthy VIP");

  Verdict judge() {
    if (!Site.isName(site)) {
      return refused("that is not a site name: 'sluice status' lists the known sites");
    }
    return order.back() ? comeBack() : leave();
  }

  private Verdict leave() {
    SiteMove move = move();
    List<Announced> addresses = move.addresses();
    boolean asks = !order.force() && !now.drains().orders().drained(site);
    List<Problem> doubts = now.site().doubts(site);
    String obstacle =
        doubts.isEmpty() ? move.obstacle() : doubts.getFirst().sentence() + SiteMove.FORCE;
    if (asks && obstacle != null) {
      return refused(obstacle);
    }
    List<Announced> stuck = addresses.stream().filter(a -> a.obstacle() != null).toList();
    if (asks && !stuck.isEmpty()) {
      // A peer learns a second or two late that its routing daemon has begun to export.
      List<Announced> explained = stuck.stream().map(one -> explain(one, move)).toList();
      return new Verdict.Wait(
          end(new DirectorAnswer(MoveResult.REFUSED, List.of(), null, null, explained)));
    }
    Objections found =
        addresses.isEmpty() && now.announced().isEmpty()
            ? byDns(move)
            : eachPair(
                move, (ours, other) -> onMove(MoveRule.DRAIN, ours, other, ours.sharedWith(other)));
    String fate =
        found.after(ConnectionFate.join(unshared(move), now.usesFullNat() ? FULL_NAT : null));
    Verdict go =
        order.dryRun()
            ? end(new DirectorAnswer(MoveResult.POSSIBLE, List.of(), null, fate, addresses))
            : go(Direction.LEAVE, new Plan.Followers(now.heard(), !order.force()), fate, addresses);
    return found.decide(null, !asks, DirectorRules::refused, go);
  }

  /** Name servers need a site that reports itself healthy. One that does not say is trusted. */
  private Objections byDns(SiteMove move) {
    boolean strands =
        move.leaving().stream().anyMatch(director -> serves(director).orElse(false))
            && move.staying().stream().noneMatch(director -> serves(director).orElse(true));
    return strands ? new Objections(List.of(NO_HEALTHY_SITE), List.of()) : Objections.NONE;
  }

  /** Whether a director holds a healthy address of its site; empty: it does not say. */
  private Optional<Boolean> serves(Director director) {
    Peer peer = peer(director);
    Optional<SiteState> state =
        peer == null
            ? Optional.ofNullable(now.site().state())
            : Optional.ofNullable(peer.summary())
                .map(DirectorSummary::standing)
                .map(DrainStanding::site);
    return state.map(its -> its.hasClients() && its.healthy());
  }

  /** Adds what may keep the other sites from announcing an address. */
  private Announced explain(Announced stuck, SiteMove move) {
    Set<InetAddress> address = Set.of(InetAddress.ofLiteral(stuck.address()));
    String obstacle =
        eachPair(move, (ours, other) -> onMove(MoveRule.DRAIN, ours, other, address))
            .explain(Objects.requireNonNull(stuck.obstacle()));
    return new Announced(stuck.address(), stuck.state(), stuck.others(), obstacle);
  }

  /** Pairs each director of the site with each one of the other sites. */
  private static Objections eachPair(
      SiteMove move, BiFunction<Director, Director, Objections> test) {
    return Objections.of(
        move.leaving().stream()
            .flatMap(ours -> move.staying().stream().map(other -> test.apply(ours, other))));
  }

  private Objections onMove(MoveRule rule, Director from, Director to, Set<InetAddress> addresses) {
    return addresses.isEmpty()
        ? Objections.NONE
        : rule.objections(inquiry.compare(peer(from), peer(to), addresses));
  }

  /** Null: it is this director. */
  private @Nullable Peer peer(Director director) {
    return now.peers().all().stream()
        .filter(peer -> Addresses.text(peer.address()).equals(director.name()))
        .findFirst()
        .orElse(null);
  }

  private Verdict comeBack() {
    if (!now.drains().orders().drained(site) && !order.force()) {
      return refused(
          "site " + site + " is not drained, as far as this director knows" + SiteMove.FORCE);
    }
    SiteMove move = move();
    // Without another site that announces, no connections come over.
    boolean alone = move.staying().stream().allMatch(d -> d.announced().isEmpty());
    boolean unasked = order.force() || alone || now.heard().isEmpty();
    // What would refuse any other order is at least named.
    Objections named =
        eachPair(move, (ours, other) -> onMove(MoveRule.DRAIN, other, ours, other.announced()));
    String fate =
        ConnectionFate.join(
            alone ? null : named.after(ConnectionFate.join(unshared(move), fullNatOnReturn())),
            unknownOnReturn());
    Verdict go =
        order.dryRun()
            ? end(new DirectorAnswer(MoveResult.POSSIBLE, List.of(), null, fate, List.of()))
            : go(Direction.COME_BACK, now.forReturn(unasked), fate, List.of());
    return eachPair(move, this::onUndrain)
        .decide(
            now.obstacleToReturn(),
            unasked,
            DirectorRules::refused,
            go.waitingIf(named.has(Kind.NO_REPORT)));
  }

  /** Tests a director of the site for the addresses that it would announce again. */
  private Objections onUndrain(Director returning, Director serving) {
    Peer peer = peer(returning);
    boolean drained =
        peer == null ? now.drains().directorSince() != null : Situation.isDrained(peer);
    return Objections.of(
        serving.announced().stream()
            .map(Set::of)
            .filter(address ->
                !drained && !inquiry.standing(peer, null, false, address, null).staysAway())
            .map(address -> onMove(MoveRule.UNDRAIN, serving, returning, address)));
  }

  /** What happens to the connections of announced addresses while sync lags; null: nothing. */
  private @Nullable String unshared(SiteMove move) {
    boolean known =
        now.peers().runs()
            && unreachable().isEmpty()
            && move.directors().stream().allMatch(Director::inStep);
    return now.fate(now.servicesOf(now.announced())).text(known);
  }

  /** The peers whose site and connections are unknown. */
  private List<String> unreachable() {
    return now.peers().all().stream()
        .filter(peer ->
            peer.summary() == null && peer.taking().stage() == Stage.APART && !peer.isItself())
        .map(peer -> Addresses.text(peer.address()))
        .toList();
  }

  /** What may come back from directors that cannot be asked; null: nothing. */
  private @Nullable String unknownOnReturn() {
    List<String> peers = unreachable();
    return peers.isEmpty() || now.announced().isEmpty()
        ? null
        : Objections.some(peers, ", ")
            + " cannot be reached: connections that began there meanwhile break if they return";
  }

  /** The connections that the site would reach by full NAT only; null: there are none. */
  private @Nullable String fullNatOnReturn() {
    Predicate<VirtualServer.Key> announced = now.servicesOf(now.announced());
    boolean here = site.equals(now.drains().siteName());
    Site own = now.drains().site();
    NameLookup names = now.sources().names();
    var affected = new ArrayList<String>();
    for (ServiceTable.Service service : now.services().inForce().services()) {
      if (announced.test(service.key())
          && service.reals().stream().anyMatch(real -> real.method() == ForwardingMethod.FULLNAT)) {
        // From another site, the returning one is taken to mirror this one's file.
        List<String> servers =
            service.reals().stream()
                .filter(real ->
                    here
                        ? real.method() == ForwardingMethod.FULLNAT
                        : own == null || own.tiers().owns(real.key().address()))
                .map(real -> names.label(service.key(), real.key()))
                .toList();
        if (!servers.isEmpty()) {
          affected.add(Objections.some(servers, ", ") + " of " + names.label(service.key()));
        }
      }
    }
    return affected.isEmpty()
        ? null
        : "connections to "
            + Objections.some(affected, "; ")
            + " break when their clients return to site "
            + site
            + (here ? ", which reaches" : ", if it reaches")
            + " these servers by full NAT only";
  }

  private Verdict go(
      Direction direction,
      Plan.Preparation preparation,
      @Nullable String fate,
      List<Announced> addresses) {
    return new Verdict.Go(
        new Plan(
            direction, preparation, List.of(), List.of(), new Plan.OfSite(site), fate, addresses));
  }

  private SiteMove move() {
    String own = now.drains().siteName();
    List<Director> all = new ArrayList<>();
    all.add(new Director(Standing.THIS_DIRECTOR, own, now.announcements().offered(), true));
    for (Peer peer : now.peers().all()) {
      DirectorSummary its = peer.summary();
      if (its != null) {
        boolean inStep = peer.giving().keepsUp() && peer.taking().keepsUp();
        all.add(new Director(Addresses.text(peer.address()), its.site(), its.announced(), inStep));
      }
    }
    // Peers do not tell what they announce as drain: it may be any address of our file.
    AnnounceReports here = now.announcements().reports();
    Set<InetAddress> weak =
        here == null
            ? Set.of()
            : here.addresses().stream()
                .filter(a -> !site.equals(own) || a.announced() != null)
                .map(Announcement::address)
                .collect(Collectors.toSet());
    return new SiteMove(site, all, now.drains().orders(), weak);
  }
}
