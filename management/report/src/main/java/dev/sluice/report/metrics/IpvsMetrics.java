package dev.sluice.report.metrics;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsTable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.util.List;
import java.util.Locale;

/**
 * Services and servers under the names of keepalived_exporter and of node_exporter's IPVS
 * collector, which write a server's address in different ways.
 */
final class IpvsMetrics {
  /** The type of keepalived_exporter's counters: Prometheus wants others to end in _total. */
  static final PrometheusText.Type PLAIN_COUNTER = PrometheusText.Type.UNTYPED;

  /** As IPVS counts, and in its order. */
  private static final List<String> COUNTED =
      List.of("conn", "in_packets", "out_packets", "in_bytes", "out_bytes");

  private static final List<String> TOTALS =
      List.of(
          "connections",
          "incoming_packets",
          "outgoing_packets",
          "incoming_bytes",
          "outgoing_bytes");

  /** The sum over all services when it was last told, and what was told. */
  private final long[] sum = new long[TOTALS.size()];

  private final long[] told = new long[TOTALS.size()];

  /** Writes the table, which is read once. */
  void write(IpvsTable table, PrometheusText out) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      var ofServices = new SampleTable(arena, COUNTED.size());
      var ofServers = new SampleTable(arena, COUNTED.size());
      var ofBackends = new SampleTable(arena, 3);
      var labels = new Labels();
      long[] all = new long[TOTALS.size()];
      for (IpvsTable.Service s : table.services()) {
        IpvsKey key = s.service().key();
        String service = name(key);
        String protocol = Integer.toString(number(key.kind()));
        long[] counted = counted(s.statistics());
        for (int i = 0; i < all.length; i++) {
          all[i] += counted[i];
        }
        labels.back(0);
        ofServices.add(labels.add("addr", service).add("proto", protocol), counted);
        labels.back(0);
        int head = labels.add("vip", service).add("proto", protocol).length();
        for (IpvsTable.Server r : s.servers()) {
          labels.back(head);
          IpvsServer server = r.server();
          labels.add("addr", server.address() + ":" + server.port());
          ofServers.add(labels, counted(r.statistics()));
        }
        labels.back(0);
        head = backend(labels, key).length();
        for (IpvsTable.Server r : s.servers()) {
          labels.back(head);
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
   * Written as that exporter does: without brackets. A mark has no address to tell it from others.
   */
  private static String name(IpvsKey key) {
    return key.kind() == IpvsKey.Kind.FWM ? key.toString() : key.address() + ":" + key.port();
  }

  private static int number(IpvsKey.Kind kind) {
    return switch (kind) {
      case TCP -> 6;
      case UDP -> 17;
      case SCTP -> 132;
      case FWM -> 0;
    };
  }

  /** The labels of a service's servers that they share. */
  private static Labels backend(Labels labels, IpvsKey key) {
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

  private static void columns(PrometheusText out, String kind, String of, SampleTable rows)
      throws IOException {
    for (int i = 0; i < COUNTED.size(); i++) {
      String what = TOTALS.get(i).replace('_', ' ');
      out.family(
              "keepalived_lvs_" + kind + "_" + COUNTED.get(i),
              PLAIN_COUNTER,
              "LVS: " + what + " of " + of + ".")
          .add(rows, i);
    }
  }

  private static void backends(PrometheusText out, SampleTable rows) throws IOException {
    var gauge = PrometheusText.Type.GAUGE;
    out.family("node_ipvs_backend_connections_active", gauge, "Connections that count as active.")
        .add(rows, 0);
    out.family("node_ipvs_backend_connections_inactive", gauge, "All other connections.")
        .add(rows, 1);
    out.family("node_ipvs_backend_weight", gauge, "The weight in effect.").add(rows, 2);
  }

  /**
   * IPVS counts for the whole machine, we for each service. When one goes, the sum falls, which
   * Prometheus would take for a restart and count everything again: so what is told stands still.
   */
  private synchronized void totals(PrometheusText out, long[] all) throws IOException {
    for (int i = 0; i < all.length; i++) {
      told[i] += Math.max(0, all[i] - sum[i]);
      sum[i] = all[i];
      out.family(
              "node_ipvs_" + TOTALS.get(i) + "_total",
              PrometheusText.Type.COUNTER,
              "LVS: " + TOTALS.get(i).replace('_', ' ') + " of all services.")
          .add(told[i]);
    }
  }
}
