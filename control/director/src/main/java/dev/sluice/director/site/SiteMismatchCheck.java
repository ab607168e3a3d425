package dev.sluice.director.site;

import dev.sluice.config.model.service.Site;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DrainStatus;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Detects a director whose {@code site} name is mistyped, missing or copied from another site. Such
 * a director would keep clients in a drained site, or be drained with the wrong site. {@link
 * SiteHealth} calls these pure functions for each peer.
 *
 * <p>The checks compare addresses with the site's networks. Equal {@code maglev} tables are not
 * used as evidence, because sites that borrow each other's servers have equal tables, too.
 */
final class SiteMismatchCheck {
  private SiteMismatchCheck() {}

  /**
   * Returns a diagnosis if a peer's address is in one of this site's networks although the peer
   * does not name this site, and otherwise null.
   *
   * @param peerSite the site that the peer reports, or null if it reports none
   */
  static @Nullable Diagnosis checkDifferentName(
      Site localSite, InetAddress peer, @Nullable String peerSite) {
    if (localSite.name().equals(peerSite)) {
      return null;
    }
    return localSite.tiers().networks().stream()
        .filter(network -> network.bits() > 0 && network.contains(peer))
        .findFirst()
        .map(network ->
            new Diagnosis(
                Addresses.text(peer)
                    + " is in network "
                    + network
                    + " of site "
                    + localSite.name()
                    + ", but names "
                    + (peerSite == null ? "no site" : "site " + peerSite)
                    + ", so they are not drained together",
                "write the same 'site NAME' on both, or correct 'network'"))
        .orElse(null);
  }

  /**
   * Checks a peer that names the same site. Returns a diagnosis if both directors list the same
   * networks but only one of them has an address there, and otherwise null. Only a difference is
   * suspicious, because a site's directors need not be in the networks of its servers.
   *
   * @param inSiteNetwork whether this director has an address in one of the site's networks
   * @param peerStatus what the peer reports about its site, or null if its version does not report
   *     that
   */
  static @Nullable Diagnosis checkSameName(
      Site localSite, boolean inSiteNetwork, InetAddress peer, @Nullable DrainStatus peerStatus) {
    if (peerStatus == null
        || peerStatus.inSiteNetwork() == inSiteNetwork
        || peerStatus.networks().isEmpty()
        || !peerStatus.networks().equals(localSite.tiers().networks())) {
      return null;
    }
    String peerAddress = Addresses.text(peer);
    return new Diagnosis(
        "%s names site %s as %s does, but has no address in its networks: if the block 'site' was copied from another site, both are drained together"
            .formatted(
                inSiteNetwork ? peerAddress : "this director",
                localSite.name(),
                inSiteNetwork ? "this director" : peerAddress),
        "correct its name and 'network' there");
  }
}
