package dev.sluice.director.readiness;

import dev.sluice.config.model.service.Site;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.ClockReading;
import dev.sluice.director.port.DirectorEffect;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.EffectOutbox;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SharedChangeVersion;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.sync.SyncSnapshot.Peer;
import java.time.Instant;
import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Records whether an operator has drained this director, and which sites (data centers) are
 * drained. A drain sends the clients to other directors or sites. This class only keeps the state:
 * the handover rules set it, and the route announcements and the site's health follow it.
 *
 * <p>Drains are stored, so they survive a restart of the daemon. Each director also publishes the
 * commands about sites to its peers, in the summary of its state, and the newer command for a site
 * wins. The director calls this class on the core thread.
 */
public final class OperatorDrains {
  private final long origin;
  private final EffectOutbox out;
  private final DirectorDrain director;
  private @Nullable Site site;
  private SiteDrainCommands siteCommands = SiteDrainCommands.NONE;
  private boolean stopping;

  /**
   * Creates the state without any drain.
   *
   * @param origin identifies this process in the {@link SharedChangeVersion}s of its commands
   */
  public OperatorDrains(long origin, EffectOutbox out) {
    this.origin = origin;
    this.out = out;
    this.director = new DirectorDrain(out);
  }

  /** Restores the drains that the previous daemon stored. */
  public void on(DirectorInput.Restored restored) {
    director.restore(restored.drain());
    siteCommands = restored.siteOrders();
  }

  /** Sets this director's site, or null if it has none. */
  public void configure(@Nullable Site localSite) {
    site = localSite;
  }

  /** Merges the site commands that the peers know. */
  public void onPeers(List<Peer> peers) {
    for (Peer peer : peers) {
      DirectorSummary summary = peer.summary();
      if (summary != null && !summary.siteCommands().equals(siteCommands)) {
        updateSiteCommands(siteCommands.merged(summary.siteCommands()));
      }
    }
  }

  /** Returns the part that owns this director's own drain. */
  public DirectorDrain director() {
    return director;
  }

  /**
   * Drains the announced addresses because the daemon is about to stop. This drain is not stored.
   */
  public void drainForStop() {
    stopping = true;
  }

  /** Starts or ends {@code drain site}, and stores the new state. */
  public void setSiteDrained(String name, boolean drained, ClockReading now) {
    updateSiteCommands(siteCommands.with(name, drained, origin, now.epochMillis()));
  }

  private void updateSiteCommands(SiteDrainCommands next) {
    if (next.equals(siteCommands)) {
      return;
    }
    for (String name : new TreeSet<>(next.bySite().keySet())) {
      if (next.isDrained(name) != siteCommands.isDrained(name)) {
        reportConflict(name, siteCommands.bySite().get(name), next.bySite().get(name));
        out.addEvent(
            next.isDrained(name)
                ? new JournalEvent.SiteDrained(name)
                : new JournalEvent.SiteUndrained(name));
      }
    }
    siteCommands = next;
    out.add(new DirectorEffect.StoreSiteCommands(next));
  }

  private void reportConflict(
      String name,
      SiteDrainCommands.@Nullable Command loser,
      SiteDrainCommands.@Nullable Command winner) {
    if (loser != null && winner != null && winner.version().conflictsWith(loser.version())) {
      out.addEvent(
          new JournalEvent.ChangeLost(name, describe(name, loser), describe(name, winner)));
    }
  }

  private static String describe(String name, SiteDrainCommands.Command command) {
    return "the %s of site %s (%s)"
        .formatted(
            command.drained() ? "drain" : "undrain", name, Instant.ofEpochMilli(command.millis()));
  }

  /** Returns this director's site, or null if it has none. */
  public @Nullable Site site() {
    return site;
  }

  /** Returns the name of this director's site, or null if it has none. */
  public @Nullable String siteName() {
    return site == null ? null : site.name();
  }

  /** Returns the latest known drain or undrain command for each site. */
  public SiteDrainCommands siteCommands() {
    return siteCommands;
  }

  /** Returns whether this director's site is drained. */
  public boolean isSiteDrained() {
    return site != null && siteCommands.isDrained(site.name());
  }

  /** Returns since when an operator has drained this director's routes, or null if nobody has. */
  public @Nullable Instant directorDrainedSince() {
    return director.state().routesSince();
  }

  /**
   * Returns a message that says why the announced addresses are drained, or null if they are not
   * drained.
   */
  public @Nullable String reason() {
    if (stopping) {
      return "the daemon is stopping";
    }
    if (isSiteDrained()) {
      return "the site is drained, until 'undrain site " + siteName() + "'";
    }
    return directorDrainedSince() == null
        ? null
        : "this director is drained, until 'undrain director'";
  }
}
