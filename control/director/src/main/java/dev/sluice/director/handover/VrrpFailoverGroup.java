package dev.sluice.director.handover;

import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.director.cluster.VrrpInstanceSummarizer;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.vrrp.VrrpState;
import dev.sluice.vrrp.VrrpStatus.Instance;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Local VRRP instances that change state together: the members of a {@code vrrp_sync_group}, or a
 * single instance outside any sync group. A handover always moves whole groups.
 *
 * <p>A group is an immutable snapshot. {@link #updatedFrom} finds the same instances in a later
 * state.
 */
record VrrpFailoverGroup(List<Instance> members) {

  /** Partitions instances into the groups that move together. */
  static List<VrrpFailoverGroup> partition(List<Instance> instances) {
    record Name(@Nullable String group, @Nullable String instance) {}
    Map<Name, List<Instance>> groups = new LinkedHashMap<>();
    for (Instance instance : instances) {
      var name = new Name(instance.group(), instance.group() == null ? instance.name() : null);
      groups.computeIfAbsent(name, _ -> new ArrayList<>()).add(instance);
    }
    return groups.values().stream().map(VrrpFailoverGroup::new).toList();
  }

  /** Returns whether the sync group or one of its members has this name. */
  boolean isNamed(String name) {
    return members.stream().anyMatch(i -> i.name().equals(name) || name.equals(i.group()));
  }

  /**
   * Returns the same instances in their current state. A reload may have renamed an instance, which
   * is still found, or removed it, in which case it is left out.
   *
   * @param current all current instances, from {@link #byRouterId}
   */
  VrrpFailoverGroup updatedFrom(Map<Integer, List<Instance>> current) {
    return new VrrpFailoverGroup(
        members.stream()
            .flatMap(old ->
                findMatch(old, current.getOrDefault(old.virtualRouterId(), List.of())).stream())
            .toList());
  }

  static Map<Integer, List<Instance>> byRouterId(List<Instance> instances) {
    return instances.stream().collect(Collectors.groupingBy(Instance::virtualRouterId));
  }

  /** Finds an instance by its interface and a common address, or failing that by its name. */
  private static Optional<Instance> findMatch(Instance old, List<Instance> candidates) {
    return candidates.stream()
        .filter(candidate -> candidate.interfaceName().equals(old.interfaceName()))
        .filter(candidate -> !Collections.disjoint(candidate.addresses(), old.addresses()))
        // The instances of two VRFs may differ only by name, so an equal name is preferred.
        .min(Comparator.comparing(candidate -> !candidate.name().equals(old.name())))
        .or(() ->
            candidates.stream()
                .filter(candidate -> candidate.name().equals(old.name()))
                .findFirst());
  }

  Instance first() {
    return members.getFirst();
  }

  List<String> names() {
    return members.stream().map(Instance::name).toList();
  }

  /** Returns all VIPs of the members, including those that are excluded from adverts. */
  Set<InetAddress> addresses() {
    return members.stream()
        .flatMap(i -> Stream.concat(i.addresses().stream(), i.excluded().stream()))
        .collect(Collectors.toSet());
  }

  /** Returns the members in the form in which directors report their instances to each other. */
  List<DirectorSummary.Router> routers() {
    return members.stream().map(VrrpInstanceSummarizer::of).toList();
  }

  /** Returns the group's advertised addresses that the peer's instances are known to lack. */
  Set<InetAddress> addressesMissingAt(DirectorSummary peer) {
    List<DirectorSummary.Router> peerRouters = peer.routers();
    Set<InetAddress> missing = new HashSet<>();
    for (Instance member : members) {
      // A list that may be cut off does not prove that an address is missing.
      if (peerRouters.stream()
          .filter(VrrpInstanceSummarizer.of(member)::isSameVirtualRouter)
          .anyMatch(DirectorSummary.Router::listsAllAddresses)) {
        missing.addAll(member.addresses());
      }
    }
    peerRouters.forEach(router -> router.addresses().forEach(missing::remove));
    return missing;
  }

  /**
   * Returns the addresses that the peer serves as master of this group, but that no local instance
   * has.
   */
  Set<InetAddress> addressesOnlyAt(DirectorSummary peer, List<Instance> localInstances) {
    Set<InetAddress> groupAddresses = addresses();
    return matchingRouters(peer.routers()).stream()
        .filter(router -> router.state() == DirectorSummary.State.MASTER)
        .flatMap(router -> router.addresses().stream())
        .filter(address ->
            !groupAddresses.contains(address)
                && !new VrrpFailoverGroup(localInstances).addresses().contains(address))
        .collect(Collectors.toSet());
  }

  /** Selects from a director's instances those that are the same virtual routers as the members. */
  List<DirectorSummary.Router> matchingRouters(List<DirectorSummary.Router> candidates) {
    List<DirectorSummary.Router> local = routers();
    return candidates.stream()
        .filter(router -> local.stream().anyMatch(router::isSameVirtualRouter))
        .toList();
  }

  /** Returns whether the peer reports itself as the MASTER of this group. */
  boolean isMasteredBy(Peer peer) {
    DirectorSummary.Router local = VrrpInstanceSummarizer.of(first());
    return peer.summary() != null
        && peer.summary().routers().stream()
            .anyMatch(router ->
                router.state() == DirectorSummary.State.MASTER
                    && local.isSameVirtualRouter(router));
  }

  /** Returns whether every member is a BACKUP with a higher priority than its master. */
  boolean outranksMaster() {
    return members.stream()
        .allMatch(i -> i.state() == VrrpState.BACKUP && i.priority() > i.masterPriority());
  }

  /**
   * Returns whether a member is the address owner, which must preempt and stay MASTER (RFC 9568
   * 6.1, 6.4.1).
   */
  boolean hasAddressOwner() {
    return members.stream().anyMatch(i -> i.priority() == 255);
  }

  /** Returns whether a member is MASTER on this director. */
  boolean hasMaster() {
    return members.stream().anyMatch(i -> i.state() == VrrpState.MASTER);
  }

  /** Returns how often the members have become MASTER, in total. */
  long electionCount() {
    long sum = 0;
    for (Instance member : members) {
      sum += member.masterTerms();
    }
    return sum;
  }

  /** Returns whether a member refrains from preempting after a switchover or a drain. */
  boolean isOnStandby() {
    return members.stream().anyMatch(i -> i.standbySince() != null);
  }

  /** Returns whether a member has advertised priority 0 and waits for a backup to take over. */
  boolean isResigning() {
    return members.stream().anyMatch(Instance::resigning);
  }

  /** Returns the address of the current master as text, or null if the master is unknown. */
  @Nullable String masterAddress() {
    // The members hear the new master one after the other.
    return members.stream()
        .flatMap(member -> Stream.ofNullable(member.master()))
        .findFirst()
        .map(Addresses::text)
        .orElse(null);
  }

  /** Returns a response for a group that has not moved, which names its current master. */
  SwitchoverAnswer response(MoveResult result, @Nullable String reason) {
    return new SwitchoverAnswer(result, names(), masterAddress(), null, reason);
  }

  /** Returns a response that has only the result and the members' names. */
  SwitchoverAnswer bareResponse(MoveResult result) {
    return new SwitchoverAnswer(result, names(), null, null, null);
  }

  /** Returns the response for a completed move, which names the new master and the duration. */
  SwitchoverAnswer doneResponse(double elapsedMillis) {
    return new SwitchoverAnswer(MoveResult.DONE, names(), masterAddress(), elapsedMillis, null);
  }
}
