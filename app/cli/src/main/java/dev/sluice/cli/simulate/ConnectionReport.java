package dev.sluice.cli.simulate;

import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.ConnectionCount;
import dev.sluice.sim.preview.ConnectionCount.Break;
import dev.sluice.sim.preview.ConnectionCount.Fate;
import dev.sluice.sim.world.SteadyClients;
import io.avaje.json.JsonWriter;
import java.util.List;

/** What became of the connections of one run, in words and as JSON. */
public record ConnectionReport(List<ConnectionCount> counts, List<String> omitted) {

  /** A paragraph that begins with an empty line; nothing for files without services. */
  public String text() {
    if (counts.isEmpty() && omitted.isEmpty()) {
      return "";
    }
    var text = new StringBuilder("\nconnections");
    text.append(counts.isEmpty() ? "\n" : " (" + SteadyClients.EACH + " clients a service)\n");
    for (ConnectionCount count : counts) {
      text.append(
          "  %s: %d kept%s, %d reset, %d lost\n"
              .formatted(
                  Addresses.text(count.address()),
                  count.count(Fate.KEPT),
                  count.moved() == 0 ? "" : " (" + count.moved() + " through a change of director)",
                  count.count(Fate.RESET),
                  count.count(Fate.LOST)));
      var breaks = new TextTable("  ");
      for (Break one : count.breaks()) {
        breaks.row(
            SimulationReport.column(one.from()) + " - " + SimulationReport.column(one.until()),
            one.connections() + " " + one.fate().word(),
            one.cause());
      }
      text.append(breaks.text());
    }
    omitted.forEach(sentence -> text.append("  ").append(sentence).append('\n'));
    return text.toString();
  }

  /** Writes its fields into the object that is open. */
  public void json(JsonWriter json) {
    json.name("connections");
    json.beginArray();
    for (ConnectionCount count : counts) {
      json.beginObject();
      json.name("address");
      json.value(Addresses.kept(count.address()));
      for (Fate fate : Fate.values()) {
        json.name(fate.word());
        json.value(count.count(fate));
      }
      json.name("moved");
      json.value(count.moved());
      json.name("breaks");
      json.beginArray();
      count.breaks().forEach(one -> json(json, one));
      json.endArray();
      json.endObject();
    }
    json.endArray();
    json.name("connections_omitted");
    json.beginArray();
    omitted.forEach(json::value);
    json.endArray();
  }

  private static void json(JsonWriter json, Break one) {
    json.beginObject();
    json.name("from_ms");
    json.value(one.from() / 1e6);
    json.name("until_ms");
    json.value(one.until() / 1e6);
    json.name("fate");
    json.value(one.fate().word());
    json.name("count");
    json.value(one.connections());
    json.name("cause");
    json.value(one.cause());
    json.endObject();
  }
}
