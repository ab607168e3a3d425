package dev.sluice.director.handover;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.director.floating.GroupAddresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the role of MASTER where the provider can deliver the clients: who may preempt, who gives
 * way, and how long a former master serves, also one that stops. None of it needs connection sync.
 */
public final class FloatingRules {
  private final Situation now;
  private final StopRules stop;
  private boolean offeredForStop;

  /** Connects the parts. */
  public FloatingRules(Situation now, StopRules stop) {
    this.now = now;
    this.stop = stop;
  }

  /** Tells {@code Instances} which must not preempt, and which addresses a former master keeps. */
  public void publishHolds() {
    List<String> floating = now.floating().instances();
    if (floating.isEmpty() && !stop.isRequested()) {
      now.instances().holdForProviders(Map.of(), Set.of());
      return;
    }
    Map<String, String> reasons = new HashMap<>();
    Set<InetAddress> kept = new HashSet<>();
    // VRRP may not have reported these yet.
    floating.forEach(name -> holdBack(List.of(name), reasons));
    for (Group group : now.groups()) {
      holdBack(group.names(), reasons);
      addresses(group).kept(group.addresses().stream()).forEach(kept::add);
    }
    now.instances().holdForProviders(reasons, kept);
  }

  private void holdBack(List<String> names, Map<String, String> reasons) {
    String why =
        stop.isRequested() ? "this daemon is stopping" : now.floating().of(names).obstacle();
    if (why != null) {
      names.forEach(name -> reasons.put(name, why));
    }
  }

  private GroupAddresses addresses(Group group) {
    return now.floating().of(group.names());
  }

  /** The handover that begins now; null: none. */
  @Nullable Plan plan() {
    if (offeredForStop
        || now.floating().instances().isEmpty()
        || !now.instances().isCurrent()
        || now.groups().stream().anyMatch(Group::isOffering)) {
      return null;
    }
    offeredForStop = stop.isRequested();
    List<Group> leaving =
        now.groups().stream()
            .filter(Group::hasMaster)
            .filter(group -> offeredForStop ? addresses(group).delayStop() : givesWay(group))
            .toList();
    if (leaving.isEmpty()) {
      return null;
    }
    if (!offeredForStop) {
      leaving.forEach(group -> addresses(group).onOffered());
    }
    // The address owner leaves only on an order.
    Plan.Direction direction =
        leaving.stream().anyMatch(Group::hasOwner) ? Plan.Direction.LEAVE : Plan.Direction.GIVE_WAY;
    return new Plan(
        direction,
        new Plan.Followers(now.heard(), false),
        leaving,
        leaving,
        new Plan.NoDrain(),
        null,
        List.of());
  }

  /** Without sync, the offer itself finds out whether a backup lives. */
  private boolean givesWay(Group group) {
    return addresses(group).isOfferDue()
        && !group.hasOwner()
        && (!now.peers().runs() || hasSuccessor(group));
  }

  /** Clients may still come here, so a backup that would fail them all is not worth a guess. */
  private boolean hasSuccessor(Group group) {
    Peer backup = now.ableSuccessor(group);
    var anyAnswer =
        new Inquiry(
            now, peer -> Inquiry.questionsAnsweredBy(peer).isEmpty() ? null : peer.summary());
    return backup != null
        && (!addresses(group).isOfferAGuess()
            || MoveRule.PROVIDER_REFUSES.allows(anyAnswer.compare(null, backup, group), true));
  }

  /** Whether an offer depends on the peers' services, for which {@link Fitness} then asks. */
  static boolean needsAnswers(Situation now) {
    return !now.floating().instances().isEmpty()
        && now.groups().stream()
            .anyMatch(group -> now.floating().of(group.names()).isOfferAGuess());
  }

  /** For a stop: whether the addresses have moved, or nobody takes them. */
  public boolean haveLeft() {
    return now.floating().instances().isEmpty() || (offeredForStop && !now.floating().isLeaving());
  }

  /** The instances that stay BACKUP because they cannot move an address. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    for (Group group : now.floating().instances().isEmpty() ? List.<Group>of() : now.groups()) {
      Diagnosis fault = addresses(group).fault();
      if (fault != null && group.members().stream().anyMatch(now.instances()::wouldPreempt)) {
        all.add(
            ProblemCode.DIRECTOR_UNFIT.of(
                Subject.of(Subject.Kind.INSTANCE, group.first().name()),
                fault.prefixed(String.join(", ", group.names()) + " does not preempt: ")));
      }
    }
    return all;
  }
}
