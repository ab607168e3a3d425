package dev.sluice.director.site;

import dev.sluice.config.model.service.Site;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Diagnosis;
import dev.sluice.sync.DrainStanding;
import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/**
 * Finds a director with a mistyped or missing {@code site}, which would keep clients in a drained
 * site. Pure. Equal {@code maglev} tables are no sign of it: sites that borrow have them, too.
 */
final class SiteNames {
  private SiteNames() {}

  /**
   * Why a peer's site is in doubt, with the remedy; null: it is not.
   *
   * @param named the site that it tells; null: none
   */
  static @Nullable Diagnosis doubt(Site own, InetAddress peer, @Nullable String named) {
    if (own.name().equals(named)) {
      return null;
    }
    return own.tiers().networks().stream()
        .filter(network -> network.bits() > 0 && network.contains(peer))
        .findFirst()
        .map(network ->
            new Diagnosis(
                Addresses.text(peer)
                    + " is in network "
                    + network
                    + " of site "
                    + own.name()
                    + ", but names "
                    + (named == null ? "no site" : "site " + named)
                    + ", so they are not drained together",
                "write the same 'site NAME' on both, or correct 'network'"))
        .orElse(null);
  }

  /**
   * Why a peer of the same site's name seems to stand elsewhere, or this director does; null:
   * neither. Only a difference counts, as a site's directors need not be in its servers' networks.
   *
   * @param atHome whether this director has an address in a network of the site
   * @param its null: the peer cannot tell
   */
  static @Nullable Diagnosis copied(
      Site own, boolean atHome, InetAddress peer, @Nullable DrainStanding its) {
    if (its == null
        || its.atHome() == atHome
        || its.networks().isEmpty()
        || !its.networks().equals(own.tiers().networks())) {
      return null;
    }
    String other = Addresses.text(peer);
    return new Diagnosis(
        "%s names site %s as %s does, but has no address in its networks: if the block 'site' was copied from another site, both are drained together"
            .formatted(
                atHome ? other : "this director", own.name(), atHome ? "this director" : other),
        "correct its name and 'network' there");
  }
}
