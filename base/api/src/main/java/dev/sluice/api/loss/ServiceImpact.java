package dev.sluice.api.loss;

import dev.sluice.api.OpenEnum;
import dev.sluice.api.status.FailureReason;
import dev.sluice.linux.ObjectNames;
import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a new configuration does to a running service, as far as the counts of its clients cannot
 * show it. Clients that no longer reach a service are not counted anywhere, so they look like
 * clients that have stopped coming.
 *
 * @param service as {@code 192.0.2.10:80/tcp}
 * @param name from the running configuration; null: it has none
 * @param detail a clause that explains {@link Kind#MOVED} or {@link Kind#REROUTED}; otherwise empty
 * @param blindSpot a harm that this change could do although every handshake succeeds; null: none
 * @param risks the failures that the changed settings of the service can cause
 */
@Json
public record ServiceImpact(
    String service,
    @Nullable String name,
    Kind kind,
    String detail,
    @Nullable String blindSpot,
    List<FailureReason> risks) {

  public ServiceImpact {
    risks = List.copyOf(risks);
  }

  /** How clients reach the service after the change. */
  public enum Kind implements OpenEnum {
    /** Clients reach it as before. */
    KEPT,
    /** It stays, but its address is held differently, or other rules select its packets. */
    REROUTED,
    /** It is removed, and its servers appear in another service, as after a typing error. */
    MOVED,
    /** It is simply removed, which is taken to be intended. */
    REMOVED,
    UNRECOGNIZED
  }

  /** A service that clients reach as before. */
  public static ServiceImpact kept(String service, @Nullable String name) {
    return new ServiceImpact(service, name, Kind.KEPT, "", null, List.of());
  }

  /** The same without the suspicion that clients who stay away do so because of the change. */
  public ServiceImpact ignoringRoute() {
    return kind == Kind.REROUTED
        ? new ServiceImpact(service, name, Kind.KEPT, "", blindSpot, risks)
        : this;
  }

  /** The same without the suspicion that the changed settings cause the service's failures. */
  public ServiceImpact ignoringRisks() {
    return new ServiceImpact(service, name, kind, detail, blindSpot, List.of());
  }

  /** {@code web (192.0.2.10:80/tcp)}, or the address alone. */
  public String label() {
    return ObjectNames.label(name, service);
  }
}
