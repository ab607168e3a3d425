package dev.sluice.report.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.ipvs.IpvsTable;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Services as dashboards of keepalived_exporter and node_exporter look for them. */
class IpvsMetricsTest {
  private final IpvsMetrics metrics = new IpvsMetrics();

  private List<String> told(IpvsTable.Service... services) throws IOException {
    var bytes = new ByteArrayOutputStream();
    var text = new BufferedUtf8Writer(bytes);
    metrics.write(
        new IpvsTable(0, IpvsChange.Timeouts.DEFAULT, List.of(services), List.of()),
        new PrometheusTextEncoder(text));
    text.flush();
    return bytes.toString(StandardCharsets.UTF_8).lines().toList();
  }

  private static IpvsTable.Service service(IpvsKey key, long connections, String server) {
    var counted = new IpvsTable.Statistics(connections, 2, 3, 4, 5, 0, 0, 0, 0, 0);
    var real =
        new IpvsServer(server, 8080, IpvsServer.Method.ROUTE, 7, 0, 0, IpvsServer.Tunnel.IPIP);
    return new IpvsTable.Service(
        new IpvsService(key, "rr", 0, 0, 32, null, false),
        false,
        counted,
        List.of(new IpvsTable.Server(real, 11, 12, 0, counted)));
  }

  @Test
  void labelsIdentifyEveryKindOfService() throws Exception {
    assertThat(
            told(
                service(IpvsKey.of(IpvsKey.Kind.UDP, "2001:db8::1", 53), 1, "2001:db8::2"),
                service(IpvsKey.ofMark(257, false), 1, "10.0.0.1"),
                service(IpvsKey.ofMark(257, true), 1, "2001:db8::3")))
        .contains(
            "keepalived_lvs_vip_out_packets{addr=\"2001:db8::1:53\",proto=\"17\"} 3",
            "keepalived_lvs_vip_conn{addr=\"fwmark 257\",proto=\"0\"} 1",
            "keepalived_lvs_rs_out_bytes{vip=\"2001:db8::1:53\",proto=\"17\",addr=\"2001:db8::2:8080\"}"
                + " 5",
            "node_ipvs_backend_connections_active{local_address=\"2001:db8::1\",local_port=\"53\","
                + "proto=\"UDP\",local_mark=\"\",remote_address=\"2001:db8::2\",remote_port=\"8080\"}"
                + " 11",
            "node_ipvs_backend_weight{local_address=\"\",local_port=\"0\",proto=\"FWM\","
                + "local_mark=\"00000101\",remote_address=\"10.0.0.1\",remote_port=\"8080\"} 7")
        .filteredOn(line -> !line.startsWith("#"))
        .doesNotHaveDuplicates();
  }

  /** Prometheus takes a smaller number for a restart, and adds all of it once more. */
  @Test
  void aServiceThatGoesDoesNotTakeItsTrafficBack() throws Exception {
    IpvsKey web = IpvsKey.of(IpvsKey.Kind.TCP, "192.0.2.1", 80);
    IpvsKey mail = IpvsKey.of(IpvsKey.Kind.TCP, "192.0.2.1", 25);
    assertThat(told(service(web, 100, "10.0.0.1"), service(mail, 50, "10.0.0.1")))
        .contains("node_ipvs_connections_total 150");
    assertThat(told(service(mail, 60, "10.0.0.1"))).contains("node_ipvs_connections_total 150");
    assertThat(told(service(mail, 75, "10.0.0.1"))).contains("node_ipvs_connections_total 165");
  }
}
