package dev.sluice.cli.simulate.fabric;

import dev.sluice.announce.RouteClass;
import dev.sluice.cli.simulate.ConnectionReport;
import dev.sluice.linux.Addresses;
import dev.sluice.sim.preview.ConnectionCount.Fate;
import dev.sluice.sim.preview.Delays;
import dev.sluice.sim.preview.Fabric;
import dev.sluice.sim.preview.Outcome;
import dev.sluice.sim.preview.RandomRuns;
import io.avaje.json.JsonWriter;
import io.avaje.json.stream.JsonStream;
import java.io.StringWriter;
import java.net.InetAddress;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The result as a line of JSON. */
final class FabricJson {
  private final JsonWriter json;

  private FabricJson(JsonWriter json) {
    this.json = json;
  }

  static String of(Fabric fabric, Outcome outcome, boolean good) {
    return document(
        fabric,
        FabricText.warnings(fabric, outcome),
        good,
        to -> {
          to.objects("events", outcome.lines(), to::line);
          to.objects("addresses", outcome.periods().keySet(), a -> to.address(a, outcome));
          to.objects("findings", outcome.findings(), to::finding);
          new ConnectionReport(outcome.connections(), fabric.clients().omitted()).json(to.json);
        });
  }

  /**
   * Of many runs.
   *
   * @param always options that each run was played with
   */
  static String of(Fabric fabric, RandomRuns search, String always) {
    return document(
        fabric,
        FabricText.unplayed(fabric),
        search.examples().isEmpty(),
        to -> {
          to.count("runs", search.runs());
          to.count("faults", search.faults());
          to.count("runs_with_nobody", search.uncarried());
          to.count("runs_with_a_part_unserved", search.partly());
          to.count("runs_with_skew", search.skewed());
          RandomRuns.Example slowest = search.slowest();
          to.millis("longest_outage_ms", slowest == null ? 0 : slowest.longestOutage());
          to.text(
              "longest_outage_options",
              slowest == null ? null : FabricText.options(slowest, always));
          for (Fate fate : Fate.values()) {
            to.count(
                "connections_" + fate.name().toLowerCase(Locale.ROOT), search.connections(fate));
          }
          RandomRuns.Example costliest = search.costliest();
          to.text(
              "most_broken_options",
              costliest == null ? null : FabricText.options(costliest, always));
          to.objects(
              "examples",
              search.examples(),
              example -> {
                to.text("options", FabricText.options(example, always));
                to.objects("findings", example.outcome().findings(), to::finding);
              });
        });
  }

  private static String document(
      Fabric fabric, List<String> warnings, boolean good, Consumer<FabricJson> body) {
    var text = new StringWriter();
    try (JsonWriter json =
        JsonStream.builder().serializeNulls(true).serializeEmpty(true).build().writer(text)) {
      var to = new FabricJson(json);
      json.beginObject();
      to.objects("directors", fabric.directors(), to::director);
      to.millis("detect_ms", fabric.detectNanos());
      to.millis("session_ms", Delays.SESSION);
      body.accept(to);
      json.name("warnings");
      json.beginArray();
      warnings.forEach(json::value);
      json.endArray();
      to.flag("ok", good);
      json.endObject();
    }
    return text + "\n";
  }

  private void director(Fabric.Director director) {
    text("name", director.name());
    text("site", director.site().isEmpty() ? null : director.site());
    millis("lease_ms", director.delays().lease());
    millis("checks_ms", director.delays().checks());
    millis("announcing_ms", director.delays().announcing());
  }

  private void line(Outcome.Line line) {
    InetAddress address = line.address();
    millis("at_ms", line.at());
    text("address", address == null ? null : Addresses.kept(address));
    text("happened", line.text());
  }

  private void address(InetAddress address, Outcome outcome) {
    text("address", Addresses.kept(address));
    objects("periods", outcome.periods().getOrDefault(address, List.of()), this::period);
    millis("longest_outage_ms", outcome.longestOutage(address));
  }

  private void period(Outcome.Period period) {
    millis("from_ms", period.from());
    millis("until_ms", period.until());
    objects("directors", period.spread().shares(), this::share);
    flag("possible", period.spread().possible());
    flag("skewed", period.spread().skewed());
  }

  private void share(Outcome.Share share) {
    text("name", share.director());
    text("class", RouteClass.word(share.of()));
    json.name("share");
    json.value(share.part());
    flag("served", share.served());
  }

  private void finding(Outcome.Finding finding) {
    text("address", Addresses.kept(finding.address()));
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
