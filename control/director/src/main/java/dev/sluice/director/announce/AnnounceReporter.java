package dev.sluice.director.announce;

import dev.sluice.announce.AnnounceCondition;
import dev.sluice.announce.AnnouncementStatus;
import dev.sluice.announce.RouteClass;
import dev.sluice.announce.router.RoutingDaemonSnapshot;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.RouteState;
import dev.sluice.api.status.StatusReport.Symptom;
import dev.sluice.api.why.Why;
import dev.sluice.api.why.WhyAnnounced;
import dev.sluice.config.model.address.Announce;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.SyncSnapshot;
import java.net.InetAddress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of the VIPs that this director announces to routers as routes, through BIRD or FRR.
 * Its methods turn the snapshot into API responses: the status, the problems, the output of {@code
 * sluice why}, and the result of a drain. {@link AnnouncementController#reporter} creates it.
 *
 * <p>Each route has a <em>class</em> that says how strongly routers should prefer it. From best to
 * worst, the classes are up, backup, drain and last. An address whose class ({@code announced()})
 * is null has no route.
 *
 * @param settings the {@code announce} block of the configuration
 * @param router the last state reported by the routing daemon (BIRD or FRR)
 * @param drainedSince the time at which an operator drained this director, or null if it is not
 *     drained
 * @param peers the other directors, or null if {@code connection_sync} does not run
 */
public record AnnounceReporter(
    Announce settings,
    List<AnnouncementStatus> addresses,
    RoutingDaemonSnapshot router,
    @Nullable Instant drainedSince,
    @Nullable List<SyncSnapshot.Peer> peers) {

  /** Returns the section of the status about announced addresses. */
  public AnnounceReport report() {
    return new AnnounceReport(
        settings.routingDaemon().keyword(),
        router.answers(),
        drainedSince == null ? null : formatTime(drainedSince),
        router.sessions().stream()
            .map(s -> new AnnounceReport.Session(s.name(), s.established(), s.state()))
            .toList(),
        addresses.stream().map(this::report).toList());
  }

  private static RouteState state(@Nullable RouteClass announced) {
    return switch (announced) {
      case UP -> RouteState.UP;
      case BACKUP -> RouteState.BACKUP;
      case DRAIN -> RouteState.DRAIN;
      case LAST -> RouteState.LAST;
      case null -> RouteState.WITHDRAWN;
    };
  }

  private AnnounceReport.Address report(AnnouncementStatus announcement) {
    return new AnnounceReport.Address(
        Addresses.text(announcement.address()),
        state(announcement.announced()),
        formatTime(announcement.since()),
        announcement.reason().fact(),
        announcement.announced() == null ? List.of() : router.exporting(announcement.address()),
        announcingPeers(announcement.address()).stream()
            .map(peer -> Addresses.text(peer.address()))
            .toList(),
        router.aggregate(announcement.address()).map(Object::toString).orElse(null));
  }

  /** Returns the peers that announce an address with the class up or backup. */
  public List<SyncSnapshot.Peer> announcingPeers(InetAddress address) {
    return peers == null
        ? List.of()
        : peers.stream()
            .filter(peer -> peer.summary() != null && peer.summary().announced().contains(address))
            .toList();
  }

  /**
   * Returns a warning if the routing daemon exports an address only as part of an aggregate route.
   * The aggregate carries no class, so a change of the address's class may not move the clients.
   * Returns null if no address is affected.
   */
  public @Nullable String aggregationWarning() {
    return addresses.stream()
        .flatMap(announcement ->
            router.aggregate(announcement.address()).stream()
                .map(network ->
                    Addresses.text(announcement.address())
                        + " is exported only in "
                        + network
                        + ", an aggregate without a route class: its clients stay here until "
                        + settings.routingDaemon()
                        + " withdraws the aggregate"))
        .findFirst()
        .orElse(null);
  }

  /** Returns the problems of the routing daemon and of the announced addresses. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    boolean unrouted =
        addresses.stream()
            .anyMatch(announcement ->
                announcement.announced() != null
                    && router.withholds(announcement.address())
                    && announcingPeers(announcement.address()).isEmpty());
    router.troubles().forEach(trouble -> all.add(problem(trouble).criticalIf(unrouted)));
    addresses.stream().filter(AnnouncementStatus::troubled).map(this::problem).forEach(all::add);
    return all;
  }

  private static Problem problem(RoutingDaemonSnapshot.Trouble trouble) {
    ProblemCode code =
        switch (trouble.kind()) {
          case UNREACHABLE -> ProblemCode.ROUTER_UNREACHABLE;
          case SESSION_DOWN -> ProblemCode.ROUTER_SESSION_DOWN;
          case NOT_EXPORTED -> ProblemCode.ROUTE_NOT_EXPORTED;
        };
    Subject subject =
        trouble.session().isEmpty()
            ? Subject.DIRECTOR
            : Subject.of(Subject.Kind.SESSION, trouble.session());
    return code.of(subject, trouble.diagnosis().prefixed("announce: "));
  }

  private Problem problem(AnnouncementStatus announcement) {
    String state =
        announcement.announced() == null
            ? " is withdrawn: "
            : " has the class " + RouteClass.wireName(announcement.announced()) + ": ";
    return ProblemCode.ANNOUNCEMENT_DEGRADED
        .of(
            Subject.address(announcement.address()),
            announcement
                .reason()
                .prefixed("announce: " + Addresses.text(announcement.address()) + state))
        .criticalIf(
            announcement.announced() == null && announcingPeers(announcement.address()).isEmpty());
  }

  /**
   * Explains for {@code sluice why} how an address got its class. Returns null if the {@code
   * announce} block does not list the address.
   *
   * @param symptoms the signs of unserved clients for all addresses; those of other addresses are
   *     ignored
   */
  public @Nullable WhyAnnounced why(@Nullable InetAddress address, List<Symptom> symptoms) {
    return addresses.stream()
        .filter(announcement -> announcement.address().equals(address))
        .findFirst()
        .map(announcement -> why(announcement, symptoms))
        .orElse(null);
  }

  private WhyAnnounced why(AnnouncementStatus announcement, List<Symptom> symptoms) {
    AnnounceReport.Address addressReport = report(announcement);
    List<Why.Term> chain = new ArrayList<>();
    for (AnnounceCondition c : announcement.conditions()) {
      chain.add(
          term(c.name(), c.equals(announcement.decisive()), new Diagnosis(c.text(), c.remedy())));
    }
    chain.add(term("export", false, exportDiagnosis(addressReport)));
    if (peers != null) {
      chain.add(
          new Why.Term(
              "others",
              false,
              addressReport.others().isEmpty()
                  ? "no peer announces it as up or backup"
                  : "announced as up or backup by " + String.join(", ", addressReport.others())));
    }
    return new WhyAnnounced(
        addressReport,
        chain,
        announcement.history().stream()
            .map(c ->
                new WhyAnnounced.Change(
                    formatTime(c.at()), state(c.from()), state(c.to()), c.cause()))
            .toList(),
        symptoms.stream()
            .filter(symptom -> addressReport.address().equals(symptom.vip()))
            .toList());
  }

  private static Why.Term term(String name, boolean decisive, Diagnosis diagnosis) {
    return new Why.Term(
        name, decisive, diagnosis.fact(), diagnosis.remedy().isEmpty() ? null : diagnosis.remedy());
  }

  private Diagnosis exportDiagnosis(AnnounceReport.Address addressReport) {
    if (!addressReport.exportedTo().isEmpty()) {
      return Diagnosis.of(
          settings.routingDaemon()
              + " exports it to "
              + String.join(", ", addressReport.exportedTo())
              + (addressReport.aggregate() == null
                  ? ""
                  : ", but only in "
                      + addressReport.aggregate()
                      + ", an aggregate without a route class"));
    }
    return router.troubles().isEmpty()
        ? Diagnosis.of(settings.routingDaemon() + " has not been seen to export it")
        : router.troubles().getFirst().diagnosis();
  }

  private static String formatTime(Instant at) {
    return at.truncatedTo(ChronoUnit.MILLIS).toString();
  }

  /**
   * Returns the addresses for which this director attracts clients: those of the class up or
   * backup, except for those that the routing daemon fails to export.
   */
  public static Set<InetAddress> offeredAddresses(
      List<AnnouncementStatus> all, RoutingDaemonSnapshot router) {
    return all.stream()
        .filter(announcement ->
            announcement.announced() != null && announcement.announced().wantsClients())
        .map(AnnouncementStatus::address)
        .filter(address -> !router.withholds(address))
        .collect(Collectors.toSet());
  }

  /**
   * Describes an address for the response to a drain or undrain command.
   *
   * @param to the class that the address has afterward, or null if it is withdrawn
   */
  public DirectorAnswer.Announced toMoveResult(
      AnnouncementStatus announcement, @Nullable RouteClass to) {
    InetAddress address = announcement.address();
    List<SyncSnapshot.Peer> all = announcingPeers(address);
    List<SyncSnapshot.Peer> up =
        all.stream()
            .filter(peer -> peer.summary() != null && peer.summary().backupCause(address) == null)
            .toList();
    return new DirectorAnswer.Announced(
        Addresses.text(address),
        state(to),
        (up.isEmpty() ? all : up).stream().map(peer -> Addresses.text(peer.address())).toList(),
        /* obstacle= */ null);
  }

  /**
   * Describes all addresses with their current classes, for the response to a drain or undrain
   * command.
   */
  public List<DirectorAnswer.Announced> currentMoveResults() {
    return addresses.stream()
        .map(announcement -> toMoveResult(announcement, announcement.announced()))
        .toList();
  }
}
