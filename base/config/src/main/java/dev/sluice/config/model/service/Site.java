package dev.sluice.config.model.service;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.keyword.SetBy;
import dev.sluice.config.model.service.PoolPolicy.Share;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@code site NAME} block: the data center to which this director belongs
 * (docs/how-to/sites.md).
 *
 * @param backup whether this is a backup site, whose addresses are announced with the route class
 *     backup
 * @param healthFile the file to which the health of each address is written, or null for none
 */
public record Site(String name, boolean backup, Tiers tiers, @Nullable Path healthFile) {
  /** The maximum length of a site's name. */
  public static final int MAX_NAME_CHARS = 32;

  /** Whether a site can have this name. */
  public static boolean isName(String word) {
    return word.length() <= MAX_NAME_CHARS && word.matches("[A-Za-z0-9][A-Za-z0-9._-]*");
  }

  /**
   * Defines which real servers are local to the site, and how many local servers a service needs.
   *
   * @param networks the networks of the local servers; if empty, all servers are local
   * @param borrowBelow the number of local servers below which the servers of other sites get
   *     clients too
   * @param quorum the number of local servers below which clients should go to another site
   */
  public record Tiers(@SetBy("network") List<Net> networks, Share borrowBelow, Share quorum) {
    public Tiers {
      networks = List.copyOf(networks);
    }

    /** Returns whether a server is local to this site. */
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
