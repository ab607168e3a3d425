package dev.sluice.config.model.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.service.PoolPolicy.Share;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * {@code site NAME}: the data centre of this director (docs/how-to/sites.md).
 *
 * @param backup its addresses are announced with the class backup
 * @param healthFile where the health of each address is written; null: nowhere
 */
public record Site(String name, boolean backup, Tiers tiers, @Nullable Path healthFile) {
  /** The most characters of a name. */
  public static final int LONGEST_NAME = 32;

  /** Whether a site can have this name. */
  public static boolean isName(String word) {
    return word.length() <= LONGEST_NAME && word.matches("[A-Za-z0-9][A-Za-z0-9._-]*");
  }

  /**
   * Which servers are the site's own, and how many of these a service needs.
   *
   * @param networks of the own servers; empty: all are
   * @param borrowBelow with fewer own servers, those of other sites get clients, too
   * @param quorum with fewer own servers, clients shall go to another site
   */
  public record Tiers(@SetBy("network") List<Net> networks, Share borrowBelow, Share quorum) {
    public Tiers {
      networks = List.copyOf(networks);
    }

    /** Whether a server stands in this site. */
    public boolean owns(InetAddress server) {
      for (Net network : networks) {
        if (network.contains(server)) {
          return true;
        }
      }
      return networks.isEmpty();
    }
  }
}
