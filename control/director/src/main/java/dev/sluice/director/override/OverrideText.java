package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.AdminState;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.event.ServerNames;
import dev.sluice.director.plan.ServiceIds;
import dev.sluice.linux.ObjectNames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Changes of services in words. */
public final class OverrideText {
  private OverrideText() {}

  /** What is different, a sentence part each. What is equal is the same object. */
  @SuppressWarnings("ReferenceEquality") // comparing ten thousand services would take longer
  public static List<String> differences(
      Map<VirtualServer.Key, VirtualServer> before, Map<VirtualServer.Key, VirtualServer> after) {
    var found = new ArrayList<String>();
    before.forEach((key, service) -> {
      VirtualServer now = after.get(key);
      if (now == null) {
        found.add(ServiceNames.label(service) + " is removed");
      } else if (now != service) {
        found.addAll(differences(service, now));
      }
    });
    after.values().stream()
        .filter(service -> !before.containsKey(service.key()))
        .forEach(service -> found.add(ServiceNames.label(service) + " is added"));
    return found;
  }

  private static List<String> differences(VirtualServer before, VirtualServer after) {
    Map<String, RealServer> old = byName(before);
    Map<String, RealServer> now = byName(after);
    var found = new ArrayList<String>();
    old.forEach((name, server) -> {
      String change = difference(server, now.get(name));
      if (!change.isEmpty()) {
        found.add(ServiceNames.label(server) + " of " + ServiceNames.label(before) + " " + change);
      }
    });
    now.forEach((name, server) -> {
      if (!old.containsKey(name)) {
        found.add(
            ServiceNames.label(server)
                + " of "
                + ServiceNames.label(before)
                + " is added with weight "
                + server.weight());
      }
    });
    if (found.isEmpty() && !before.equals(after)) {
      found.add(ServiceNames.label(before) + " has other settings");
    }
    return found;
  }

  private static Map<String, RealServer> byName(VirtualServer service) {
    var servers = new LinkedHashMap<String, RealServer>();
    service.realServers().forEach(r -> servers.put(ServiceNames.of(r), r));
    return servers;
  }

  private static String difference(RealServer before, @Nullable RealServer after) {
    if (after == null) {
      return "is removed";
    }
    var parts = new ArrayList<String>();
    boolean reports = after.checkers().stream().anyMatch(c -> c.reporter() != null);
    if (reports && (before.replacedWeight() == null) != (after.replacedWeight() == null)) {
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
                case ENDED, LEFT -> "is removed: its deadline has passed";
              });
    }
    return String.join(", and ", parts);
  }

  /** The objects that have an override and are not in a file. */
  public static Stream<String> absent(
      Overrides overrides, Map<VirtualServer.Key, VirtualServer> file) {
    return overrides.all().stream()
        .filter(o -> !overrides.concerns(o, file))
        .map(o -> name(o, file));
  }

  /** The lines of the file that do not count now, a sentence each. */
  public static List<String> overridden(
      Overrides overrides, Map<VirtualServer.Key, VirtualServer> file) {
    var lines = new ArrayList<String>();
    for (ServiceOverride o : overrides.all()) {
      VirtualServer service = file.get(ServiceNames.key(o.service()));
      if (service == null) {
        continue;
      }
      String real = o.real();
      if (real == null) {
        lines.add(
            ServiceNames.label(service)
                + (o.removed()
                    ? " stays removed"
                    : o.added() ? " stays as it was added" : " stays drained")
                + ", overriding the file; '"
                + remedy(o, !o.added() && !o.removed())
                + "' removes the override");
        continue;
      }
      RealServer server = byName(service).get(real);
      String what = what(o, server);
      if (server != null && !what.isEmpty()) {
        Integer weight = o.weight();
        boolean onlyDrained = !o.removed() && (weight == null || weight == server.weight());
        lines.add(
            ServiceNames.label(server)
                + " of "
                + ServiceNames.label(service)
                + " "
                + what
                + "; '"
                + remedy(o, onlyDrained)
                + "' removes the override");
      }
    }
    return lines;
  }

  private static String what(ServiceOverride o, @Nullable RealServer server) {
    if (server == null) {
      return "";
    }
    if (o.removed()) {
      return "stays removed";
    }
    Integer weight = o.weight();
    String of =
        weight == null || weight == server.weight()
            ? ""
            : "keeps weight " + weight + ", and the file has " + server.weight();
    String admin = o.admin();
    return admin == null
        ? of
        : (of.isEmpty() ? "" : of + "; it ")
            + (admin.equals("drain") ? "stays drained" : "stays in maintenance");
  }

  /** The object of an override, with the names that it has among these services. */
  public static String name(ServiceOverride o, Map<VirtualServer.Key, VirtualServer> services) {
    String real = o.real();
    ServerNames names =
        ServerNames.of(
            services.get(ServiceIds.service(o.service())),
            real == null ? null : ServiceIds.server(real));
    String service = ObjectNames.label(names.service(), o.service());
    return real == null
        ? service
        : ObjectNames.label(o.name() == null ? names.real() : o.name(), real) + " of " + service;
  }

  private static String remedy(ServiceOverride o, boolean onlyDrained) {
    return (onlyDrained ? "sluice undrain " : "sluice reset ") + o.words();
  }

  /** New and ended deadlines, and what happens then, a sentence part each. */
  public static List<String> deadlines(
      Overrides before, Overrides after, Map<VirtualServer.Key, VirtualServer> file) {
    Function<ServiceOverride, String> name =
        o ->
            name(
                o,
                after.added().containsKey(ServiceIds.service(o.service())) ? after.added() : file);
    var found = new ArrayList<String>();
    for (ServiceOverride o : after.all()) {
      Then then = o.then();
      if (then != null && !before.all().contains(o)) {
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
    // A repeated drain replaces the first one.
    Set<List<String>> unlimited = new HashSet<>();
    for (ServiceOverride o : after.all()) {
      if (o.then() == null && "drain".equals(o.admin())) {
        unlimited.add(List.of(o.service(), String.valueOf(o.real())));
      }
    }
    for (ServiceOverride o : before.all()) {
      if (o.then() != null
          && o.then() != Then.KEEP
          && unlimited.contains(List.of(o.service(), String.valueOf(o.real())))) {
        found.add("connections to " + name.apply(o) + " no longer end at " + o.deadline());
      }
    }
    return found;
  }
}
