package dev.sluice.sync;

import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What peers need to know to drain a director or a site, and to show how that site stands.
 *
 * @param drained an operator drains this director, or all its instances stand back
 * @param networks of its site's servers; empty: it has no site, or that names none
 * @param atHome it has an address in one of these networks
 * @param clients what is left of them while its site is drained; null: it is not
 * @param site null: it has no site, or is of a version that cannot tell
 */
public record DrainStanding(
    boolean drained,
    List<Net> networks,
    boolean atHome,
    @Nullable Clients clients,
    @Nullable SiteState site) {
  /** The most networks that are sent. */
  public static final int MOST_NETWORKS = 256;

  public DrainStanding {
    networks = List.copyOf(networks);
  }

  /** The clients that still come to a director. */
  public record Clients(ServerUse.Traffic traffic, int connections) {}
}
