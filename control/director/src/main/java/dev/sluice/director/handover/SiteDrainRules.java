package dev.sluice.director.handover;

import dev.sluice.announce.AnnouncementStatus;
import dev.sluice.api.maintenance.DirectorAnswer.Announced;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.problem.Problem;
import dev.sluice.config.model.forwarding.ForwardingMethod;
import dev.sluice.config.model.service.Site;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.announce.AnnounceReporter;
import dev.sluice.director.handover.HandoverPlan.Direction;
import dev.sluice.director.handover.HandoverPlan.PreparePeers;
import dev.sluice.director.handover.SiteTopology.Director;
import dev.sluice.director.handover.SuccessorShortcoming.Kind;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStatus;
import dev.sluice.sync.SiteState;
import dev.sluice.sync.SyncSnapshot.Peer;
import dev.sluice.sync.SyncSnapshot.Stage;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether {@code sluice drain site NAME} or {@code undrain site NAME} may proceed, and
 * builds its plan. A site is the directors (load balancer hosts) and servers of one data center. A
 * drain moves the site's clients to other sites, by making its routes less preferred or by
 * reporting it as down to DNS servers.
 *
 * <p>The command can run on a director of any site. Once accepted, it is published to all peers,
 * and the directors of the named site change their routes. Because any of them may lose clients to
 * any director elsewhere, the rules compare every such pair. {@link Handover} creates this record
 * for each evaluation.
 */
