package dev.sluice.report.metrics;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsTable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.List;
import java.util.Locale;

/**
 * Writes the metrics of services and real servers under the names of keepalived_exporter and of
 * node_exporter's IPVS collector, which label a server's address in different ways. {@link
 * ExporterCompatibleMetrics} keeps one instance for all scrapes. The only state is the running
 * totals, which a lock protects.
 */
final class IpvsMetrics {
  /**
   * The type of keepalived_exporter's counters. They are untyped, because Prometheus expects the
   * name of a counter to end in {@code _total}.
   */
  static final PrometheusTextEncoder.Type PLAIN_COUNTER = PrometheusTextEncoder.Type.UNTYPED;

  /** keepalived_exporter's names for the five IPVS counters, in the order of IPVS. */
  private static final List<String> COUNTER_SUFFIXES =
      List.of("conn", "in_packets", "out_packets", "in_bytes", "out_bytes");

  private static final List<String> TOTALS =
      List.of(
          "connections",
          "incoming_packets",
          "outgoing_packets",
          "incoming_bytes",
          "outgoing_bytes");

  /**
   * The sums over all services at the last scrape; {@code published} has the totals that were
   * reported.
   */
  private final long[] sum = new long[TOTALS.size()];

  private final long[] published = new long[TOTALS.size()];

  /** Writes the metrics of all services and servers. The table is iterated only once. */
  void write(IpvsTable table, PrometheusTextEncoder out) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      var ofServices = new MetricSampleTable(arena, COUNTER_SUFFIXES.size());
      var ofServers = new MetricSampleTable(arena, COUNTER_SUFFIXES.size());
      var ofBackends = new MetricSampleTable(arena, 3);
      var labels = new PrometheusLabelBuffer();
      long[] all = new long[TOTALS.size()];
      for (IpvsTable.Service s : table.services()) {
        IpvsKey key = s.service().key();
        String service = name(key);
        String protocol = Integer.toString(protocolNumber(key.kind()));
        long[] counted = counted(s.statistics());
        for (int i = 0; i < all.length; i++) {
          all[i] += counted[i];
        }
        labels.truncate(0);
        ofServices.add(labels.add("addr", service).add("proto", protocol), counted);
        labels.truncate(0);
        int head = labels.add("vip", service).add("proto", protocol).length();
        for (IpvsTable.Server r : s.servers()) {
          labels.truncate(head);
          IpvsServer server = r.server();
          labels.add("addr", server.address() + ":" + server.port());
          ofServers.add(labels, counted(r.statistics()));
        }
        labels.truncate(0);
        head = backend(labels, key).length();
        for (IpvsTable.Server r : s.servers()) {
          labels.truncate(head);
          labels.add("remote_address", r.server().address());
          labels.add("remote_port", Integer.toString(r.server().port()));
          ofBackends.add(labels, r.active(), r.inactive(), r.server().weight());
        }
      }
      columns(out, "vip", "the service", ofServices);
      columns(out, "rs", "the real server", ofServers);
      backends(out, ofBackends);
      totals(out, all);
    }
  }

  /**
   * Returns the name of a service as keepalived_exporter writes it, without brackets. A service by
   * firewall mark has no address to identify it, so its mark is used.
   */
  private static String name(IpvsKey key) {
    return key.kind() == IpvsKey.Kind.FWM ? key.toString() : key.address() + ":" + key.port();
  }

  private static int protocolNumber(IpvsKey.Kind kind) {
    return switch (kind) {
      case TCP -> 6;
      case UDP -> 17;
      case SCTP -> 132;
      case FWM -> 0;
    };
  }

  /** Appends the labels that all servers of a service share in node_exporter's metrics. */
  private static PrometheusLabelBuffer backend(PrometheusLabelBuffer labels, IpvsKey key) {
    boolean mark = key.kind() == IpvsKey.Kind.FWM;
    return labels
        .add("local_address", key.address())
        .add("local_port", Integer.toString(key.port()))
        .add("proto", key.kind().name())
        .add("local_mark", mark ? String.format(Locale.ROOT, "%08X", key.mark()) : "");
  }

  private static long[] counted(IpvsTable.Statistics s) {
    return new long[] {s.connections(), s.inPackets(), s.outPackets(), s.inBytes(), s.outBytes()};
  }

  private static void columns(
      PrometheusTextEncoder out, String kind, String of, MetricSampleTable rows)
      throws IOException {
    for (int i = 0; i < COUNTER_SUFFIXES.size(); i++) {
      String what = TOTALS.get(i).replace('_', ' ');
      out.family(
              "keepalived_lvs_" + kind + "_" + COUNTER_SUFFIXES.get(i),
              PLAIN_COUNTER,
              "LVS: " + what + " of " + of + ".")
          .add(rows, i);
    }
  }

  private static void backends(PrometheusTextEncoder out, MetricSampleTable rows)
      throws IOException {
    var gauge = PrometheusTextEncoder.Type.GAUGE;
    out.family("node_ipvs_backend_connections_active", gauge, "Connections that count as active.")
        .add(rows, 0);
    out.family("node_ipvs_backend_connections_inactive", gauge, "All other connections.")
        .add(rows, 1);
    out.family("node_ipvs_backend_weight", gauge, "The weight in effect.").add(rows, 2);
  }

  /**
   * Writes the totals of all services. IPVS counts for the whole host, but sluice counts for each
   * service, so the sum falls when a service is removed. Prometheus would take that for a restart
   * and count everything again. The published totals therefore follow only the increases of the
   * sum.
   */
  private synchronized void totals(PrometheusTextEncoder out, long[] all) throws IOException {
    for (int i = 0; i < all.length; i++) {
      published[i] += Math.max(0, all[i] - sum[i]);
      sum[i] = all[i];
      out.family(
              "node_ipvs_" + TOTALS.get(i) + "_total",
              PrometheusTextEncoder.Type.COUNTER,
              "LVS: " + TOTALS.get(i).replace('_', ' ') + " of all services.")
          .add(published[i]);
    }
  }
}
