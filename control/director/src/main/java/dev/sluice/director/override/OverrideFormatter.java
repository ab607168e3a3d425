package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.ServiceAndServerNames;
import dev.sluice.director.plan.ServiceIds;
import dev.sluice.linux.ObjectNames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes runtime overrides, and the differences between two versions of the services, as
 * messages for the operator, such as "web1 of shop has weight 5 instead of 1". A runtime override
 * is a change made by a command, such as a drain, that takes precedence over the configuration
 * file.
 *
 * <p>The messages appear in the responses to commands, in the event log, and in the report of a
 * reload. This class has no state.
 */
public final class OverrideFormatter {
  private OverrideFormatter() {}

  /**
   * Returns a short message for each difference between two sets of services. A service that is the
   * same object in both is skipped without comparing it.
   */
  @SuppressWarnings("ReferenceEquality") // comparing ten thousand services by value is too slow
  public static List<String> describeDifferences(
      Map<VirtualServer.Key, VirtualServer> before, Map<VirtualServer.Key, VirtualServer> after) {
    var found = new ArrayList<String>();
    before.forEach((key, service) -> {
      VirtualServer current = after.get(key);
      if (current == null) {
        found.add(ServiceSelectors.label(service) + " is removed");
      } else if (current != service) {
        found.addAll(describeDifferences(service, current));
      }
    });
    after.values().stream()
        .filter(service -> !before.containsKey(service.key()))
        .forEach(service -> found.add(ServiceSelectors.label(service) + " is added"));
    return found;
  }

  private static List<String> describeDifferences(VirtualServer before, VirtualServer after) {
    // Servers that are equal and at the same position need no name, which is slow to build.
    List<RealServer> left = new ArrayList<>();
    List<RealServer> right = new ArrayList<>();
    for (int i = 0; i < Math.max(before.realServers().size(), after.realServers().size()); i++) {
      RealServer a = i < before.realServers().size() ? before.realServers().get(i) : null;
      RealServer b = i < after.realServers().size() ? after.realServers().get(i) : null;
      if (a != null && !a.equals(b)) {
        left.add(a);
      }
      if (b != null && !b.equals(a)) {
        right.add(b);
      }
    }
    Map<String, RealServer> old = byName(left);
    Map<String, RealServer> current = byName(right);
    var found = new ArrayList<String>();
    old.forEach((name, server) -> {
      String change = describeServerChange(server, current.get(name));
      if (!change.isEmpty()) {
        found.add(
            ServiceSelectors.label(server)
                + " of "
                + ServiceSelectors.label(before)
                + " "
                + change);
      }
    });
    current.forEach((name, server) -> {
      if (!old.containsKey(name)) {
        found.add(
            ServiceSelectors.label(server)
                + " of "
                + ServiceSelectors.label(before)
                + " is added with weight "
                + server.weight());
      }
    });
    if (found.isEmpty() && !before.equals(after)) {
      found.add(ServiceSelectors.label(before) + " has other settings");
    }
    return found;
  }

  private static Map<String, RealServer> byName(List<RealServer> reals) {
    var servers = new LinkedHashMap<String, RealServer>();
    reals.forEach(r -> servers.put(ServiceSelectors.serverId(r), r));
    return servers;
  }

  private static String describeServerChange(RealServer before, @Nullable RealServer after) {
    if (after == null) {
      return "is removed";
    }
    var parts = new ArrayList<String>();
    boolean selfReportsWeight = after.checkers().stream().anyMatch(c -> c.reporter() != null);
    if (selfReportsWeight
        && (before.replacedWeight() == null) != (after.replacedWeight() == null)) {
      parts.add(
          after.replacedWeight() == null
              ? "uses its self-reported weight again"
              : "has weight " + after.weight() + ", overriding its self-reported weight");
    } else if (before.weight() != after.weight()) {
      parts.add("has weight " + after.weight() + " instead of " + before.weight());
    }
    AdminState admin = after.admin();
    if (admin != before.admin()) {
      parts.add(
          admin == null
              ? "gets new connections again"
                  + (after.healthChecks().isEmpty() ? "" : " once a check passes")
              : switch (admin) {
                case DRAIN -> "gets no new connections";
                case MAINTENANCE -> "gets no new connections, and is not checked";
                // The deadline of a drain has passed. ENDED resets the server's connections, and
                // LEFT takes the server out of the data plane's table.
                case ENDED, LEFT -> "is removed: its deadline has passed";
              });
    }
    return String.join(", and ", parts);
  }

  /**
   * Returns the labels of the services and servers that have an override but are not among the
   * given services.
   */
  public static Stream<String> absentTargets(
      RuntimeOverrides overrides, Map<VirtualServer.Key, VirtualServer> baseServices) {
    return Stream.concat(
            overrides.all().stream().filter(o -> !overrides.hasTarget(o, baseServices)),
            overrides.compact().retain(d -> !overrides.hasTarget(d, baseServices)).overrides())
        .map(o -> targetLabel(o, baseServices));
  }

