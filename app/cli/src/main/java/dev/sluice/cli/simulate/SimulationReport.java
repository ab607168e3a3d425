package dev.sluice.cli.simulate;

import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.AddressConflicts;
import dev.sluice.sim.preview.Timeline;
import dev.sluice.sim.preview.Timeline.Line;
import dev.sluice.sim.preview.Timeline.Period;
import dev.sluice.sim.preview.VrrpGroup;
import dev.sluice.sim.preview.VrrpGroup.Instance;
import dev.sluice.sim.preview.VrrpGroup.VirtualRouter;
import io.avaje.json.JsonWriter;
import io.avaje.json.stream.JsonStream;
import java.io.StringWriter;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** The result in words, and as JSON. */
final class SimulationReport {
  private static final double MILLI = 1e6;

  private final VrrpGroup group;
  private final Timeline timeline;
  private final AddressConflicts addresses;
  private final ConnectionReport connections;
  private final List<String> warnings;

  SimulationReport(VrrpGroup group, Timeline timeline, ConnectionReport connections) {
    this.group = group;
    this.connections = connections;
    this.timeline = timeline;
    this.addresses = new AddressConflicts(group, timeline);
    this.warnings =
        Stream.concat(addresses.warnings().stream(), timeline.warnings().stream()).toList();
  }

  /** Whether each virtual router has exactly one master at the end, and each address one router. */
  boolean good() {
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
        case Line.Happened(long at, String words) -> table.row(column(at), "*", words);
        case Line.Changed(long at, Instance instance, var from, var to, String cause) ->
            table.row(
                column(at),
                instance.name(),
                name(instance.router()) + " " + from + " -> " + to + ": " + cause);
      }
    }
    return table.text();
  }

  private String masters() {
    TextTable table = new TextTable("  ");
    for (int v = 0; v < timeline.virtualRouters().size(); v++) {
      VirtualRouter one = timeline.virtualRouters().get(v);
      table.heading(one.name() + " (vrid " + one.virtualRouterId() + ", " + one.link() + ")");
      List<Period> periods = timeline.periods(v);
      for (int i = 0; i < periods.size(); i++) {
        Period period = periods.get(i);
        String span = column(period.fromNanos()) + " - " + column(period.untilNanos());
        if (period.masters().isEmpty()) {
          table.row(
              span, "nobody", (i == 0 ? "" : "outage ") + Timeline.millis(period.nanos()) + " ms");
        } else {
          table.row(span, String.join(" and ", names(period.masters())));
        }
      }
    }
    return table.text();
  }

  /** Seconds for a column of their own: right-aligned up to four digits. */
  static String column(long nanos) {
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
        virtual(json, v);
      }
      json.endArray();
      connections.json(json);
      strings(json, "warnings", warnings);
      json.name("ok");
      json.value(good());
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
      json.value(Addresses.kept(instance.address()));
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
    json.value(line.atNanos() / MILLI);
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

  private void virtual(JsonWriter json, int v) {
    VirtualRouter one = timeline.virtualRouters().get(v);
    json.beginObject();
    json.name("name");
    json.value(one.name());
    json.name("vrid");
    json.value(one.virtualRouterId());
    json.name("family");
    json.value("ipv" + one.family());
    json.name("link");
    json.value(one.link());
    json.name("masters");
    json.beginArray();
    for (Period period : timeline.periods(v)) {
      json.beginObject();
      json.name("from_ms");
      json.value(period.fromNanos() / MILLI);
      json.name("until_ms");
      json.value(period.untilNanos() / MILLI);
      strings(json, "routers", names(period.masters()));
      json.endObject();
    }
    json.endArray();
    json.name("outage_ms");
    json.value(timeline.outages(v).stream().mapToLong(Period::nanos).sum() / MILLI);
    json.name("longest_outage_ms");
    json.value(timeline.outages(v).stream().mapToLong(Period::nanos).max().orElse(0) / MILLI);
    json.name("two_masters_ms");
    json.value(
        timeline.periods(v).stream()
                .filter(period -> period.masters().size() > 1)
                .mapToLong(Period::nanos)
                .sum()
            / MILLI);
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
