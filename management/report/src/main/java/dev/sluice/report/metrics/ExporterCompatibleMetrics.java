package dev.sluice.report.metrics;

import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.address.VirtualAddress;
import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.hooks.script.LongRunningScript;
import dev.sluice.report.dump.DumpValueFormatter;
import dev.sluice.vrrp.VrrpCounter;
import dev.sluice.vrrp.VrrpSnapshot;
import dev.sluice.vrrp.machine.ScriptHealth;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the daemon's metrics under the names that the common Prometheus exporters for keepalived
 * and LVS use, so that existing dashboards and alerts need no change. The exporters are mehdy's
 * keepalived-exporter, gen2brain's keepalived_exporter, and node_exporter's IPVS collector. The
 * first two share {@code keepalived_up} and no other name.
 *
 * <p>The daemon keeps one instance, and calls {@link #write} on the thread that serves the scrape.
 */
public final class ExporterCompatibleMetrics {
  private final IpvsMetrics ipvs = new IpvsMetrics();

  /**
   * The VRRP state from which the metrics are written.
   *
   * @param running the scripts that have been running for a while
   */
  public record Vrrp(
      Configuration configuration, VrrpSnapshot snapshot, List<LongRunningScript> running) {}

  /** The current state of a VRRP instance, together with its configuration. */
  private record Instance(VrrpSnapshot.Instance now, VrrpInstance config) {
    String device() {
      return DumpValueFormatter.device(config);
    }

    String id() {
      return Integer.toString(now.virtualRouterId());
    }
  }

  public ExporterCompatibleMetrics() {}

  /**
   * Writes the metrics of one scrape.
   *
   * @param table the services as ipvsadm would list them; iterated only once
   */
  public void write(Vrrp vrrp, IpvsTable table, OutputStream out) throws IOException {
    var text = new BufferedUtf8Writer(out);
    var families = new PrometheusTextEncoder(text);
    families
        .family("keepalived_up", PrometheusTextEncoder.Type.GAUGE, "The daemon answers.")
        .add(1);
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

  private static void states(PrometheusTextEncoder out, List<Instance> instances)
      throws IOException {
    var states =
        out.family(
            "keepalived_vrrp_state",
            PrometheusTextEncoder.Type.GAUGE,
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
            PrometheusTextEncoder.Type.GAUGE,
            "0 INIT, 1 BACKUP, 2 MASTER, 3 FAULT; by address of virtual_ipaddress_excluded.");
    for (Instance i : instances) {
      states(excluded, i, i.config().held().excludedAddresses());
    }
  }

  private static void states(
      PrometheusTextEncoder.Family family, Instance i, List<VirtualAddress> addresses)
      throws IOException {
    for (VirtualAddress a : addresses) {
      state(
          family,
          i,
          DumpValueFormatter.addressDevice(i.config(), a),
          DumpValueFormatter.prefix(a.address(), a.prefixLength()));
    }
  }

  private static void state(
      PrometheusTextEncoder.Family family, Instance i, @Nullable String device, String address)
      throws IOException {
    family.add(
        DumpValueFormatter.stateNumber(i.now().state()),
        "iname",
        i.now().name(),
        "intf",
        device == null ? "" : device,
        "vrid",
        i.id(),
        "ip_address",
        address);
  }

  /**
   * Writes one VRRP counter twice, under the name that each of the two keepalived exporters uses.
   */
  private static void counter(
      PrometheusTextEncoder out, VrrpCounter counter, List<Instance> instances) throws IOException {
    String total = exporterCounterName(counter);
    if (total == null) {
      return;
    }
    String help = "VRRP: " + counter.description() + ".";
    var totals =
        out.family("keepalived_" + total + "_total", PrometheusTextEncoder.Type.COUNTER, help);
    for (Instance i : instances) {
      totals.add(count(i, counter), "iname", i.now().name(), "intf", i.device(), "vrid", i.id());
    }
    var plain =
        out.family("keepalived_vrrp_" + counter.jsonField(), IpvsMetrics.PLAIN_COUNTER, help);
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

  /**
   * Returns keepalived-exporter's name for a counter, or null if keepalived has no such counter.
   */
  private static @Nullable String exporterCounterName(VrrpCounter counter) {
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

  /**
   * Writes the setting {@code garp_master_delay}, which keepalived-exporter publishes as a counter.
   */
  private static void delays(PrometheusTextEncoder out, List<Instance> instances)
      throws IOException {
    var delays =
        out.family(
            "keepalived_gratuitous_arp_delay_total",
            PrometheusTextEncoder.Type.COUNTER,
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

  private static void scripts(PrometheusTextEncoder out, Vrrp vrrp) throws IOException {
    var results =
        out.family(
            "keepalived_script_status",
            PrometheusTextEncoder.Type.GAUGE,
            "1: the vrrp_script passes, 0: it fails; none before its first result.");
    for (VrrpSnapshot.Script s : vrrp.snapshot().scripts()) {
      if (s.status() != ScriptHealth.Status.UNKNOWN) {
        results.add(s.status() == ScriptHealth.Status.UP ? 1 : 0, "name", s.name());
      }
    }
    var runs =
        out.family(
            "keepalived_script_state",
            PrometheusTextEncoder.Type.GAUGE,
            "1: the vrrp_script has been running for five seconds or more, 0: it has not.");
    for (VrrpSnapshot.Script s : vrrp.snapshot().scripts()) {
      boolean running = vrrp.running().stream().anyMatch(r -> r.name().equals(s.name()));
      runs.add(running ? 1 : 0, "name", s.name());
    }
  }
}
