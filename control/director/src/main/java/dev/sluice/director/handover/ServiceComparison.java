package dev.sluice.director.handover;

import dev.sluice.director.handover.Difference.Kind;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.lvs.ServiceTable.RealKey;
import dev.sluice.sync.ServiceHealth.Server;
import dev.sluice.sync.ServiceHealth.Service;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The part of a {@link Comparison} that is about one service and its servers. */
final class ServiceComparison {
  private static final String UNCHECKED = "has no check result yet for %2$s of %1$s";

  private final Service here;
  private final Standing successor;
  private final boolean sameSite;
  private final NameLookup names;
  private final @Nullable Service there;
  private final Map<RealKey, Server> ours = new HashMap<>();
  private final Map<RealKey, Server> theirs = new HashMap<>();

  private ServiceComparison(Service here, Standing from, Standing to, NameLookup names) {
    this.here = here;
    this.successor = to;
    this.sameSite = Objects.equals(from.site(), to.site());
    this.names = names;
    this.there = Objects.requireNonNull(to.services()).get(here.key());
    here.servers().forEach(server -> ours.put(server.key(), server));
    if (there != null) {
      there.servers().forEach(server -> theirs.put(server.key(), server));
    }
  }

  /** The worst loss of a service of {@code from}, and a doubt; either may be missing. */
  static List<Difference> of(Service service, Standing from, Standing to, NameLookup names) {
    if (!service.forwarded()) {
      return List.of();
    }
    var comparison = new ServiceComparison(service, from, to, names);
    List<Difference> found = new ArrayList<>();
    Optional.ofNullable(comparison.loss()).ifPresent(found::add);
    if (service.servers().stream().anyMatch(comparison::isInDoubt)) {
      found.add(
          new Difference(Kind.DOUBT, "a server has another state here than on " + from.name()));
    }
    return found;
  }

  private @Nullable Difference loss() {
    if (names.addressesOf(here.key()).stream().anyMatch(successor.election().lacking()::contains)) {
      Difference loss = loss(Kind.SERVICE, "lacks the address of %s in virtual_ipaddress", "");
      return new Difference(loss.kind(), loss.text(), "; add it and reload");
    }
    if (there == null) {
      boolean used = here.quorum() || here.servers().stream().anyMatch(Server::busy);
      // A firewall mark that we do not know may belong to other addresses.
      boolean unsure = here.key().mark() != 0 && successor.isLocal();
      return used ? loss(unsure ? Kind.SERVER : Kind.SERVICE, "has no service %s", "") : null;
    }
    if (!there.forwarded()) {
      return loss(Kind.FORWARDING, "cannot forward %s", "");
    }
    if (here.quorum() && !there.quorum()) {
      String down = worseThere(Server::up);
      return loss(Kind.QUORUM, "has no quorum in %s%s", down.isEmpty() ? "" : ": " + down);
    }
    boolean unproven = here.quorum() && Standing.isProven(here) && !Standing.isProven(there);
    String unchecked = list(there, s -> s.presumed() && (unproven || isNeededChecked(s)));
    if (!unchecked.isEmpty()) {
      return loss(unproven ? Kind.QUORUM : Kind.SERVER, UNCHECKED, unchecked);
    }
    // Within a site, an idle server may get a client before the move.
    boolean alike = sameSite && here.quorum();
    // A version that does not report its default route reports no server as scheduled either.
    if (alike
        && there.unrouted()
        && !here.unrouted()
        && here.servers().stream().anyMatch(ServiceComparison::getsClients)) {
      return loss(Kind.SERVER, "has no working default route for the replies of %s", "");
    }
    String broken = worseThere(s -> s.busy() || (alike && getsClients(s)));
    if (!broken.isEmpty()) {
      Kind kind = sameSite ? Kind.SERVER : Kind.REMOTE_SERVER;
      return loss(kind, "would break connections of %s: %s", broken);
    }
    String extra = list(there, s -> alike && s.scheduled() && !ours.containsKey(s.key()));
    if (!extra.isEmpty()) {
      String text = "would send clients of %s to %s, which the other director does not have";
      return loss(Kind.SERVER, text, extra);
    }
    String inherited = list(there, s -> s.presumed() && hasClients(ours.get(s.key())));
    return inherited.isEmpty() ? null : loss(Kind.REMOTE_SERVER, UNCHECKED, inherited);
  }

  /** A service without its quorum serves only some clients, so no loss of it is a whole one. */
  private Difference loss(Kind kind, String format, String servers) {
    return new Difference(
        here.quorum() || kind == Kind.REMOTE_SERVER ? kind : Kind.SERVER,
        successor.name() + " " + format.formatted(names.label(here.key()), servers));
  }

  /** Whether clients would depend on a server of the successor, unless they run that risk now. */
  private boolean isNeededChecked(Server server) {
    Server old = ours.get(server.key());
    return (sameSite && hasClients(old))
        || (here.quorum() && server.scheduled() && (old == null || !old.presumed()));
  }

  private boolean isInDoubt(Server server) {
    Server other = theirs.get(server.key());
    if (other == null) {
      return false;
    }
    return (hasClients(server) || getsClients(server))
        ? other.presumed() || isWorseThere(server)
        : !server.up() && other.presumed() && other.scheduled();
  }

  private static boolean getsClients(Server server) {
    return server.up() && server.scheduled();
  }

  private static boolean hasClients(@Nullable Server server) {
    return server != null && server.busy() && (server.up() || server.alive());
  }

  /** A drain keeps a server in the table of a director that does not reach it. */
  private boolean isWorseThere(Server server) {
    Server other = theirs.get(server.key());
    return other == null || (server.up() && !other.up()) || (server.alive() && !other.alive());
  }

  /** Names those of some servers that are missing or down at the successor; empty: none is. */
  private String worseThere(Predicate<Server> which) {
    String place = successor.isLocal() ? "here" : "there";
    return Objections.some(
        here.servers().stream()
            .filter(which.and(this::isWorseThere))
            .map(s ->
                label(s) + (theirs.containsKey(s.key()) ? " is down " : " is missing ") + place)
            .toList(),
        ", ");
  }

  private String list(Service service, Predicate<Server> which) {
    return Objections.some(
        service.servers().stream().filter(which).map(this::label).toList(), ", ");
  }

  private String label(Server server) {
    return names.label(here.key(), server.key());
  }
}
