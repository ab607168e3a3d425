package dev.sluice.director.handover;

import dev.sluice.api.maintenance.DirectorAnswer.Announced;
import dev.sluice.api.status.RouteState;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.SiteOrders;
import java.net.InetAddress;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether the clients of a site can go to others, by what one director knows. Pure.
 *
 * @param directors this one, and the peers that it hears from
 * @param weak addresses that the site may carry as drain, because nobody is better off
 */
record SiteMove(String site, List<Director> directors, SiteOrders orders, Set<InetAddress> weak) {
  static final String FORCE = "; --force does it anyway";

  /**
   * A director.
   *
   * @param name its address, or "this director"
   * @param site null: it has none, or is of a release without sites
   * @param announced as up or backup
   * @param inStep connections go both ways between it and this one
   */
  record Director(String name, @Nullable String site, Set<InetAddress> announced, boolean inStep) {
    Set<InetAddress> sharedWith(Director other) {
      return announced.stream().filter(other.announced::contains).collect(Collectors.toSet());
    }
  }

  /** Why the site cannot go as a whole; null: its addresses decide. */
  @Nullable String obstacle() {
    if (leaving().isEmpty()) {
      List<String> known =
          directors.stream()
              .map(Director::site)
              .filter(Objects::nonNull)
              .distinct()
              .sorted()
              .toList();
      return "no director of a site '"
          + site
          + "' is known here"
          + (known.isEmpty() ? "" : ", but of " + String.join(", ", known))
          + FORCE;
    }
    if (staying().isEmpty()) {
      return directors.stream()
              .map(Director::site)
              .filter(other -> !site.equals(other))
              .findFirst()
              .map(other ->
                  "site "
                      + other
                      + " is drained, and no other one is left for the clients: 'sluice undrain site "
                      + other
                      + "' first")
              .orElse(
                  "no director of another site is reachable: connection_sync needs a peer line"
                      + " for the directors of all sites, and 'sluice get peers' says why one is down")
          + FORCE;
    }
    return directors.stream()
        .filter(d -> !d.inStep)
        .findFirst()
        .map(d ->
            "connections are not in sync with " + d.name + ": 'sluice get peers' says why" + FORCE)
        .orElse(null);
  }

  /** The addresses that the site announces, and who takes their clients. */
  List<Announced> addresses() {
    return Stream.concat(
            leaving().stream().flatMap(d -> d.announced.stream()),
            weak.stream().filter(address -> move(address).obstacle() != null))
        .distinct()
        .map(this::move)
        .sorted(Comparator.comparing(Announced::address))
        .toList();
  }

  private Announced move(InetAddress address) {
    List<String> others =
        staying().stream().filter(d -> d.announced.contains(address)).map(Director::name).toList();
    return new Announced(
        Addresses.text(address),
        RouteState.DRAIN,
        others,
        others.isEmpty()
            ? "no director of another site announces it as up or backup, to a router" + FORCE
            : null);
  }

  /** Those of the site. */
  List<Director> leaving() {
    return directors.stream().filter(d -> site.equals(d.site)).toList();
  }

  /** Those of other sites that are not drained. */
  List<Director> staying() {
    return directors.stream()
        .filter(d -> d.site == null || !(site.equals(d.site) || orders.drained(d.site)))
        .toList();
  }
}
