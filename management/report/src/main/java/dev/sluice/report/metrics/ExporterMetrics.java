package dev.sluice.report.metrics;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.report.dump.DumpPhrases;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.machine.ScriptHealth;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The daemon under the names of the exporters that watch keepalived and LVS, so that their
 * dashboards and alerts need no change: mehdy's keepalived-exporter, gen2brain's
 * keepalived_exporter, and node_exporter's IPVS collector. The first two share {@code
 * keepalived_up} and no other name.
 */
public final class ExporterMetrics {
  private final IpvsMetrics ipvs = new IpvsMetrics();

  /**
   * The VRRP part of what is told.
   *
   * @param running scripts that have been running for a while
   */
  public record Vrrp(
      Configuration configuration, VrrpSnapshot snapshot, List<LongRunningScript> running) {}

  /** An instance with its settings. */
  private record Instance(VrrpSnapshot.Instance now, VrrpInstance config) {
    String device() {
      return DumpPhrases.device(config);
    }

    String id() {
      return Integer.toString(now.virtualRouterId());
    }
  }

  /** Creates one in its initial state. */
  public ExporterMetrics() {}

  /**
   * Writes the daemon at one moment.
   *
   * @param table as ipvsadm would list it, read once
   */
  public void write(Vrrp vrrp, IpvsTable table, OutputStream out) throws IOException {
    var text = new TextWriter(out);
    var families = new PrometheusText(text);
    families.family("keepalived_up", PrometheusText.Type.GAUGE, "The daemon answers.").add(1);
    var instances = new ArrayList<Instance>();
    for (VrrpSnapshot.Instance now : vrrp.snapshot().instances()) {
      vrrp.configuration().vrrpInstances().stream()
          .filter(config -> config.name().equals(now.name()))
          .findFirst()
          .ifPresent(config -> instances.add(new Instance(now, config)));
    }
    states(families, instances);
    for (VrrpCounter counter : VrrpCounter.values()) {
      counter(families, counter, instances);
    }
    delays(families, instances);
    scripts(families, vrrp);
    ipvs.write(table, families);
    text.flush();
  }

  private static void states(PrometheusText out, List<Instance> instances) throws IOException {
    var states =
        out.family(
            "keepalived_vrrp_state",
            PrometheusText.Type.GAUGE,
            "0 INIT, 1 BACKUP, 2 MASTER, 3 FAULT; by virtual address.");
    for (Instance i : instances) {
      List<VirtualAddress> addresses = i.config().held().addresses();
      if (addresses.isEmpty()) {
        state(states, i, i.device(), "");
      }
      states(states, i, addresses);
    }
    var excluded =
        out.family(
            "keepalived_vrrp_excluded_state",
            PrometheusText.Type.GAUGE,
            "0 INIT, 1 BACKUP, 2 MASTER, 3 FAULT; by address of virtual_ipaddress_excluded.");
    for (Instance i : instances) {
      states(excluded, i, i.config().held().excludedAddresses());
    }
  }

  private static void states(
      PrometheusText.Family family, Instance i, List<VirtualAddress> addresses) throws IOException {
    for (VirtualAddress a : addresses) {
      state(
          family,
          i,
          DumpPhrases.addressDevice(i.config(), a),
          DumpPhrases.prefix(a.address(), a.prefixLength()));
    }
  }

  private static void state(
      PrometheusText.Family family, Instance i, @Nullable String device, String address)
      throws IOException {
    family.add(
        DumpPhrases.number(i.now().state()),
        "iname",
        i.now().name(),
        "intf",
        device == null ? "" : device,
        "vrid",
        i.id(),
        "ip_address",
        address);
  }

  /** Under both exporters' names. */
  private static void counter(PrometheusText out, VrrpCounter counter, List<Instance> instances)
      throws IOException {
    String total = total(counter);
    if (total == null) {
      return;
    }
    String help = "VRRP: " + counter.meaning() + ".";
    var totals = out.family("keepalived_" + total + "_total", PrometheusText.Type.COUNTER, help);
    for (Instance i : instances) {
      totals.add(count(i, counter), "iname", i.now().name(), "intf", i.device(), "vrid", i.id());
    }
    var plain = out.family("keepalived_vrrp_" + counter.json(), IpvsMetrics.PLAIN_COUNTER, help);
    for (Instance i : instances) {
      plain.add(
          count(i, counter),
          "name",
          i.now().name(),
          "intf",
          i.device(),
          "vrid",
          i.id(),
          "state",
          i.now().state().name());
    }
  }

  private static long count(Instance i, VrrpCounter counter) {
    return i.now().counters().getOrDefault(counter, 0L);
  }

  /** What keepalived-exporter calls a counter; null: keepalived has none of this kind. */
  private static @Nullable String total(VrrpCounter counter) {
    return switch (counter) {
      case ADVERT_RECEIVED -> "advertisements_received";
      case ADVERT_SENT -> "advertisements_sent";
      case BECAME_MASTER -> "become_master";
      case RELEASED_MASTER -> "release_master";
      case LENGTH -> "packet_length_errors";
      case TTL -> "ip_ttl_errors";
      case INVALID_TYPE -> "invalid_type_received";
      case ADVERT_INTERVAL -> "advertisements_interval_errors";
      case ADDRESS_LIST -> "address_list_errors";
      case AUTH_INVALID_TYPE -> "authentication_invalid";
      case AUTH_TYPE_MISMATCH -> "authentication_mismatch";
      case AUTH_FAILURE -> "authentication_failure";
      case PRIORITY_ZERO_RECEIVED -> "priority_zero_received";
      case PRIORITY_ZERO_SENT -> "priority_zero_sent";
      default -> null;
    };
  }

  /** A setting; the exporter counts it among the counters. */
  private static void delays(PrometheusText out, List<Instance> instances) throws IOException {
    var delays =
        out.family(
            "keepalived_gratuitous_arp_delay_total",
            PrometheusText.Type.COUNTER,
            "The setting garp_master_delay, in seconds.");
    for (Instance i : instances) {
      delays.add(
          i.config().held().garp().delay().toSeconds(),
          "iname",
          i.now().name(),
          "intf",
          i.device(),
          "vrid",
          i.id());
    }
  }

  private static void scripts(PrometheusText out, Vrrp vrrp) throws IOException {
    var results =
        out.family(
            "keepalived_script_status",
            PrometheusText.Type.GAUGE,
            "1: the vrrp_script passes, 0: it fails; none before its first result.");
    for (VrrpSnapshot.Script s : vrrp.snapshot().scripts()) {
      if (s.status() != ScriptHealth.Status.UNKNOWN) {
        results.add(s.status() == ScriptHealth.Status.UP ? 1 : 0, "name", s.name());
      }
    }
    var runs =
        out.family(
            "keepalived_script_state",
            PrometheusText.Type.GAUGE,
            "1: the vrrp_script has been running for five seconds or more, 0: it has not.");
    for (VrrpSnapshot.Script s : vrrp.snapshot().scripts()) {
      boolean running = vrrp.running().stream().anyMatch(r -> r.name().equals(s.name()));
      runs.add(running ? 1 : 0, "name", s.name());
    }
  }
}
