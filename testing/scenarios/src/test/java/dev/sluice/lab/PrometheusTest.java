package dev.sluice.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A real Prometheus scrapes a director, with the alert rules and the dashboard of the package. */
@Tag("netns")
@Tag("xdp")
@ExtendWith(LabExtension.class)
@Tag("rest")
class PrometheusTest {
  private static final Path MONITORING =
      Path.of("../..", "packaging", "monitoring").toAbsolutePath().normalize();
  private static final String PROMETHEUS = "127.0.0.1:9090";
  private static final String VIP = "10.90.0.100";

  private static final String CONFIGURATION =
      """
      api {
        listen 127.0.0.1:9180
        exporter_metrics
      }
      vrrp_instance web {
        interface eth0
        virtual_router_id 51
        priority 150
        virtual_ipaddress {
          10.90.0.100/24
        }
      }
      virtual_server 10.90.0.100 80 {
        lb_algo rr
        lb_kind DR
        protocol TCP
        real_server 10.90.0.11 80 {
          weight 3
        }
      }
      """;

  @BeforeAll
  static void tools() {
    Requirements.tool("prometheus", "prometheus");
    Requirements.tool("promtool", "prometheus");
  }

  @Test
  void dashboardsOldAndNewFindTheirNumbers(Lab lab) throws IOException {
    LabHost host = lab.segment("lan").join(lab.host("director"), "10.90.0.1/24");
    LabDirector director = LabDirector.of(host, Requirements.sluice(), CONFIGURATION).start();
    director.awaitMaster("web", VIP);
    Path folder = lab.folder("prometheus");
    Path settings =
        Files.writeString(
            folder.resolve("prometheus.yml"),
            """
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: [%s]
            scrape_configs:
              - job_name: web
                static_configs: [{targets: ['127.0.0.1:9180']}]
            """
                .formatted(MONITORING.resolve("alerts.yml")));
    host.start(
        "prometheus",
        List.of(
            "prometheus",
            "--config.file=" + settings,
            "--storage.tsdb.path=" + folder.resolve("data"),
            "--web.listen-address=" + PROMETHEUS));
    lab.await(
        "Prometheus to have scraped the director",
        () -> query(host, "sluice_vrrp_state{state=\"MASTER\"} == 1").out().contains("web"));

    for (String expected :
        List.of(
            "keepalived_up == 1",
            "keepalived_vrrp_state{iname='web',intf='eth0',vrid='51',ip_address='10.90.0.100/24'}"
                + " == 2",
            "keepalived_become_master_total{iname='web',intf='eth0',vrid='51'} == 1",
            "keepalived_vrrp_advert_sent{name='web',intf='eth0',vrid='51',state='MASTER'} > 0",
            "keepalived_lvs_vip_conn{addr='10.90.0.100:80',proto='6'} == 0",
            "keepalived_lvs_rs_in_bytes{vip='10.90.0.100:80',addr='10.90.0.11:80'} == 0",
            "node_ipvs_backend_weight{local_address='10.90.0.100',local_port='80',"
                + "remote_address='10.90.0.11',remote_port='80',proto='TCP',local_mark=''} == 3",
            "node_ipvs_connections_total == 0")) {
      awaitSamples(host, expected);
    }

    LenientJson dashboard =
        LenientJson.parse(Files.readString(MONITORING.resolve("grafana-dashboard.json")));
    assertThat(dashboard.get("panels").items()).isNotEmpty();
    for (LenientJson panel : dashboard.get("panels").items()) {
      String expression =
          panel
              .get("targets")
              .items()
              .getFirst()
              .get("expr")
              .text()
              .replace("$job", ".+")
              .replace("$__rate_interval", "1m");
      ExternalCommand.Result result = query(host, expression);
      assertThat(result.status()).as(expression + "\n" + result.err()).isZero();
      // Nothing is down, and nothing was dropped.
      if (!expression.contains("== 0)") && !expression.contains("verdict")) {
        awaitSamples(host, expression);
      }
    }

    String metrics = director.runCommand("metrics", "--exporter-names").orThrow();
    ExternalCommand.Result checked =
        ExternalCommand.run(List.of("promtool", "check", "metrics"), metrics, Lab.AWAIT_TIMEOUT);
    assertThat(checked.status()).as(checked.out() + checked.err()).isZero();
  }

  /** The plane's metrics appear once it is loaded, and a rate takes two scrapes. */
  private static void awaitSamples(LabHost host, String expression) {
    host.lab().await("samples of " + expression, () -> !query(host, expression).out().isBlank());
  }

  private static ExternalCommand.Result query(LabHost host, String expression) {
    return host.run("promtool", "query", "instant", "http://" + PROMETHEUS, expression);
  }
}