  /**
   * Returns a sentence for each part of the configuration file that an override currently
   * supersedes, with the command that removes the override.
   */
  public static List<String> describeOverridden(
      RuntimeOverrides overrides, Map<VirtualServer.Key, VirtualServer> baseServices) {
    var lines = new ArrayList<String>();
    for (ServiceOverride o : overrides.all()) {
      VirtualServer service = baseServices.get(ServiceSelectors.parseServiceId(o.service()));
      if (service == null) {
        continue;
      }
      String real = o.real();
      if (real == null) {
        lines.add(
            ServiceSelectors.label(service)
                + (o.removed()
                    ? " stays removed"
                    : o.added() ? " stays as it was added" : " stays drained")
                + ", overriding the file; '"
                + undoCommand(o, !o.added() && !o.removed())
                + "' removes the override");
        continue;
      }
      RealServer server = byName(service.realServers()).get(real);
      String description = describeOverride(o, server);
      if (server != null && !description.isEmpty()) {
        Integer weight = o.weight();
        boolean onlyDrained = !o.removed() && (weight == null || weight == server.weight());
        lines.add(
            ServiceSelectors.label(server)
                + " of "
                + ServiceSelectors.label(service)
                + " "
                + description
                + "; '"
                + undoCommand(o, onlyDrained)
                + "' removes the override");
      }
    }
    overrides
        .compact()
        .retain(drain -> drain.selectsAny(baseServices.values()))
        .overrides()
        .forEach(o ->
            lines.add(
                "%s %s; '%s' removes the override"
                    .formatted(
                        targetLabel(o, baseServices),
                        "drain".equals(o.admin()) ? "stays drained" : "stays in maintenance",
                        undoCommand(o, true))));
    return lines;
  }

  private static String describeOverride(ServiceOverride o, @Nullable RealServer server) {
    if (server == null) {
      return "";
    }
    if (o.removed()) {
      return "stays removed";
    }
    Integer weight = o.weight();
    Integer inFile = o.fileWeight();
    String weightText =
        weight == null || weight == server.weight() || (inFile != null && inFile != server.weight())
            ? ""
            : "keeps weight " + weight + ", and the file has " + server.weight();
    String admin = o.admin();
    return admin == null
        ? weightText
        : (weightText.isEmpty() ? "" : weightText + "; it ")
            + (admin.equals("drain") ? "stays drained" : "stays in maintenance");
  }

  /**
   * Returns the label of an override's service or server, with the names that it has in the given
   * services.
   */
  public static String targetLabel(
      ServiceOverride o, Map<VirtualServer.Key, VirtualServer> services) {
    if (o.service().equals(ServiceOverride.ALL_SERVICES)) {
      return o.labelInAllServices();
    }
    String real = o.real();
    ServiceAndServerNames names =
        ServiceAndServerNames.of(
            services.get(ServiceIds.service(o.service())),
            real == null ? null : ServiceIds.server(real));
    String service = ObjectNames.label(names.service(), o.service());
    return real == null
        ? service
        : ObjectNames.label(o.name() == null ? names.real() : o.name(), real) + " of " + service;
  }

  private static String undoCommand(ServiceOverride o, boolean onlyDrained) {
    return (onlyDrained ? "sluice undrain " : "sluice reset ") + o.commandArguments();
  }

  /**
   * Returns a short message for each drain deadline that is new or was lifted, saying what happens
   * to the connections.
   */
  public static List<String> deadlineChanges(
      RuntimeOverrides before,
      RuntimeOverrides after,
      Map<VirtualServer.Key, VirtualServer> baseServices) {
    Function<ServiceOverride, String> name =
        o ->
            targetLabel(
                o,
                !o.service().equals(ServiceOverride.ALL_SERVICES)
                        && after.added().containsKey(ServiceIds.service(o.service()))
                    ? after.added()
                    : baseServices);
    var found = new ArrayList<String>();
    Set<ServiceOverride> earlier = new LinkedHashSet<>(before.redacted());
    List<ServiceOverride> later = after.redacted();
    for (ServiceOverride o : later) {
      Then then = o.then();
      if (then != null && !earlier.contains(o)) {
        found.add(
            "connections to "
                + name.apply(o)
                + switch (then) {
                  case KEEP -> " are left open at the deadline, ";
                  case RESET -> " are reset at ";
                  case DROP -> " are dropped at ";
                }
                + o.deadline());
      }
    }
    // A repeated drain replaces the first one, so a drain without a deadline lifts an earlier
    // deadline.
    Set<List<String>> unlimited = new HashSet<>();
    for (ServiceOverride o : later) {
      if (o.then() == null && "drain".equals(o.admin())) {
        unlimited.add(List.of(o.service(), String.valueOf(o.real())));
      }
    }
    for (ServiceOverride o : earlier) {
      if (o.then() != null
          && o.then() != Then.KEEP
          && unlimited.contains(List.of(o.service(), String.valueOf(o.real())))) {
        found.add("connections to " + name.apply(o) + " no longer end at " + o.deadline());
      }
    }
    return found;
  }
}
