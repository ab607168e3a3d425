package dev.sluice.director.site;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.address.AddressTable;
import dev.sluice.director.cluster.Peers;
import dev.sluice.director.cluster.ServiceSurvey;
import dev.sluice.director.port.Input;
import dev.sluice.director.port.Moment;
import dev.sluice.director.readiness.Drains;
import dev.sluice.sync.DirectorSummary;
import dev.sluice.sync.SyncSnapshot.Peer;

/**
 * Keeps the other sites' connections when a site that was cut off returns. Its own routers have
 * kept its routes, so clients come back before sync does, and without a new announcement. A
 * director that loses the other sites cannot tell which side has failed, except by its clients: the
 * side that is cut off has none.
 *
 * <pre>
 * OFF       the last director of another site is lost   COUNTING
 * COUNTING  a packet comes                              OFF
 *           none for a second                           IDLE
 * IDLE      a packet comes                              RETURNING
 *           the other sites have been back for long     OFF
 * RETURNING sync_wait is over                           OFF
 * </pre>
 */
public final class SiteReturn {
  /** How much later than sync a route may return: BIRD waits so long after errors. */
  private static final long ROUTE_NANOS = 300 * Moment.SECOND;

  private static final long UNCOUNTED = -1;

  private enum State {
    OFF,
    COUNTING,
    IDLE,
    RETURNING
  }

  private final AddressTable addresses;
  private final ServiceSurvey survey;
  private final Peers peers;
  private final Drains drains;
  private State state = State.OFF;
  private boolean inContact;
  private long packets = UNCOUNTED;
  private long countedAt;
  private long countAt;
  private long endsAt = Moment.NEVER;

  /** Connects the parts. */
  public SiteReturn(AddressTable addresses, ServiceSurvey survey, Peers peers, Drains drains) {
    this.addresses = addresses;
    this.survey = survey;
    this.peers = peers;
    this.drains = drains;
  }

  /** Follows the other sites, and has the counters read while they matter. */
  public void reconcile(Moment now) {
    boolean before = inContact;
    inContact = drains.site() != null && peers.all().stream().anyMatch(this::isOfAnotherSite);
    if (now.nanos() >= endsAt || peers.syncWait().isZero() || !announces()) {
      enter(State.OFF, Moment.NEVER);
    } else if (before && !inContact) {
      enter(State.COUNTING, Moment.NEVER);
      packets = UNCOUNTED;
      countAt = now.nanos();
    } else if (!before && inContact && counts()) {
      endsAt = now.nanos() + ROUTE_NANOS;
    }
    if (counts() && now.nanos() >= countAt) {
      countAt = now.nanos() + survey.countingPeriod();
      survey.readCounters();
    }
  }

  private boolean isOfAnotherSite(Peer peer) {
    DirectorSummary its = peer.summary();
    return its != null && its.site() != null && !its.site().equals(drains.siteName());
  }

  private boolean announces() {
    return !addresses.owners().announced().isEmpty();
  }

  private boolean counts() {
    return state == State.COUNTING || state == State.IDLE;
  }

  private void enter(State next, long until) {
    state = next;
    endsAt = until;
  }

  /** Takes the counters of all services. */
  public void on(Input.Counters read, Moment now) {
    if (!counts()) {
      return;
    }
    long sum =
        read.services().stream()
            .filter(service -> isAnnounced(service.key()))
            .mapToLong(service -> service.counters().inPackets())
            .sum();
    if (packets == UNCOUNTED) {
      packets = sum;
      countedAt = now.nanos();
    } else if (sum != packets && state == State.IDLE) {
      enter(State.RETURNING, now.nanos() + peers.syncWait().toNanos());
    } else if (sum != packets) {
      enter(State.OFF, Moment.NEVER);
    } else if (now.nanos() - countedAt >= Moment.SECOND) {
      state = State.IDLE;
    }
  }

  private boolean isAnnounced(VirtualServer.Key service) {
    return service.mark() != 0 || addresses.owners().announced().contains(service.address());
  }

  /** Whether the next packets may be of connections that only another site knows. */
  public boolean holdsResets() {
    return state == State.IDLE || state == State.RETURNING;
  }

  /** Whether clients have just come back, so that the peers have to send even their newest. */
  public boolean isReturning() {
    return state == State.RETURNING;
  }

  /** When the counters are due, or a state ends. */
  public long nextDeadline() {
    return counts() ? Math.min(countAt, endsAt) : endsAt;
  }
}
