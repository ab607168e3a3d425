package dev.sluice.director.handover;

import dev.sluice.director.plan.NameLookup;
import dev.sluice.lvs.ServiceTable;
import dev.sluice.sync.ServiceHealth.Server;
import dev.sluice.sync.ServiceHealth.Service;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What clients would lose if their services moved from one director to another. Pure. */
final class ServiceComparison {
  static final String THIS_DIRECTOR = "this director";
  private static final int NAMED = 3;

  private ServiceComparison() {}

  /** What the successor must have. Another site may have servers of its own. */
  enum Depth {
    /** Each service, with its quorum and a check result for the servers that it would use. */
    SERVICES,
    /** Also the servers that have connections. */
    CONNECTIONS,
    /** Also those that get new clients, and no other one. */
    SERVERS
  }

  /**
   * The losses, a sentence part each. A fault that both directors share is none.
   *
   * @param successor the name of the director that takes the services
   * @param depth how much of a service is compared
   */
  static List<String> losses(
      List<Service> leaving, String successor, ServiceIndex there, Depth depth, NameLookup names) {
    String place = successor.equals(THIS_DIRECTOR) ? "here" : "there";
    List<String> losses = new ArrayList<>();
    for (Service here : leaving) {
      String loss =
          here.forwarded() ? loss(here, there.get(here.key()), depth, place, names) : null;
      if (loss != null) {
        losses.add(successor + " " + loss);
      }
    }
    return losses;
  }

  private static @Nullable String loss(
      Service here, @Nullable Service there, Depth depth, String place, NameLookup names) {
    List<Server> living = here.servers().stream().filter(Server::up).toList();
    boolean same = depth == Depth.SERVERS && here.quorum();
    List<Server> busy =
        here.servers().stream().filter(s -> s.busy() || (same && s.up() && s.scheduled())).toList();
    if (there == null) {
      return here.quorum() || !busy.isEmpty() ? "has no service " + names.label(here.key()) : null;
    }
    if (!there.forwarded()) {
      return "cannot forward " + names.label(here.key());
    }
    if (here.quorum() && !there.quorum()) {
      String servers = lacking(living, there, place, names);
      return "has no quorum in "
          + names.label(here.key())
          + (servers == null ? "" : ": " + servers);
    }
    // A version that does not report its default route reports no server as scheduled either.
    if (same
        && there.unrouted()
        && !here.unrouted()
        && living.stream().anyMatch(Server::scheduled)) {
      return "has no working default route for the replies of " + names.label(here.key());
    }
    String servers = depth == Depth.SERVICES ? null : lacking(busy, there, place, names);
    if (servers != null) {
      return "would break connections of " + names.label(here.key()) + ": " + servers;
    }
    List<String> unknown = same ? onlyAtSuccessor(here, there, names) : List.of();
    if (!unknown.isEmpty()) {
      return "would send clients of "
          + names.label(here.key())
          + " to "
          + some(unknown, ", ")
          + ", which the other director does not have";
    }
    List<String> unchecked = unchecked(here, there, depth != Depth.SERVICES, names);
    return unchecked.isEmpty()
        ? null
        : "has no check result yet for " + some(unchecked, ", ") + " of " + names.label(here.key());
  }

  private static boolean hasClients(Server server) {
    return server.busy() && (server.up() || server.alive());
  }

  /** A drain keeps a server in the table of a director that does not reach it. */
  private static boolean isWorse(Server here, @Nullable Server there) {
    return there == null || (here.up() && !there.up()) || (here.alive() && !there.alive());
  }

  private static Map<ServiceTable.RealKey, Server> byKey(Service service) {
    Map<ServiceTable.RealKey, Server> all = new HashMap<>();
    service.servers().forEach(server -> all.put(server.key(), server));
    return all;
  }

  private static List<String> onlyAtSuccessor(Service here, Service there, NameLookup names) {
    Set<ServiceTable.RealKey> known =
        here.servers().stream().map(Server::key).collect(Collectors.toSet());
    return there.servers().stream()
        .filter(s -> s.scheduled() && !known.contains(s.key()))
        .map(s -> names.label(here.key(), s.key()))
        .toList();
  }

  /**
   * The servers that clients would depend on, and that the successor only presumes to be up, as
   * after a start or a reload: each one that it would schedule, unless the leaving director
   * presumes it, too.
   *
   * @param inherits also those with connections, or all if none has passed its checks there
   */
  private static List<String> unchecked(
      Service here, Service there, boolean inherits, NameLookup names) {
    boolean all = isProven(here) && !isProven(there);
    Set<ServiceTable.RealKey> needed =
        here.servers().stream()
            .filter(server -> inherits && ((all && server.up()) || hasClients(server)))
            .map(Server::key)
            .collect(Collectors.toSet());
    Set<ServiceTable.RealKey> presumed =
        here.servers().stream()
            .filter(Server::presumed)
            .map(Server::key)
            .collect(Collectors.toSet());
    return there.servers().stream()
        .filter(Server::presumed)
        .filter(s ->
            needed.contains(s.key())
                || (here.quorum() && s.scheduled() && !presumed.contains(s.key())))
        .map(server -> names.label(here.key(), server.key()))
        .toList();
  }

  /**
   * Whether a server with clients is down or untried at the successor; one that it lacks does not
   * count.
   */
  static boolean usesDown(Service here, @Nullable Service there) {
    Map<ServiceTable.RealKey, Server> theirs = there == null ? Map.of() : byKey(there);
    return here.servers().stream()
        .filter(server -> hasClients(server) || (server.up() && server.scheduled()))
        .anyMatch(server -> {
          Server other = theirs.get(server.key());
          return other != null && (other.presumed() || isWorse(server, other));
        });
  }

  /** Whether the successor would schedule a server that is down here, before a check of its own. */
  static boolean presumesDown(Service here, @Nullable Service there) {
    Set<ServiceTable.RealKey> down =
        here.servers().stream()
            .filter(server -> !server.up())
            .map(Server::key)
            .collect(Collectors.toSet());
    return there != null
        && there.servers().stream()
            .anyMatch(s -> s.presumed() && s.scheduled() && down.contains(s.key()));
  }

  private static boolean isProven(Service service) {
    return service.servers().stream().anyMatch(server -> server.up() && !server.presumed());
  }

  /** Those of some servers that are missing or down at the successor; null: none is. */
  private static @Nullable String lacking(
      List<Server> some, Service there, String place, NameLookup names) {
    Map<ServiceTable.RealKey, Server> theirs = byKey(there);
    List<String> all =
        some.stream()
            .filter(server -> isWorse(server, theirs.get(server.key())))
            .map(s ->
                names.label(there.key(), s.key())
                    + (theirs.containsKey(s.key()) ? " is down " : " is missing ")
                    + place)
            .toList();
    return all.isEmpty() ? null : some(all, ", ");
  }

  /** The first few of a list, and the number of the others. */
  static String some(List<String> all, String separator) {
    return all.size() <= NAMED
        ? String.join(separator, all)
        : String.join(separator, all.subList(0, NAMED)) + " and " + (all.size() - NAMED) + " more";
  }
}
