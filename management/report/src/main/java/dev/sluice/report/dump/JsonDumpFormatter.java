package dev.sluice.report.dump;

import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.track.TrackedInterface;
import dev.sluice.config.model.track.TrackedObject;
import dev.sluice.config.model.vrrp.Authentication;
import dev.sluice.config.model.vrrp.GarpSettings;
import dev.sluice.config.model.vrrp.NotifyScripts;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.VrrpState;
import io.avaje.json.JsonWriter;
import io.avaje.json.stream.JsonStream;
import java.io.StringWriter;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Formats {@code keepalived.json}, the JSON dump of the VRRP instances and their counters, for
 * {@link KeepalivedDumpWriter}. As in keepalived, version 1 of the format is an array, and version
 * 2 is an object. Passwords are masked, as keepalived does since 2.4.
 */
final class JsonDumpFormatter {
  private final KeepalivedDumpSnapshot input;
  private final VrrpStatsBaseline baseline;
  private final JsonWriter json;

  private JsonDumpFormatter(
      KeepalivedDumpSnapshot input, VrrpStatsBaseline baseline, JsonWriter json) {
    this.input = input;
    this.baseline = baseline;
    this.json = json;
  }

  static String of(KeepalivedDumpSnapshot input, VrrpStatsBaseline baseline) {
    var text = new StringWriter();
    try (JsonWriter writer =
        JsonStream.builder().serializeNulls(true).serializeEmpty(true).build().writer(text)) {
      var dump = new JsonDumpFormatter(input, baseline, writer);
      if (input.configuration().global().files().dumps().jsonVersion() == 2) {
        writer.beginObject();
        writer.name("vrrp");
        dump.instances();
        writer.name("track_process");
        writer.beginArray();
        input
            .configuration()
            .trackers()
            .processes()
            .forEach(p -> {
              writer.beginObject();
              dump.field("name", p.name());
              dump.field("process", String.join(" ", p.command()));
              dump.field("min_processes", p.quorum());
              writer.endObject();
            });
        writer.endArray();
        writer.endObject();
      } else {
        dump.instances();
      }
    }
    return text.toString();
  }

  private void instances() {
    json.beginArray();
    for (VrrpSnapshot.Instance i : input.vrrp().instances()) {
      input
          .configured(i)
          .ifPresent(config -> {
            json.beginObject();
            json.name("data");
            data(i, config);
            json.name("stats");
            stats(i);
            json.endObject();
          });
    }
    json.endArray();
  }

  private void data(VrrpSnapshot.Instance i, VrrpInstance config) {
    json.beginObject();
    field("iname", i.name());
    field("dont_track_primary", config.link().trackPrimary() ? 0 : 1);
    field("skip_check_adv_addr", config.adverts().skipCheckAdvAddr() ? 1 : 0);
    field("strict_mode", config.election().strict() ? 1 : 0);
    field("vmac_ifname", DumpValueFormatter.vmacName(config));
    field("ifp_ifname", DumpValueFormatter.device(config));
    field("master_priority", i.state() == VrrpState.MASTER ? 0 : i.masterPriority());
    number("last_transition", new BigDecimal(DumpValueFormatter.epoch(i.since())));
    garp(config.held().garp());
    field("lower_prio_no_advert", config.election().lowerPrioNoAdvert() ? 1 : 0);
    field("higher_prio_send_advert", config.election().higherPrioSendAdvert() ? 1 : 0);
    field("vrid", i.virtualRouterId());
    field("base_priority", i.basePriority());
    field("effective_priority", i.effectivePriority());
    field("vipset", i.state() == VrrpState.MASTER);
    field("promote_secondaries", config.link().promoteSecondaries());
    number("adver_int", seconds(i.advertInterval()));
    number("master_adver_int", seconds(i.masterInterval()));
    field("accept", config.held().accept() ? 1 : 0);
    field("nopreempt", !i.preempt());
    number("preempt_delay", seconds(config.timing().preemptDelay()));
    field("state", DumpValueFormatter.stateNumber(i.state()));
    field("wantstate", DumpValueFormatter.stateNumber(i.state()));
    field("version", i.version());
    field("smtp_alert", config.notification().smtpAlert());
    field("notify_deleted", config.notification().scripts().tellsDeleted());
    scripts(config.notification().scripts());
    list(
        "vips",
        VrrpInstanceDumpSection.addressLines(config, config.held().addresses(), i.addresses()));
    list(
        "evips",
        VrrpInstanceDumpSection.addressLines(
            config, config.held().excludedAddresses(), i.excluded()));
    list("vroutes", config.held().routes().stream().map(DumpValueFormatter::route).toList());
    list("vrules", config.held().rules().stream().map(DumpValueFormatter::rule).toList());
    list(
        "track_ifp",
        config.tracking().interfaces().stream().map(TrackedInterface::interfaceName).toList());
    list("track_script", trackedCommands(config));
    list("track_process", config.tracking().processes().stream().map(TrackedObject::name).toList());
    authentication(config.adverts().authentication());
    json.endObject();
  }

