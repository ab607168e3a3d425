package dev.sluice.director.handover;

import dev.sluice.announce.Announcement;
import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorAnswer.Announced;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.handover.Plan.Direction;
import dev.sluice.director.port.Order;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Judges {@code sluice drain director}: all VRRP instances leave, and announced addresses get the
 * class drain. If one of either cannot go, none does. Instances that are not MASTER stand back,
 * too, so that none of them takes addresses.
 */
final class DirectorRules {
  private static final String FULL_NAT =
      "connections with full NAT that began here end when this director stops, as their servers"
          + " answer to it: 'ss -tn' on the servers shows those that are left";

  private final Situation now;
  private final Inquiry inquiry;
  private final DirectorOrder order;
  private final @Nullable AnnounceReports announced;
  private final List<Group> groups;

  // What the judging has found.
  private final Set<InetAddress> successors = new LinkedHashSet<>();
  private final List<Inquiry.Findings> findings = new ArrayList<>();
  private boolean passes;
  private boolean known = true;

  DirectorRules(Situation now, Inquiry inquiry, DirectorOrder order, List<Group> groups) {
    this.now = now;
    this.inquiry = inquiry;
    this.order = order;
    this.announced = now.announcements().reports();
    this.groups = groups;
  }

  Verdict judge() {
    return order.back() ? comeBack() : leave();
  }

  private Verdict leave() {
    if (announced == null && groups.isEmpty()) {
      return refused("this director has no vrrp_instance: there is nothing to hand over");
    }
    List<Announced> addresses =
        announced == null
            ? List.of()
            : announced.addresses().stream().map(a -> leave(a, announced)).toList();
    List<Announced> stuck = addresses.stream().filter(a -> a.obstacle() != null).toList();
    if (!stuck.isEmpty() && !order.force()) {
      return end(new DirectorAnswer("refused", List.of(), null, null, stuck)).waitingIf(passes);
    }
    List<Group> serving = groups.stream().filter(Group::hasMaster).toList();
    List<SwitchoverAnswer> moves = serving.stream().map(this::leave).toList();
    List<SwitchoverAnswer> refused = moves.stream().filter(m -> m.reason() != null).toList();
    if (!refused.isEmpty() && !order.force()) {
      return end(new DirectorAnswer("refused", refused, null, null)).waitingIf(passes);
    }
    String fate = ConnectionFate.join(fate(), StayingAddresses.of(serving, now, inquiry));
    Verdict verdict =
        order.dryRun()
            ? end(new DirectorAnswer("possible", possible(moves), null, fate, addresses))
            : new Verdict.Go(
                new Plan(
                    Direction.LEAVE,
                    followers(),
                    groups,
                    serving,
                    announced == null ? new Plan.NoDrain() : new Plan.OfDirector(),
                    fate,
                    addresses));
    return verdict.waitingIf(!findings.stream().allMatch(Inquiry.Findings::isComplete));
  }

  /**
   * A backup without a master may be elected just as it is told to leave, and then hands over, too.
   */
  private Plan.Preparation followers() {
    boolean electing = successors.isEmpty() && groups.stream().anyMatch(this::lacksMaster);
    return electing
        ? new Plan.Followers(now.heard(), false)
        : new Plan.Followers(List.copyOf(successors), !order.force());
  }

  private boolean lacksMaster(Group group) {
    DirectorSummary.Router ours = group.routers().getFirst();
    return !group.hasMaster()
        && now.peers().all().stream().flatMap(Group::mastersAt).noneMatch(ours::isSame);
  }

  /** With --force an obstacle is only named. */
  private static List<SwitchoverAnswer> possible(List<SwitchoverAnswer> moves) {
    return moves.stream()
        .map(m ->
            m.reason() == null
                ? m
                : new SwitchoverAnswer("possible", m.instances(), null, null, m.reason()))
        .toList();
  }

  private SwitchoverAnswer leave(Group group) {
    return switch (SuccessorChoice.forOrder(
        group.routers(), now.peers().all(), null, order.force())) {
      case SuccessorChoice.Refusal refusal -> {
        known = false;
        passes |= refusal.passes();
        yield group.answer("refused", refusal.reason());
      }
      case SuccessorChoice.Successor(Peer peer, List<Peer> possible) -> {
        String refusal = compare(possible, taker -> inquiry.compare(group, taker));
        for (Peer taker : possible) {
          if (refusal == null && isDrained(taker)) {
            // Its undrain may be on its way here.
            passes = true;
            refusal =
                taker.label()
                    + " is drained, too: run 'sluice undrain director' there first"
                    + SiteMove.FORCE;
          }
        }
        yield refusal != null && !order.force()
            ? group.answer("refused", refusal)
            : new SwitchoverAnswer(
                "possible", group.names(), Addresses.text(peer.address()), null, null);
      }
    };
  }

