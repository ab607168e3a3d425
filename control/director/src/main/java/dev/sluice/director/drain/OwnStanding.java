package dev.sluice.director.drain;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.config.model.service.Site;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.election.Instances;
import dev.sluice.director.readiness.Drains;
import dev.sluice.director.site.SiteHealth;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.DrainStanding;
import dev.sluice.sync.SyncSnapshot;
import dev.sluice.vrrp.VrrpStatus;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What this director tells its peers about its own drain and its site's. */
public record OwnStanding(
    Instances instances, Drains drains, SiteHealth site, SiteClients clients, Peers peers) {
  /** As it is now. */
  public DrainStanding get() {
    Site own = drains.site();
    return new DrainStanding(
        drainedSince() != null,
        own == null ? List.of() : own.tiers().networks(),
        site.isAtHome(),
        clients.report(),
        site.state());
  }

  /**
   * Since when this director is drained; with VRRP alone, all its instances stand back. Null: it is
   * not.
   */
  public @Nullable Instant drainedSince() {
    Instant last = null;
    for (VrrpStatus.Instance instance : instances.all()) {
      Instant since = instance.standsBackSince();
      if (since == null) {
        return drains.directorSince();
      }
      last = last == null || since.isAfter(last) ? since : last;
    }
    return drains.directorSince() == null ? last : drains.directorSince();
  }

  /** That no director is left, if so. VRRP's addresses cannot go to another site. */
  public List<Problem> problems() {
    if (drainedSince() == null) {
      return List.of();
    }
    boolean all = areDrained(peers.all());
    String which = all ? "every director" : "every director of site " + drains.siteName();
    return all || (!instances.all().isEmpty() && areDrained(peers.ofElection()))
        ? List.of(
            ProblemCode.ALL_DIRECTORS_DRAINED.of(
                Subject.DIRECTOR, which + " is drained, and one of them serves anyway"))
        : List.of();
  }

  private static boolean areDrained(List<SyncSnapshot.Peer> peers) {
    List<DirectorSummary> heard =
        peers.stream().map(SyncSnapshot.Peer::summary).filter(Objects::nonNull).toList();
    return !heard.isEmpty()
        && heard.stream().allMatch(its -> its.standing() != null && its.standing().drained());
  }
}
