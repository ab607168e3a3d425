package dev.sluice.cli.simulate;

import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.VipConflictFinder;
import dev.sluice.sim.preview.VrrpTimeline;
import dev.sluice.sim.preview.VrrpTimeline.Line;
import dev.sluice.sim.preview.VrrpTimeline.Period;
import dev.sluice.sim.preview.VrrpTopology;
import dev.sluice.sim.preview.VrrpTopology.Instance;
import dev.sluice.sim.preview.VrrpTopology.VirtualRouter;
import io.avaje.json.JsonWriter;
import io.avaje.json.stream.JsonStream;
import java.io.StringWriter;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Formats the result of a VRRP simulation for {@code sluice simulate}, as text or as JSON. The
 * report lists the routers, the events and state changes, the master of each virtual router over
 * time, the connections, and warnings.
 */
final class VrrpSimulationReport {
  private static final double NANOS_PER_MILLI = 1e6;

  private final VrrpTopology group;
  private final VrrpTimeline timeline;
  private final VipConflictFinder addresses;
  private final SimulatedConnectionReport connections;
  private final List<String> warnings;

  VrrpSimulationReport(
      VrrpTopology group, VrrpTimeline timeline, SimulatedConnectionReport connections) {
    this.group = group;
    this.connections = connections;
    this.timeline = timeline;
    this.addresses = new VipConflictFinder(group, timeline);
    this.warnings =
        Stream.concat(addresses.warnings().stream(), timeline.warnings().stream()).toList();
  }

  /**
   * Returns whether, at the end of the run, each virtual router has exactly one master and each
   * address is on exactly one router.
   */
  boolean isHealthyAtEnd() {
    for (int v = 0; v < timeline.virtualRouters().size(); v++) {
      if (timeline.mastersAtEnd(v).size() != 1) {
        return false;
      }
    }
    return addresses.good();
  }

  String text() {
    StringBuilder text = new StringBuilder();
    text.append(routers()).append('\n').append(events()).append('\n').append(masters());
    text.append(connections.text());
    if (warnings.isEmpty()) {
      text.append("\nno warnings\n");
    } else {
      text.append("\nwarnings\n");
      warnings.forEach(warning -> text.append("  ").append(warning).append('\n'));
    }
    return text.toString();
  }

  private String routers() {
    TextTable table = new TextTable("");
    for (int router = 0; router < group.size(); router++) {
      for (Instance instance : group.instances(router)) {
        table.row(
            name(router),
            instance.name(),
            "vrid " + instance.config().virtualRouterId(),
            instance.config().interfaceName() == null ? "-" : instance.config().interfaceName(),
            Addresses.text(instance.address()),
            "priority "
                + instance.settings().priority()
                + (instance.settings().preempt() ? "" : ", nopreempt"));
      }
    }
    return table.text();
  }

  private String events() {
    TextTable table = new TextTable("");
    for (Line line : timeline.lines()) {
      switch (line) {
        case Line.Happened(long at, String words) -> table.row(timeColumn(at), "*", words);
        case Line.Changed(long at, Instance instance, var from, var to, String cause) ->
            table.row(
                timeColumn(at),
                instance.name(),
                name(instance.router()) + " " + from + " -> " + to + ": " + cause);
      }
    }
    return table.text();
  }

  private String masters() {
    TextTable table = new TextTable("  ");
    for (int v = 0; v < timeline.virtualRouters().size(); v++) {
      VirtualRouter virtualRouter = timeline.virtualRouters().get(v);
      table.heading(
          virtualRouter.name()
              + " (vrid "
              + virtualRouter.virtualRouterId()
              + ", "
              + virtualRouter.link()
              + ")");
      List<Period> periods = timeline.periods(v);
      for (int i = 0; i < periods.size(); i++) {
        Period period = periods.get(i);
        String span = timeColumn(period.fromNanos()) + " - " + timeColumn(period.untilNanos());
        if (period.masters().isEmpty()) {
          table.row(
              span,
              "nobody",
              (i == 0 ? "" : "outage ") + VrrpTimeline.millis(period.nanos()) + " ms");
        } else {
          table.row(span, String.join(" and ", names(period.masters())));
        }
      }
    }
    return table.text();
  }

