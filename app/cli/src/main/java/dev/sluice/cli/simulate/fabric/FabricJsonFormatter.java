package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.RouteClass;
import dev.sluice.cli.simulate.SimulatedConnectionReport;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.BgpSimulationResult;
import dev.sluice.sim.preview.BgpTopology;
import dev.sluice.sim.preview.RandomRunSummary;
import dev.sluice.sim.preview.ReactionTimeBounds;
import dev.sluice.sim.preview.VipConnectionTally.EndState;
import io.avaje.json.JsonWriter;
import io.avaje.json.stream.JsonStream;
import java.io.StringWriter;
import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Formats the result of a {@link FabricSimulation}, which simulates directors that announce their
 * VIPs as routes, as one line of JSON. {@link FabricTextFormatter} is the text form.
 */
final class FabricJsonFormatter {
  private final JsonWriter json;

  private FabricJsonFormatter(JsonWriter json) {
    this.json = json;
  }

  /** Formats the result of a single run. */
  static String of(BgpTopology fabric, BgpSimulationResult outcome, boolean good) {
    return document(
        fabric,
        FabricTextFormatter.warnings(fabric, outcome),
        good,
        writer -> {
          writer.objects("events", outcome.lines(), writer::line);
          writer.objects("addresses", outcome.periods().keySet(), a -> writer.address(a, outcome));
          writer.objects("findings", outcome.findings(), writer::finding);
          new SimulatedConnectionReport(outcome.connections(), fabric.clients().omitted())
              .json(writer.json);
        });
  }

  /**
   * Formats the result of many random runs.
   *
   * @param commonOptions the options that applied to every run
   */
  static String of(BgpTopology fabric, RandomRunSummary search, String commonOptions) {
    return document(
        fabric,
        FabricTextFormatter.notSimulated(fabric),
        search.examples().isEmpty(),
        writer -> {
          writer.count("runs", search.runs());
          writer.count("faults", search.faults());
          writer.count("runs_with_nobody", search.uncarried());
          writer.count("runs_with_a_part_unserved", search.partly());
          writer.count("runs_with_skew", search.skewed());
          RandomRunSummary.Example slowest = search.slowest();
          writer.millis("longest_outage_ms", slowest == null ? 0 : slowest.maxOutage());
          writer.text(
              "longest_outage_options",
              slowest == null ? null : FabricTextFormatter.options(slowest, commonOptions));
          for (EndState endState : EndState.values()) {
            writer.count(
                "connections_" + endState.name().toLowerCase(Locale.ROOT),
                search.connections(endState));
          }
          RandomRunSummary.Example costliest = search.costliest();
          writer.text(
              "most_broken_options",
              costliest == null ? null : FabricTextFormatter.options(costliest, commonOptions));
          writer.objects(
              "examples",
              search.examples(),
              example -> {
                writer.text("options", FabricTextFormatter.options(example, commonOptions));
                writer.objects("findings", example.outcome().findings(), writer::finding);
              });
        });
  }

  private static String document(
      BgpTopology fabric, List<String> warnings, boolean good, Consumer<FabricJsonFormatter> body) {
    var text = new StringWriter();
    try (JsonWriter json =
        JsonStream.builder().serializeNulls(true).serializeEmpty(true).build().writer(text)) {
      var writer = new FabricJsonFormatter(json);
      json.beginObject();
      writer.objects("directors", fabric.directors(), writer::director);
      writer.millis("detect_ms", fabric.detectNanos());
      writer.millis("session_ms", ReactionTimeBounds.BGP_SESSION_SETUP_NANOS);
      body.accept(writer);
      json.name("warnings");
      json.beginArray();
      warnings.forEach(json::value);
      json.endArray();
      writer.flag("ok", good);
      json.endObject();
    }
    return text + "\n";
  }

  private void director(BgpTopology.Director director) {
    text("name", director.name());
    text("site", director.site().isEmpty() ? null : director.site());
    millis("lease_ms", director.delays().lease());
    millis("checks_ms", director.delays().checks());
    millis("announcing_ms", director.delays().announcing());
  }

  private void line(BgpSimulationResult.Line line) {
    InetAddress address = line.address();
    millis("at_ms", line.at());
    text("address", address == null ? null : Addresses.uncompressedText(address));
    text("happened", line.text());
  }

  private void address(InetAddress address, BgpSimulationResult outcome) {
    text("address", Addresses.uncompressedText(address));
    objects("periods", outcome.periods().getOrDefault(address, List.of()), this::period);
    millis("longest_outage_ms", outcome.maxOutage(address));
  }

  private void period(BgpSimulationResult.Period period) {
    millis("from_ms", period.from());
    millis("until_ms", period.until());
    objects("directors", period.spread().shares(), this::share);
    flag("possible", period.spread().possible());
    flag("skewed", period.spread().skewed());
  }

  private void share(BgpSimulationResult.Share share) {
    text("name", share.director());
    text("class", RouteClass.wireName(share.of()));
    json.name("share");
    json.value(share.part());
    flag("served", share.served());
  }

  private void finding(BgpSimulationResult.Finding finding) {
    text("address", Addresses.uncompressedText(finding.address()));
    millis("from_ms", finding.from());
    millis("until_ms", finding.until());
    flag("nobody", finding.nobody());
    text("cause", finding.cause());
  }

  private <T> void objects(String name, Collection<T> all, Consumer<T> fields) {
    json.name(name);
    json.beginArray();
    for (T one : all) {
      json.beginObject();
      fields.accept(one);
      json.endObject();
    }
    json.endArray();
  }

  private void text(String name, @Nullable String value) {
    json.name(name);
    json.value(value);
  }

  private void count(String name, long value) {
    json.name(name);
    json.value(value);
  }

  private void millis(String name, long nanos) {
    json.name(name);
    json.value(nanos / 1e6);
  }

  private void flag(String name, boolean value) {
    json.name(name);
    json.value(value);
  }
}
