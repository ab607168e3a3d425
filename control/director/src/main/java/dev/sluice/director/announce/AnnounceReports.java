package dev.sluice.director.announce;

import dev.sluice.announce.Announcement;
import dev.sluice.announce.Condition;
import dev.sluice.announce.RouteClass;
import dev.sluice.announce.router.RouterView;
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
 * The announced addresses at one moment, and the words for them.
 *
 * @param drainedSince null: no operator drains this director
 * @param peers null: there is no {@code connection_sync}
 */
public record AnnounceReports(
    Announce settings,
    List<Announcement> addresses,
    RouterView router,
    @Nullable Instant drainedSince,
    @Nullable List<SyncSnapshot.Peer> peers) {

  /** The status's part. */
  public AnnounceReport report() {
    return new AnnounceReport(
        settings.routingDaemon().word(),
        router.answers(),
        drainedSince == null ? null : time(drainedSince),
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

  private AnnounceReport.Address report(Announcement a) {
    return new AnnounceReport.Address(
        Addresses.text(a.address()),
        state(a.announced()),
        time(a.since()),
        a.reason().fact(),
        a.announced() == null ? List.of() : router.exporting(a.address()),
        others(a.address()).stream().map(peer -> Addresses.text(peer.address())).toList(),
        router.aggregate(a.address()).map(Object::toString).orElse(null));
  }

  /** The peers that announce an address, and not as a last resort. */
  public List<SyncSnapshot.Peer> others(InetAddress address) {
    return peers == null
        ? List.of()
        : peers.stream()
            .filter(peer -> peer.summary() != null && peer.summary().announced().contains(address))
            .toList();
  }

  /** Why a change of class may not move clients; null: every address has a route of its own. */
  public @Nullable String aggregated() {
    return addresses.stream()
        .flatMap(a ->
            router.aggregate(a.address()).stream()
                .map(network ->
                    Addresses.text(a.address())
                        + " is exported only in "
                        + network
                        + ", an aggregate without a route class: its clients stay here until "
                        + settings.routingDaemon()
                        + " withdraws the aggregate"))
        .findFirst()
        .orElse(null);
  }

  /** The problems of the routing daemon and of the addresses. */
  public List<Problem> problems() {
    List<Problem> all = new ArrayList<>();
    boolean unrouted =
        addresses.stream()
            .anyMatch(a ->
                a.announced() != null
                    && router.keepsBack(a.address())
                    && others(a.address()).isEmpty());
    router.troubles().forEach(trouble -> all.add(problem(trouble).criticalIf(unrouted)));
    addresses.stream().filter(Announcement::troubled).map(this::problem).forEach(all::add);
    return all;
  }

  private static Problem problem(RouterView.Trouble trouble) {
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

  private Problem problem(Announcement a) {
    String state =
        a.announced() == null
            ? " is withdrawn: "
            : " has the class " + RouteClass.word(a.announced()) + ": ";
    return ProblemCode.ANNOUNCEMENT_DEGRADED
        .of(
            Subject.address(a.address()),
            a.reason().prefixed("announce: " + Addresses.text(a.address()) + state))
        .criticalIf(a.announced() == null && others(a.address()).isEmpty());
  }

  /**
   * Explains an address; null: the block does not have it.
   *
   * @param signs that clients are not served, of whatever address
   */
  public @Nullable WhyAnnounced why(@Nullable InetAddress address, List<Symptom> signs) {
    return addresses.stream()
        .filter(a -> a.address().equals(address))
        .findFirst()
        .map(a -> why(a, signs))
        .orElse(null);
  }

  private WhyAnnounced why(Announcement a, List<Symptom> signs) {
    AnnounceReport.Address told = report(a);
    List<Why.Term> chain = new ArrayList<>();
    for (Condition c : a.conditions()) {
      chain.add(term(c.name(), c.equals(a.decisive()), new Diagnosis(c.text(), c.remedy())));
    }
    chain.add(term("export", false, export(told)));
    if (peers != null) {
      chain.add(
          new Why.Term(
              "others",
              false,
              told.others().isEmpty()
                  ? "no peer announces it as up or backup"
                  : "announced as up or backup by " + String.join(", ", told.others())));
    }
    return new WhyAnnounced(
        told,
        chain,
        a.history().stream()
            .map(c ->
                new WhyAnnounced.Change(time(c.at()), state(c.from()), state(c.to()), c.cause()))
            .toList(),
        signs.stream().filter(sign -> told.address().equals(sign.vip())).toList());
  }

  private static Why.Term term(String name, boolean decides, Diagnosis found) {
    return new Why.Term(
        name, decides, found.fact(), found.remedy().isEmpty() ? null : found.remedy());
  }

  private Diagnosis export(AnnounceReport.Address told) {
    if (!told.exportedTo().isEmpty()) {
      return Diagnosis.of(
          settings.routingDaemon()
              + " exports it to "
              + String.join(", ", told.exportedTo())
              + (told.aggregate() == null
                  ? ""
                  : ", but only in " + told.aggregate() + ", an aggregate without a route class"));
    }
    return router.troubles().isEmpty()
        ? Diagnosis.of(settings.routingDaemon() + " has not been seen to export it")
        : router.troubles().getFirst().diagnosis();
  }

  private static String time(Instant at) {
    return at.truncatedTo(ChronoUnit.MILLIS).toString();
  }

  /** The addresses of the class up or backup, but for those that no router hears of. */
  public static Set<InetAddress> offered(List<Announcement> all, RouterView router) {
    return all.stream()
        .filter(a -> a.announced() != null && a.announced().wantsClients())
        .map(Announcement::address)
        .filter(address -> !router.keepsBack(address))
        .collect(Collectors.toSet());
  }

  /** An address in the answer to a drain, with the class that it has afterwards. */
  public DirectorAnswer.Announced move(
      Announcement a, @Nullable RouteClass to, @Nullable String obstacle) {
    return new DirectorAnswer.Announced(
        Addresses.text(a.address()),
        state(to),
        others(a.address()).stream().map(peer -> Addresses.text(peer.address())).toList(),
        obstacle);
  }

  /** All addresses in such an answer, as they are. */
  public List<DirectorAnswer.Announced> unmoved() {
    return addresses.stream().map(a -> move(a, a.announced(), null)).toList();
  }
}