  /**
   * Formats a time as seconds, right-aligned for a column with up to four digits before the point.
   */
  static String timeColumn(long nanos) {
    return String.format(Locale.ROOT, "%8.3f s", nanos / 1e9);
  }

  private String name(int router) {
    return group.name(router);
  }

  private List<String> names(Collection<Integer> routers) {
    return routers.stream().map(this::name).toList();
  }

  String json() {
    var text = new StringWriter();
    try (JsonWriter json =
        JsonStream.builder().serializeNulls(true).serializeEmpty(true).build().writer(text)) {
      json.beginObject();
      json.name("routers");
      json.beginArray();
      for (int router = 0; router < group.size(); router++) {
        router(json, router);
      }
      json.endArray();
      json.name("events");
      json.beginArray();
      timeline.lines().forEach(line -> event(json, line));
      json.endArray();
      json.name("instances");
      json.beginArray();
      for (int v = 0; v < timeline.virtualRouters().size(); v++) {
        writeVirtualRouter(json, v);
      }
      json.endArray();
      connections.json(json);
      strings(json, "warnings", warnings);
      json.name("ok");
      json.value(isHealthyAtEnd());
      json.endObject();
    }
    return text.toString();
  }

  private void router(JsonWriter json, int router) {
    json.beginObject();
    json.name("name");
    json.value(name(router));
    json.name("instances");
    json.beginArray();
    for (Instance instance : group.instances(router)) {
      json.beginObject();
      json.name("name");
      json.value(instance.name());
      json.name("vrid");
      json.value(instance.config().virtualRouterId());
      json.name("interface");
      json.value(instance.config().interfaceName());
      json.name("address");
      json.value(Addresses.uncompressedText(instance.address()));
      json.name("priority");
      json.value(instance.settings().priority());
      json.endObject();
    }
    json.endArray();
    json.endObject();
  }

  private void event(JsonWriter json, Line line) {
    json.beginObject();
    json.name("at_ms");
    json.value(line.atNanos() / NANOS_PER_MILLI);
    switch (line) {
      case Line.Happened(long _, String words) -> {
        json.name("happened");
        json.value(words);
      }
      case Line.Changed(long _, Instance instance, var from, var to, String cause) -> {
        json.name("router");
        json.value(name(instance.router()));
        json.name("instance");
        json.value(instance.name());
        json.name("from");
        json.value(from.name());
        json.name("to");
        json.value(to.name());
        json.name("cause");
        json.value(cause);
      }
    }
    json.endObject();
  }

  private void writeVirtualRouter(JsonWriter json, int v) {
    VirtualRouter virtualRouter = timeline.virtualRouters().get(v);
    json.beginObject();
    json.name("name");
    json.value(virtualRouter.name());
    json.name("vrid");
    json.value(virtualRouter.virtualRouterId());
    json.name("family");
    json.value("ipv" + virtualRouter.family());
    json.name("link");
    json.value(virtualRouter.link());
    json.name("masters");
    json.beginArray();
    for (Period period : timeline.periods(v)) {
      json.beginObject();
      json.name("from_ms");
      json.value(period.fromNanos() / NANOS_PER_MILLI);
      json.name("until_ms");
      json.value(period.untilNanos() / NANOS_PER_MILLI);
      strings(json, "routers", names(period.masters()));
      json.endObject();
    }
    json.endArray();
    json.name("outage_ms");
    json.value(timeline.outages(v).stream().mapToLong(Period::nanos).sum() / NANOS_PER_MILLI);
    json.name("longest_outage_ms");
    json.value(
        timeline.outages(v).stream().mapToLong(Period::nanos).max().orElse(0) / NANOS_PER_MILLI);
    json.name("two_masters_ms");
    json.value(
        timeline.periods(v).stream()
                .filter(period -> period.masters().size() > 1)
                .mapToLong(Period::nanos)
                .sum()
            / NANOS_PER_MILLI);
    strings(json, "master", names(timeline.mastersAtEnd(v)));
    json.endObject();
  }

  private static void strings(JsonWriter json, String name, List<String> values) {
    json.name(name);
    json.beginArray();
    values.forEach(json::value);
    json.endArray();
  }
}
