package dev.sluice.director.handover;

import dev.sluice.announce.Announcement;
import dev.sluice.announce.RouteClass;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorAnswer.Announced;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.director.announce.AnnounceReports;
import dev.sluice.director.handover.Difference.Kind;
import dev.sluice.director.handover.Plan.Direction;
import dev.sluice.director.port.Order;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Judges {@code sluice drain director}: all VRRP instances leave, and announced addresses get the
 * class drain. If one of either cannot go, none does. Instances that are not MASTER stand back,
 * too, so that none of them takes addresses.
 */
final class DirectorRules {
  private static final String FULL_NAT =
      "connections with full NAT that began here end when this director stops, because their servers reply to its address: 'ss -tn' on the servers shows those that are left";

  private final Situation now;
  private final Inquiry inquiry;
  private final DirectorOrder order;
  private final @Nullable AnnounceReports announced;
  private final List<Group> groups;

  // What the judging has found.
  private final Set<InetAddress> successors = new LinkedHashSet<>();
  private final List<Objections> objections = new ArrayList<>();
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
      return end(new DirectorAnswer(MoveResult.REFUSED, List.of(), null, null, stuck))
          .waitingIf(passes);
    }
    List<Group> serving = groups.stream().filter(Group::hasMaster).toList();
    List<SwitchoverAnswer> moves = serving.stream().map(this::leave).toList();
    List<SwitchoverAnswer> refused = moves.stream().filter(m -> m.reason() != null).toList();
    if (!refused.isEmpty() && !order.force()) {
      return end(new DirectorAnswer(MoveResult.REFUSED, refused, null, null, List.of()))
          .waitingIf(passes);
    }
    String fate = ConnectionFate.join(fate(), StayingAddresses.of(serving, now));
    Verdict verdict =
        order.dryRun()
            ? end(new DirectorAnswer(MoveResult.POSSIBLE, moves, null, fate, addresses))
            : new Verdict.Go(
                new Plan(
                    Direction.LEAVE,
                    followers(),
                    groups,
                    serving,
                    announced == null ? new Plan.NoDrain() : new Plan.OfDirector(),
                    fate,
                    addresses));
    return verdict.waitingIf(Objections.of(objections.stream()).has(Kind.NO_REPORT));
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
    return !group.hasMaster() && now.peers().ofElection().stream().noneMatch(group::isMasteredBy);
  }

  private SwitchoverAnswer leave(Group group) {
    return switch (SuccessorChoice.forOrder(
        group.routers(), now.peers().ofElection(), null, order.force())) {
      case SuccessorChoice.Refusal refusal -> {
        known = false;
        passes |= refusal.passes();
        // With --force an obstacle is only named.
        yield order.force()
            ? new SwitchoverAnswer(MoveResult.POSSIBLE, group.names(), null, null, refusal.reason())
            : group.answer(MoveResult.REFUSED, refusal.reason());
      }
      case SuccessorChoice.Successor(Peer peer, List<Peer> possible) -> {
        possible.forEach(one -> successors.add(one.address()));
        String refusal =
            refusal(
                MoveRule.DRAIN.objections(
                    possible.stream().map(to -> inquiry.compare(null, to, group))));
        yield refusal != null && !order.force()
            ? group.answer(MoveResult.REFUSED, refusal)
            : new SwitchoverAnswer(
                MoveResult.POSSIBLE, group.names(), Addresses.text(peer.address()), null, null);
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
      if (others.isEmpty()) {
        obstacle = onLeaving(address, now.peers().all()).explain(obstacle);
      }
    } else if (is != null) {
      obstacle = refusal(onLeaving(address, others));
    }
    return all.move(address, is != null && is.wantsClients() ? RouteClass.DRAIN : is, obstacle);
  }

  private Objections onLeaving(Announcement address, List<Peer> takers) {
    Set<InetAddress> moving = Set.of(address.address());
    return MoveRule.DRAIN.objections(takers.stream().map(to -> inquiry.compare(null, to, moving)));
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
                + " has not received all connections from this director: 'sluice get peers' says why"
                + SiteMove.FORCE)
        .orElse(null);
  }

  /** Records the objections to a part of the order; null: there are none. */
  private @Nullable String refusal(Objections found) {
    objections.add(found);
    passes |= found.refusal() != null;
    return found.refusal();
  }

  private @Nullable String fate() {
    ConnectionFate connections = now.fate(_ -> true);
    String fate = Objections.of(objections.stream()).after(connections.text(known));
    if (announced == null) {
      return fate;
    }
    boolean fullNat = connections.open() > 0 && now.usesFullNat();
    return ConnectionFate.join(
        ConnectionFate.join(fate, fullNat ? FULL_NAT : null), announced.aggregated());
  }

  private Verdict comeBack() {
    List<Group> standing = groups.stream().filter(Group::standsBack).toList();
    AnnounceReports drained = now.drains().directorSince() == null ? null : announced;
    if (drained == null && standing.isEmpty()) {
      return refused(
          announced == null || !groups.isEmpty()
              ? "this director is not drained, so there is no drain to end"
              : "this director is not drained: its configuration already applies");
    }
    // Without a peer that announces, the clients are here already.
    boolean alone =
        drained != null
            && drained.addresses().stream().allMatch(a -> drained.others(a.address()).isEmpty())
            && standing.stream().allMatch(group -> group.first().master() == null);
    standing.forEach(group -> objections.add(inquiry.onReturn(group)));
    if (drained != null) {
      for (InetAddress address : now.announced()) {
        for (Peer peer : drained.others(address)) {
          objections.add(MoveRule.UNDRAIN.objections(inquiry.compare(peer, null, Set.of(address))));
        }
      }
    }
    Objections found = Objections.of(objections.stream());
    List<SwitchoverAnswer> moves =
        standing.stream()
            .map(g -> new SwitchoverAnswer(MoveResult.POSSIBLE, g.names(), null, null, null))
            .toList();
    List<Announced> addresses = drained == null ? List.of() : drained.unmoved();
    Verdict go =
        order.dryRun()
            ? end(
                new DirectorAnswer(MoveResult.POSSIBLE, moves, null, found.after(null), addresses))
            : new Verdict.Go(
                new Plan(
                    Direction.COME_BACK,
                    now.forReturn(order.force() || alone),
                    standing,
                    standing,
                    drained == null ? new Plan.NoDrain() : new Plan.OfDirector(),
                    found.after(null),
                    List.of()));
    String obstacle = alone ? null : now.obstacleToReturn();
    return found.decide(obstacle, order.force(), DirectorRules::refused, go);
  }

  static Verdict refused(String reason) {
    return end(DirectorAnswer.of(MoveResult.REFUSED, reason));
  }

  static Verdict end(DirectorAnswer answer) {
    return new Verdict.End(new Order.Drained(answer));
  }
}
