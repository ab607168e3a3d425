package dev.sluice.cli.simulate;

import dev.sluice.cli.text.TextTable;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.VipConnectionTally;
import dev.sluice.sim.preview.VipConnectionTally.Break;
import dev.sluice.sim.preview.VipConnectionTally.EndState;
import dev.sluice.sim.world.SteadyClients;
import io.avaje.json.JsonWriter;
import java.util.List;

/**
 * Formats the part of {@code sluice simulate}'s output that counts the simulated connections that
 * were kept, reset or lost, as text or as JSON.
 *
 * @param counts the results for each VIP
 * @param omitted messages about what was not simulated
 */
public record SimulatedConnectionReport(List<VipConnectionTally> counts, List<String> omitted) {

  /**
   * Returns the report as a paragraph that begins with an empty line. The result is empty if the
   * configuration has no services.
   */
  public String text() {
    if (counts.isEmpty() && omitted.isEmpty()) {
      return "";
    }
    var text = new StringBuilder("\nconnections");
    text.append(
        counts.isEmpty()
            ? "\n"
            : " (" + SteadyClients.CLIENTS_PER_SERVICE + " clients a service)\n");
    for (VipConnectionTally count : counts) {
      text.append(
          "  %s: %d kept%s, %d reset, %d lost\n"
              .formatted(
                  Addresses.text(count.address()),
                  count.count(EndState.KEPT),
                  count.moved() == 0 ? "" : " (" + count.moved() + " through a change of director)",
                  count.count(EndState.RESET),
                  count.count(EndState.LOST)));
      var breaks = new TextTable("  ");
      for (Break breakage : count.breaks()) {
        breaks.row(
            VrrpSimulationReport.timeColumn(breakage.from())
                + " - "
                + VrrpSimulationReport.timeColumn(breakage.until()),
            breakage.connections() + " " + breakage.endState().word(),
            breakage.cause());
      }
      text.append(breaks.text());
    }
    omitted.forEach(sentence -> text.append("  ").append(sentence).append('\n'));
    return text.toString();
  }

  /** Writes the report's fields into the JSON object that the caller has opened. */
  public void json(JsonWriter json) {
    json.name("connections");
    json.beginArray();
    for (VipConnectionTally count : counts) {
      json.beginObject();
      json.name("address");
      json.value(Addresses.uncompressedText(count.address()));
      for (EndState endState : EndState.values()) {
        json.name(endState.word());
        json.value(count.count(endState));
      }
      json.name("moved");
      json.value(count.moved());
      json.name("breaks");
      json.beginArray();
      count.breaks().forEach(breakage -> json(json, breakage));
      json.endArray();
      json.endObject();
    }
    json.endArray();
    json.name("connections_omitted");
    json.beginArray();
    omitted.forEach(json::value);
    json.endArray();
  }

  private static void json(JsonWriter json, Break breakage) {
    json.beginObject();
    json.name("from_ms");
    json.value(breakage.from() / 1e6);
    json.name("until_ms");
    json.value(breakage.until() / 1e6);
    json.name("fate");
    json.value(breakage.endState().word());
    json.name("count");
    json.value(breakage.connections());
    json.name("cause");
    json.value(breakage.cause());
    json.endObject();
  }
}
