package dev.sluice.director.announce;

import dev.sluice.announce.Announcement;
import dev.sluice.announce.Condition;
import dev.sluice.announce.RouteClass;
import dev.sluice.announce.router.RouterView;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.StatusReport.Symptom;
import dev.sluice.api.why.Why;
import dev.sluice.api.why.WhyAnnounced;
import dev.sluice.config.model.address.Announce;
import dev.sluice.director.plan.SentenceNames;
import dev.sluice.linux.Addresses;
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
  public AnnounceReport report(SentenceNames names) {
    return new AnnounceReport(
        settings.routingDaemon().word(),
        router.answers(),
        drainedSince == null ? null : time(drainedSince),
        router.sessions().stream()
            .map(s -> new AnnounceReport.Session(s.name(), s.established(), s.state()))
            .toList(),
        addresses.stream().map(a -> report(a, names)).toList());
  }

  private AnnounceReport.Address report(Announcement a, SentenceNames names) {
    return new AnnounceReport.Address(
        Addresses.text(a.address()),
        RouteClass.word(a.announced()),
        time(a.since()),
        names.in(a.reason()),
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
                        + ", which has no class: its clients stay here until "
                        + settings.routingDaemon()
                        + " withdraws that"))
        .findFirst()
        .orElse(null);
  }

  /** What needs a human, in sentences. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    router.troubles().forEach(trouble -> warnings.add("announce: " + trouble));
    for (Announcement a : addresses) {
      if (a.troubled()) {
        warnings.add(
            "announce: "
                + Addresses.text(a.address())
                + (a.announced() == null
                    ? " is withdrawn: "
                    : " has the class " + RouteClass.word(a.announced()) + ": ")
                + a.reason());
      }
    }
    return warnings;
  }

  /**
   * Explains an address; null: the block does not have it.
   *
   * @param signs that clients are not served, of whatever address
   */
  public @Nullable WhyAnnounced why(
      @Nullable InetAddress address, List<Symptom> signs, SentenceNames names) {
    return addresses.stream()
        .filter(a -> a.address().equals(address))
        .findFirst()
        .map(a -> why(a, signs, names))
        .orElse(null);
  }

  private WhyAnnounced why(Announcement a, List<Symptom> signs, SentenceNames names) {
    AnnounceReport.Address told = report(a, names);
    List<Why.Term> chain = new ArrayList<>();
    for (Condition c : a.conditions()) {
      chain.add(new Why.Term(c.name(), c.equals(a.decisive()), names.in(c.text())));
    }
    chain.add(new Why.Term("export", false, export(told)));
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
                new WhyAnnounced.Change(
                    time(c.at()),
                    RouteClass.word(c.what().from()),
                    RouteClass.word(c.what().to()),
                    names.in(c.what().cause())))
            .toList(),
        signs.stream().filter(sign -> told.address().equals(sign.vip())).toList());
  }

  private String export(AnnounceReport.Address told) {
    if (!told.exportedTo().isEmpty()) {
      return settings.routingDaemon()
          + " exports it to "
          + String.join(", ", told.exportedTo())
          + (told.aggregate() == null
              ? ""
              : ", but only in " + told.aggregate() + ", which has no class");
    }
    return router.troubles().isEmpty()
        ? settings.routingDaemon() + " has not been seen to export it"
        : router.troubles().getFirst();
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
        RouteClass.word(to),
        others(a.address()).stream().map(peer -> Addresses.text(peer.address())).toList(),
        obstacle);
  }

  /** All addresses in such an answer, as they are. */
  public List<DirectorAnswer.Announced> unmoved() {
    return addresses.stream().map(a -> move(a, a.announced(), null)).toList();
  }
}
