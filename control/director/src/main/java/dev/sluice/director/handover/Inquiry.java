package dev.sluice.director.handover;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.handover.Difference.Kind;
import dev.sluice.director.override.DrainedMachines;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.readiness.AddressServices;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.ServiceHealth;
import dev.sluice.sync.ServiceHealth.Service;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.net.InetAddress;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Builds the {@link Standing}s of directors from their answers to a question, and compares them. A
 * director is given as a peer, or as null for this one. Valid for one round.
 */
final class Inquiry {
  private final Situation now;
  private final AddressServices finder;
  private final NameLookup names;

  /** A peer's summary that has its services; null: there is none yet. */
  private final Function<Peer, @Nullable DirectorSummary> answers;

  private final IdentityHashMap<List<Service>, ServiceIndex> indexes = new IdentityHashMap<>();

  Inquiry(Situation now, Function<Peer, @Nullable DirectorSummary> answers) {
    this.now = now;
    this.finder = now.readiness().finder();
    this.names = now.sources().names();
    this.answers = answers;
  }

  /** Accepts only the answers to this question. */
  Inquiry(long question, Situation now) {
    this(now, peer -> questionsAnsweredBy(peer).contains(question) ? peer.summary() : null);
  }

  static Set<Long> questionsAnsweredBy(Peer peer) {
    ServiceHealth health = peer.summary() == null ? null : peer.summary().health();
    return health == null ? Set.of() : health.answers();
  }

  /** Whether a peer is connected and can answer, and has not yet. */
  boolean awaits(Peer peer) {
    return peer.summary() != null && peer.summary().health() != null && answers.apply(peer) == null;
  }

  /** Compares two directors for announced addresses. */
  Comparison compare(@Nullable Peer from, @Nullable Peer to, Set<InetAddress> addresses) {
    return Comparison.of(
        standing(from, to, true, addresses, null),
        standing(to, from, false, addresses, null),
        names);
  }

  /** Compares a peer and this director, in either order, for the addresses of our instances. */
  Comparison compare(@Nullable Peer from, @Nullable Peer to, Group group) {
    Set<InetAddress> addresses = new HashSet<>(group.addresses());
    addresses.addAll(lackingHere(group, from));
    return Comparison.of(
        standing(from, to, true, addresses, group),
        standing(to, from, false, addresses, group),
        names);
  }

  /** What speaks against an order that takes a group back from its master. */
  Objections onReturn(Group group) {
    if (!group.outranksMaster()) {
      return Objections.NONE;
    }
    List<Peer> masters = now.peers().ofElection().stream().filter(group::isMasteredBy).toList();
    if (masters.isEmpty() && group.master() != null) {
      // A peer that has only just taken over says so with its answer.
      masters = now.peers().ofElection().stream().filter(this::awaits).toList();
    }
    return MoveRule.SWITCHOVER.objections(
        masters.isEmpty()
            ? Stream.of(
                Comparison.of(
                    Standing.STRANGER, standing(null, null, false, Set.of(), group), names))
            : masters.stream().map(master -> compare(master, null, group)));
  }

  /**
   * The standing of a director beside another one.
   *
   * @param serves whether it is the one that has the clients
   * @param group null: the addresses are announced
   */
  Standing standing(
      @Nullable Peer director,
      @Nullable Peer other,
      boolean serves,
      Set<InetAddress> addresses,
      @Nullable Group group) {
    if (director == null) {
      return new Standing(
          Standing.THIS_DIRECTOR,
          now.drains().siteName(),
          services(now.survey().all(), addresses, false),
          false,
          other == null ? null : other.taking().shortfall(),
          group == null
              ? Standing.Election.NONE
              : new Standing.Election(
                  group.among(now.instances().routers()),
                  lackingHere(group, other),
                  now.floating().of(group.names()).obstacle(),
                  Programs.down(now, group, group.among(now.instances().routers())),
                  null, // an order that brings addresses here ends our drain
                  ""),
          now.revisions().own());
    }
    DirectorSummary answer = answers.apply(director);
    DirectorSummary summary = answer == null ? director.summary() : answer;
    ServiceHealth health = answer == null ? null : answer.health();
    Kind standby = now.peers().hasSwitchedOver(director) ? Kind.STANDBY : Kind.DRAINED;
    return new Standing(
        director.label(),
        summary == null ? director.site() : summary.site(),
        health == null ? null : services(health.services(), addresses, group != null && serves),
        answer == null && (summary == null || summary.health() != null),
        director.giving().shortfall(),
        group == null || summary == null
            ? Standing.Election.NONE
            : new Standing.Election(
                group.among(summary.routers()),
                group.lackingAt(summary),
                now.floating().of(group.names()).obstacleAt(director),
                Programs.down(now, group, group.among(summary.routers())),
                Situation.isDrained(director) ? standby : null,
                DrainedMachines.remedy(
                    now.configuration().get(), now.sources().overrides(), director)),
        now.revisions().of(director));
  }

  private Set<InetAddress> lackingHere(Group group, @Nullable Peer master) {
    DirectorSummary answer = master == null ? null : answers.apply(master);
    return answer == null ? Set.of() : group.onlyAt(answer, now.instances().all());
  }

  private Map<VirtualServer.Key, Service> services(
      List<Service> all, Set<InetAddress> addresses, boolean withUnknownMarks) {
    ServiceIndex index = indexes.computeIfAbsent(all, ServiceIndex::new);
    Map<VirtualServer.Key, Service> found = new LinkedHashMap<>();
    index.of(addresses, finder).forEach(service -> found.put(service.key(), service));
    if (withUnknownMarks) {
      // Without their match lines, we cannot tell which instance such services belong to.
      index
          .marksMissingFrom(indexes.computeIfAbsent(now.survey().all(), ServiceIndex::new))
          .forEach(service -> found.put(service.key(), service));
    }
    return found;
  }
}