  private Announced leave(Announcement address, AnnounceReports all) {
    RouteClass is = address.announced();
    List<Peer> others = all.others(address.address());
    others.forEach(peer -> successors.add(peer.address()));
    String obstacle = is == null ? null : obstacle(others);
    if (obstacle != null) {
      known = false;
      // A peer learns a second or two late that its routing daemon has begun to export.
      passes |= now.peers().runs();
      obstacle = others.isEmpty() ? faultsOfPeers(address.address()).explain(obstacle) : obstacle;
    } else if (is != null) {
      obstacle = compare(others, taker -> inquiry.compare(null, taker, Set.of(address.address())));
    }
    return all.move(address, is != null && is.wantsClients() ? RouteClass.DRAIN : is, obstacle);
  }

  /** What may keep the peers from announcing an address. */
  private Inquiry.Findings faultsOfPeers(InetAddress address) {
    return Inquiry.Findings.of(
        now.peers().all().stream()
            .map(peer -> inquiry.compare(null, peer, Set.of(address)))
            .toList());
  }

  /** Why the clients of an address would suffer if they were sent away; null: they would not. */
  private @Nullable String obstacle(List<Peer> others) {
    if (!now.peers().runs()) {
      return "no other director is known here, as there is no connection_sync" + SiteMove.FORCE;
    }
    if (others.isEmpty()) {
      return "no other director announces it as up or backup, to a router" + SiteMove.FORCE;
    }
    return others.stream()
        .filter(peer -> peer.giving().stage() != Stage.IN_STEP)
        .findFirst()
        .map(peer ->
            Addresses.text(peer.address())
                + " does not know all connections from here: 'sluice get peers' says why"
                + SiteMove.FORCE)
        .orElse(null);
  }

  /** Why these directors should not get the clients of some addresses; null: they may. */
  private @Nullable String compare(List<Peer> takers, Function<Peer, Inquiry.Findings> comparison) {
    List<Inquiry.Findings> each = new ArrayList<>();
    for (Peer peer : takers) {
      successors.add(peer.address());
      each.add(comparison.apply(peer));
      each.add(Inquiry.Findings.ofSync(peer));
    }
    Inquiry.Findings found = Inquiry.Findings.of(each);
    findings.add(found);
    passes |= found.refusal() != null;
    return found.refusal();
  }

  private @Nullable String fate() {
    ConnectionFate connections = now.fate(_ -> true);
    String fate =
        ConnectionFate.join(
            Inquiry.Findings.of(findings).after(connections.text(known)), drainedSuccessor());
    if (announced == null) {
      return fate;
    }
    boolean fullNat = connections.open() > 0 && now.usesFullNat(inquiry);
    return ConnectionFate.join(
        ConnectionFate.join(fate, fullNat ? FULL_NAT : null), announced.aggregated());
  }

  /** Warns of a successor that an operator has drained before; null: there is none. */
  private @Nullable String drainedSuccessor() {
    for (Peer peer : now.peers().all()) {
      if (successors.contains(peer.address()) && isDrained(peer)) {
        return "warning: %s is drained, too, and gets the clients anyway: do not stop it"
            .formatted(peer.label());
      }
    }
    return null;
  }

  static boolean isDrained(Peer peer) {
    DirectorSummary its = peer.summary();
    return its != null && its.standing() != null && its.standing().drained();
  }

  private Verdict comeBack() {
    List<Group> standing = groups.stream().filter(Group::standsBack).toList();
    AnnounceReports drained = now.drains().directorSince() == null ? null : announced;
    if (drained == null && standing.isEmpty()) {
      return refused(
          announced == null || !groups.isEmpty()
              ? "this director is not on standby, so there is no drain to end"
              : "this director is not drained: its configuration already applies");
    }
    // Without a peer that announces, the clients are here already.
    boolean alone =
        drained != null
            && drained.addresses().stream().allMatch(a -> drained.others(a.address()).isEmpty())
            && standing.stream().allMatch(group -> group.first().master() == null);
    findings.add(now.onReturn(standing, inquiry));
    if (drained != null) {
      for (InetAddress address : now.announced()) {
        drained.others(address).forEach(peer -> findings.add(inquiry.compareJoin(peer, address)));
      }
    }
    Inquiry.Findings found = Inquiry.Findings.of(findings);
    String obstacle = alone ? null : now.obstacleToReturn();
    String refusal = obstacle == null ? found.refusal() : obstacle;
    if (refusal != null && !order.force()) {
      return new Verdict.Wait(refused(refusal));
    }
    if (order.dryRun()) {
      List<SwitchoverAnswer> moves =
          standing.stream()
              .map(g -> new SwitchoverAnswer("possible", g.names(), null, null, null))
              .toList();
      List<Announced> addresses = drained == null ? List.of() : drained.unmoved();
      return end(new DirectorAnswer("possible", moves, null, found.after(null), addresses))
          .waitingIf(!found.isComplete());
    }
    return new Verdict.Go(
            new Plan(
                Direction.COME_BACK,
                now.forReturn(order.force() || alone),
                standing,
                standing,
                drained == null ? new Plan.NoDrain() : new Plan.OfDirector(),
                found.after(null),
                List.of()))
        .waitingIf(!found.isComplete());
  }

  static Verdict refused(String reason) {
    return end(new DirectorAnswer("refused", List.of(), reason, null));
  }

  static Verdict end(DirectorAnswer answer) {
    return new Verdict.End(new Order.Drained(answer));
  }
}