  /**
   * Returns the commands of the tracked scripts, because keepalived identifies a script by its
   * command rather than its name.
   */
  private List<String> trackedCommands(VrrpInstance config) {
    return config.tracking().scripts().stream()
        .map(t ->
            input.configuration().trackers().scripts().stream()
                .filter(s -> s.name().equals(t.script()))
                .findFirst()
                .map(s -> s.script().quoted())
                .orElse(t.script()))
        .toList();
  }

  private void garp(GarpSettings garp) {
    number("garp_delay", seconds(garp.delay()));
    number("garp_refresh", seconds(garp.refresh()));
    field("garp_rep", garp.repeat());
    field("garp_refresh_rep", garp.refreshRepeat());
    number("garp_lower_prio_delay", seconds(garp.lowerPrioDelay()));
    field("garp_lower_prio_rep", garp.lowerPrioRepeat());
  }

  private void scripts(NotifyScripts scripts) {
    script("script_backup", scripts.backup());
    script("script_master", scripts.master());
    script("script_fault", scripts.fault());
    script("script_stop", scripts.stop());
    script("script_deleted", scripts.deleted());
    script("script", scripts.any());
    script("script_master_rx_lower_pri", scripts.masterRxLowerPri());
  }

  private void script(String name, @Nullable Script script) {
    if (script != null) {
      field(name, script.quoted());
    }
  }

  private void authentication(Authentication authentication) {
    int type =
        switch (authentication) {
          case Authentication.None _ -> 0;
          case Authentication.Pass _ -> 1;
          case Authentication.Ah _ -> 2;
        };
    field("auth_type", type);
    if (type != 0) {
      field("auth_data", "********");
    }
  }

  private void stats(VrrpSnapshot.Instance i) {
    json.beginObject();
    Map<VrrpCounter, Long> counters = baseline.since(i);
    for (VrrpCounter counter : VrrpCounter.values()) {
      if (counter.jsonField() != null) {
        json.name(counter.jsonField());
        json.value(counters.getOrDefault(counter, 0L));
      }
    }
    json.endObject();
  }

  /**
   * Converts a duration to seconds. Whole seconds get no decimal point, because exporters parse
   * them as integers.
   */
  private static BigDecimal seconds(Duration span) {
    var exact = BigDecimal.valueOf(span.toNanos(), 9).stripTrailingZeros();
    return exact.scale() < 0 ? exact.setScale(0) : exact;
  }

  private void field(String name, String value) {
    json.name(name);
    json.value(value);
  }

  private void field(String name, int value) {
    json.name(name);
    json.value(value);
  }

  private void field(String name, boolean value) {
    json.name(name);
    json.value(value);
  }

  private void number(String name, BigDecimal value) {
    json.name(name);
    json.value(value);
  }

  private void list(String name, List<String> values) {
    if (!values.isEmpty()) {
      json.name(name);
      json.beginArray();
      values.forEach(json::value);
      json.endArray();
    }
  }
}