record SiteDrainRules(
    HandoverContext context, HealthReportComparer reports, String site, DirectorOrder command) {
  private static final String FULL_NAT_WARNING =
      "a connection breaks if it moves to a site that reaches its server only by full NAT; a connection that began with full NAT ends when its director stops, because the server replies to that director's address:"
          + " 'ss -tn' on the servers shows those that are left";

  private static final SuccessorShortcoming NO_HEALTHY_SITE =
      new SuccessorShortcoming(Kind.QUORUM, "no other site has a master with a healthy VIP");

  HandoverDecision evaluate() {
    if (!Site.isName(site)) {
      return DrainDecisionFactory.refuse(
          "that is not a site name: 'sluice status' lists the known sites");
    }
    return command.back() ? evaluateUndrain() : evaluateDrain();
  }

  private HandoverDecision evaluateDrain() {
    SiteTopology topology = topology();
    List<Announced> addresses = topology.addressMoves();
    // Repeating the drain of a site that is already drained is never refused.
    boolean mayRefuse = !command.force() && !context.drains().siteCommands().isDrained(site);
    List<Problem> siteProblems = context.siteHealth().siteMismatches(site);
    String refusal =
        siteProblems.isEmpty()
            ? topology.refusal()
            : siteProblems.getFirst().sentence() + HandoverMessages.FORCE_HINT;
    if (mayRefuse && refusal != null) {
      return DrainDecisionFactory.refuse(refusal);
    }
    List<Announced> blocked = addresses.stream().filter(a -> a.obstacle() != null).toList();
    if (mayRefuse && !blocked.isEmpty()) {
      // The refusal is deferred, because a peer learns a second or two late that its routing daemon
      // has begun to export.
      List<Announced> explained =
          blocked.stream().map(address -> withLikelyCause(address, topology)).toList();
      return new HandoverDecision.Wait(DrainDecisionFactory.refuseAddresses(explained));
    }
    var tunnels =
        DeadTunnelCheck.ofDrain(
            topology.siteDirectors(),
            topology.otherDirectors(),
            context.localHealth()::connectionsTo);
    if (mayRefuse && tunnels.isProven()) {
      return DrainDecisionFactory.refuse(tunnels.warning() + HandoverMessages.FORCE_HINT);
    }
    boolean byDns = addresses.isEmpty() && context.announcedAddresses().isEmpty();
    VipMoveBlockers blockers =
        byDns
            ? dnsFailoverBlockers(topology)
            : blockersOfAllPairs(
                topology,
                (inside, outside) ->
                    blockersOfMove(
                        VipMovePolicy.DRAIN, inside, outside, inside.sharedWith(outside)));
    String impact =
        blockers.appendWarningsTo(
            HandoverMessages.join(
                syncWarning(topology),
                tunnels.warning(),
                byDns ? unhealthyVipWarning(topology) : context.lostClientsWarning(site),
                context.announcesFullNatService() ? FULL_NAT_WARNING : null));
    HandoverDecision accepted =
        command.dryRun()
            ? DrainDecisionFactory.dryRun(List.of(), impact, addresses)
            : proceed(
                Direction.LEAVE,
                PreparePeers.requiredUnless(command.force(), context.reportingPeers()),
                impact,
                addresses);
    return blockers.decide(!mayRefuse, DrainDecisionFactory::refuse, accepted);
  }

  /**
   * Returns the blockers for sites that announce no routes and fail over through DNS. The name
   * servers then need another site that reports itself healthy. A director that does not report its
   * site's health is trusted.
   */
  private VipMoveBlockers dnsFailoverBlockers(SiteTopology topology) {
    boolean drainsLastHealthySite =
        topology.siteDirectors().stream()
                .anyMatch(director -> servesHealthyVip(director).orElse(false))
            && topology.otherDirectors().stream()
                .noneMatch(director -> servesHealthyVip(director).orElse(true));
    return drainsLastHealthySite
        ? new VipMoveBlockers(List.of(NO_HEALTHY_SITE), List.of())
        : VipMoveBlockers.NONE;
  }

  /**
   * Returns a warning if another site serves only some of its VIPs, and otherwise null. That is no
   * refusal, because only the name servers know which VIPs replace those of the drained site.
   */
  private @Nullable String unhealthyVipWarning(SiteTopology topology) {
    List<String> directors =
        topology.otherDirectors().stream()
            .filter(director -> servesHealthyVip(director).orElse(false))
            .filter(
                director -> siteStateOf(director).filter(SiteState::hasUnhealthyVip).isPresent())
            .map(Director::name)
            .toList();
    return directors.isEmpty()
        ? null
        : "not all VIPs are healthy on "
            + HandoverMessages.abbreviate(directors, ", ")
            + ", so clients fail if the name servers need one of those: 'sluice status' there names them";
  }

  /**
   * Returns whether a director owns a healthy VIP of its site, or empty if it does not report that.
   */
  private Optional<Boolean> servesHealthyVip(Director director) {
    return siteStateOf(director).map(state -> state.hasClients() && state.healthy());
  }

  private Optional<SiteState> siteStateOf(Director director) {
    return switch (nodeOf(director)) {
      case ComparedDirector.Local _ -> Optional.ofNullable(context.siteHealth().state());
      case ComparedDirector.Remote(Peer peer) ->
          Optional.ofNullable(peer.summary())
              .map(DirectorSummary::drainStatus)
              .map(DrainStatus::site);
    };
  }

  /**
   * Extends the refusal of an address that no other site announces with the faults that may keep
   * those sites from announcing it.
   */
  private Announced withLikelyCause(Announced blocked, SiteTopology topology) {
    Set<InetAddress> address = Set.of(InetAddress.ofLiteral(blocked.address()));
    return blocked.blockedBy(
        blockersOfAllPairs(
                topology,
                (inside, outside) -> blockersOfMove(VipMovePolicy.DRAIN, inside, outside, address))
            .refusalWithLosses(SiteTopology.NO_OTHER_ANNOUNCER));
  }

  /**
   * Evaluates each pair of a director inside the site and one outside it, and merges the blockers.
   */
  private static VipMoveBlockers blockersOfAllPairs(
      SiteTopology topology, BiFunction<Director, Director, VipMoveBlockers> evaluatePair) {
    return VipMoveBlockers.merge(
        topology.siteDirectors().stream()
            .flatMap(inside ->
                topology.otherDirectors().stream()
                    .map(outside -> evaluatePair.apply(inside, outside))));
  }

  private VipMoveBlockers blockersOfMove(
      VipMovePolicy rule, Director from, Director to, Set<InetAddress> addresses) {
    return addresses.isEmpty()
        ? VipMoveBlockers.NONE
        : rule.blockers(reports.compare(nodeOf(from), nodeOf(to), addresses));
  }

  /**
   * Finds the peer with the director's address. The only director in the topology that is not a
   * peer is the local one.
   */
  private ComparedDirector nodeOf(Director director) {
    return context.peers().all().stream()
        .filter(peer -> Addresses.text(peer.address()).equals(director.name()))
        .findFirst()
        .map(ComparedDirector::of)
        .orElse(ComparedDirector.LOCAL);
  }

  private HandoverDecision evaluateUndrain() {
    if (!context.drains().siteCommands().isDrained(site) && !command.force()) {
      return DrainDecisionFactory.refuse(
          "site "
              + site
              + " is not drained, as far as this director knows"
              + HandoverMessages.FORCE_HINT);
    }
    SiteTopology topology = topology();
    // If no other site announces anything, no connections move to this one.
    boolean alone = topology.otherDirectors().stream().allMatch(d -> d.announced().isEmpty());
    boolean unconditional = command.force() || alone || context.reportingPeers().isEmpty();
    // The rule for an undrain is lenient. Apply the stricter rule for a drain as well, and show
    // what it finds as warnings.
    VipMoveBlockers warnings =
        blockersOfAllPairs(
            topology,
            (inside, outside) ->
                blockersOfMove(VipMovePolicy.DRAIN, outside, inside, outside.announced()));
    String impact =
        HandoverMessages.join(
            alone
                ? null
                : warnings.appendWarningsTo(
                    HandoverMessages.join(syncWarning(topology), fullNatReturnWarning())),
            DeadTunnelCheck.warningOfReturn(
                topology.otherDirectors(),
                topology.siteDirectors(),
                context.localHealth()::connectionsTo),
            unreachablePeersWarning());
    HandoverDecision accepted =
        command.dryRun()
            ? DrainDecisionFactory.dryRun(List.of(), impact, List.of())
            : proceed(
                Direction.RETURN,
                context.preparationForReturnUnless(unconditional),
                impact,
                List.of());
    return blockersOfAllPairs(topology, this::blockersOfUndrain)
        .decide(
            context.syncRefusalOfReturn(/* withinSite= */ false),
            unconditional,
            DrainDecisionFactory::refuse,
            accepted.deferIf(warnings.has(Kind.NO_REPORT)));
  }

  /**
   * Evaluates a director of the returning site, but only for the addresses that it would actually
   * announce again.
   */
  private VipMoveBlockers blockersOfUndrain(Director returning, Director serving) {
    ComparedDirector node = nodeOf(returning);
    boolean drained =
        switch (node) {
          case ComparedDirector.Local _ -> context.drains().directorDrainedSince() != null;
          case ComparedDirector.Remote(Peer peer) -> HandoverContext.isDrained(peer);
        };
    return VipMoveBlockers.merge(
        serving.announced().stream()
            .map(Set::of)
            .filter(address ->
                !drained
                    && !reports
                        .capability(node, ComparedDirector.LOCAL, address)
                        .withholdsAnnouncement())
            .map(address -> blockersOfMove(VipMovePolicy.UNDRAIN, serving, returning, address)));
  }

  /**
   * Returns a warning about the connections of announced addresses, or null if all directors are in
   * sync or no connection is open.
   */
  private @Nullable String syncWarning(SiteTopology topology) {
    boolean allInSync =
        context.peers().isSyncRunning()
            && unreachablePeers().isEmpty()
            && topology.directors().stream().allMatch(Director::inSync);
    return context
        .connectionImpact(context.servicesOf(context.announcedAddresses()))
        .warningUnless(allInSync);
  }

  /**
   * Returns the addresses of the peers that cannot be reached, whose site and connections are
   * therefore unknown.
   */
  private List<String> unreachablePeers() {
    return context.peers().all().stream()
        .filter(peer ->
            peer.summary() == null && peer.inbound().stage() == Stage.APART && !peer.isSelf())
        .map(peer -> Addresses.text(peer.address()))
        .toList();
  }

  /**
   * Returns a warning about connections that may return from unreachable peers, or null if there
   * can be none.
   */
  private @Nullable String unreachablePeersWarning() {
    List<String> peers = unreachablePeers();
    return peers.isEmpty() || context.announcedAddresses().isEmpty()
        ? null
        : HandoverMessages.abbreviate(peers, ", ")
            + " cannot be reached: connections that began there meanwhile break if they return";
  }

  /**
   * Returns a warning about connections to servers that the returning site reaches only by full
   * NAT, or null if there are no such servers.
   */
  private @Nullable String fullNatReturnWarning() {
    Predicate<VirtualServer.Key> announced = context.servicesOf(context.announcedAddresses());
    boolean isLocalSite = site.equals(context.drains().siteName());
    Site localSite = context.drains().site();
    ServiceNameLookup names = context.sources().names();
    var affected = new ArrayList<String>();
    for (ServiceTable.Service service : context.services().activeTable().services()) {
      if (announced.test(service.key())
          && service.reals().stream().anyMatch(real -> real.method() == ForwardingMethod.FULLNAT)) {
        // Another site's configuration is unknown. It is assumed to mirror the local one, and thus
        // to reach this site's servers by full NAT.
        List<String> servers =
            service.reals().stream()
                .filter(real ->
                    isLocalSite
                        ? real.method() == ForwardingMethod.FULLNAT
                        : localSite == null || localSite.tiers().owns(real.key().address()))
                .map(real -> names.label(service.key(), real.key()))
                .toList();
        if (!servers.isEmpty()) {
          affected.add(
              HandoverMessages.abbreviate(servers, ", ") + " of " + names.label(service.key()));
        }
      }
    }
    return affected.isEmpty()
        ? null
        : "connections to "
            + HandoverMessages.abbreviate(affected, "; ")
            + " break when their clients return to site "
            + site
            + (isLocalSite ? ", which reaches" : ", if it reaches")
            + " these servers by full NAT only";
  }

  private HandoverDecision proceed(
      Direction direction,
      HandoverPlan.Preparation preparation,
      @Nullable String impact,
      List<Announced> addresses) {
    return new HandoverDecision.Proceed(
        new HandoverPlan(
            direction,
            preparation,
            List.of(),
            List.of(),
            new HandoverPlan.SiteDrain(site),
            impact,
            addresses));
  }

  private SiteTopology topology() {
    String localSite = context.drains().siteName();
    // Collect the addresses that the site may serve through less preferred routes (the class
    // drain). Peers do not report such routes. For another site, that may therefore be any address
    // in the local configuration.
    AnnounceReporter routes = context.announcements().reporter();
    Set<InetAddress> weakAddresses =
        routes == null
            ? Set.of()
            : routes.addresses().stream()
                .filter(a -> !site.equals(localSite) || a.announced() != null)
                .map(AnnouncementStatus::address)
                .collect(Collectors.toSet());
    return new SiteTopology(
        site, SiteTopology.directorsOf(context), context.drains().siteCommands(), weakAddresses);
  }
}
