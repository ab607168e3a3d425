package dev.sluice.sync;

import dev.sluice.config.model.service.PoolPolicy.Share;

/**
 * A director's view of its own site (data center). It is sent to the peers, so that every director
 * can show the status of all sites.
 *
 * @param hasClients whether the clients of some service come to this director, in which case its
 *     view takes precedence over those of the site's other directors
 * @param standby whether the {@code site} block declares a backup site, which normally gets no
 *     clients
 * @param borrows whether servers of other sites also get this site's clients
 * @param healthy whether the site wants clients on at least one of its VIPs
 * @param serversUp how many of the {@code servers} take clients in all of their services
 * @param servers the number of distinct addresses among the site's own servers
 * @param hasUnhealthyVip whether the site wants no clients on at least one of its VIPs; false from
 *     a release that does not report this
 * @param shortOfServers whether the site wants clients only because the other sites are drained
 * @param quorum how many own servers each service needs; one from 0.4.0
 */
public record SiteState(
    boolean hasClients,
    boolean standby,
    boolean borrows,
    boolean healthy,
    int serversUp,
    int servers,
    boolean hasUnhealthyVip,
    boolean shortOfServers,
    Share quorum) {
  /** Returns this state for a site that no client can reach. */
  public SiteState unhealthy() {
    return new SiteState(
        hasClients, standby, borrows, false, serversUp, servers, hasUnhealthyVip, false, quorum);
  }
}
