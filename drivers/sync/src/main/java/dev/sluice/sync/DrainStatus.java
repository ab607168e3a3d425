package dev.sluice.sync;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.lvs.symptom.DeadTunnel;
import java.net.InetAddress;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The drain status of a director and its site (data center), as part of its {@link
 * DirectorSummary}. A drain sends the clients elsewhere. Peers need this status to drain a director
 * or a site, and to show the status of that site.
 *
 * @param drained whether an operator has drained the director, or all of its VRRP instances are on
 *     standby after a switchover
 * @param networks the networks of the site's servers; empty if the director has no site, or the
 *     site lists no networks
 * @param inSiteNetwork whether the director has an address in one of these networks. Peers use it
 *     to detect a director whose site name was copied from another site
 * @param clients the clients that remain while the site is drained; null if the site is not drained
 * @param site the state of the site; null if the director has no site, or runs a version of sluice
 *     that does not report the state
 * @param leaving whether the director is evaluating or carrying out a switchover or a drain, or
 *     waits for a successor; false from a release that does not report this
 * @param routes the director's announced addresses; null if it has none, or runs 0.4.0
 * @param deadTunnels the healthy servers of other sites that do not answer through their tunnel
 */
public record DrainStatus(
    boolean drained,
    List<Net> networks,
    boolean inSiteNetwork,
    @Nullable Clients clients,
    @Nullable SiteState site,
    boolean leaving,
    @Nullable Routes routes,
    List<DeadTunnel> deadTunnels) {
  /** The maximum number of networks that are sent, and of dead tunnels. */
  public static final int MAX_NETWORKS = 256;

  public DrainStatus {
    networks = List.copyOf(networks);
    deadTunnels = List.copyOf(deadTunnels);
  }

  /**
   * How a director announces its addresses, and whether routers follow.
   *
   * @param worstClass the API's name for the worst route class among the addresses
   * @param reason why an address has that class; empty if nothing is wrong
   * @param backups the addresses of the class backup, each with its cause
   */
  public record Routes(
      String worstClass,
      String reason,
      NewClients newClients,
      Map<InetAddress, BackupCause> backups) {}

  /** Why an address has the class backup. */
  public enum BackupCause {
    CONFIGURED,
    /** The director is short of servers, or was so within {@code hold_up}. */
    SHORTAGE
  }

  /** Whether new clients come to the addresses that a director announces as up. */
  public enum NewClients {
    /** Too few come to tell anything. */
    FEW,
    STEADY,
    /** They came steadily, and have stopped, although they still come to a peer. */
    LOST
  }

  /** The client traffic that still arrives at a director of a drained site. */
  public record Clients(DrainedServerUsage.Traffic traffic, int connections) {}
}
