package dev.sluice.cli.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.ApiJson;
import dev.sluice.api.command.CommandWording;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.problem.Subject;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.ScriptResult;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.SessionState;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Bfd;
import dev.sluice.api.status.StatusReport.Check;
import dev.sluice.api.status.StatusReport.Interface;
import dev.sluice.api.status.StatusReport.Plane;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Script;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.status.StatusReport.SyncGroup;
import dev.sluice.api.status.SymptomKind;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.testing.Samples;
import dev.sluice.cli.text.HumanUnits;
import dev.sluice.cli.text.ProblemReports;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.AbstractList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** The tables, letter for letter. */
public class StatusReportFormatterTest {
  private static final Instant NOW = Instant.parse("2026-11-01T12:00:00Z");

  public static final StatusReport REPORT =
      Samples.withProblems(
          Samples.of(
              StatusReport.class,
              "0.5",
              4242,
              3,
              "/etc/keepalived/keepalived.conf",
              "2026-10-29T10:00:00Z",
              List.of(
                  Samples.of(
                      VrrpReport.class,
                      "VI_1",
                      InstanceState.MASTER,
                      51,
                      2,
                      "eth0",
                      110,
                      90,
                      List.of("base 110", "-20 script chk"),
                      List.of("192.0.2.10/24", "192.0.2.11/24"),
                      "10.0.0.1",
                      "2026-11-01T11:57:30Z",
                      "no advert from 10.0.0.2 for 3.6 s",
                      List.of(),
                      Map.of("sent", 30L, "received", 2L, "dual_master_millis", 0L),
                      null,
                      0,
                      true,
                      null,
                      null,
                      null,
                      false,
                      List.of(),
                      List.of(),
                      List.of(),
                      new VrrpReport.Lease(10, true)),
                  Samples.of(
                      VrrpReport.class,
                      "VI_LONG_NAME",
                      InstanceState.FAULT,
                      7,
                      3,
                      "eth1",
                      100,
                      100,
                      List.of("base 100"),
                      List.of("2001:db8::10/64"),
                      null,
                      "2026-11-01T11:59:19Z",
                      "eth1 went down",
                      List.of("interface eth1 is down"),
                      Map.of(),
                      null,
                      0,
                      true,
                      null,
                      null,
                      null,
                      false,
                      List.of(),
                      List.of(),
                      List.of(),
                      new VrrpReport.Lease(0, false))),
              List.of(new SyncGroup("G", InstanceState.MASTER, List.of("VI_1", "VI_LONG_NAME"))),
              List.of(new Script("chk", ScriptResult.BAD, "exit 1", 2)),
              List.of(
                  Samples.of(
                      Service.class,
                      "192.0.2.10",
                      443,
                      "tcp",
                      "wrr",
                      "DR",
                      ServiceCondition.DEGRADED,
                      1,
                      "10.1.0.99:443",
                      false,
                      412_345,
                      1_200_000,
                      99_950_000_000L,
                      List.of(
                          Samples.of(
                              Real.class,
                              "10.1.0.11",
                              443,
                              3,
                              3,
                              ServerCondition.UP,
                              82,
                              1500,
                              82_000,
                              9,
                              9,
                              new Check("HTTP_GET", true, "200 for /", 4.1, "2026-10-28T12:00:00Z"),
                              List.of()),
                          Samples.of(
                              Real.class,
                              "10.1.0.13",
                              443,
                              0,
                              1,
                              ServerCondition.DOWN,
                              0,
                              0,
                              5,
                              9,
                              9,
                              new Check(
                                  "HTTP_GET",
                                  false,
                                  "503 for /, expected 200",
                                  12.0,
                                  "2026-11-01T11:59:19Z"),
                              List.of())),
                      false,
                      Serving.MASTER,
                      300,
                      24),
                  Samples.of(
                      Service.class,
                      "2001:db8::10",
                      53,
                      "udp",
                      "rr",
                      "DR",
                      ServiceCondition.UP,
                      1,
                      null,
                      false,
                      0,
                      0,
                      0,
                      List.of(
                          Samples.of(
                              Real.class,
                              "2001:db8::53",
                              53,
                              1,
                              1,
                              ServerCondition.UNCHECKED,
                              0,
                              0,
                              0,
                              0,
                              0,
                              null,
                              List.of())),
                      false,
                      Serving.MASTER)),
              Samples.of(
                  Plane.class,
                  PlaneType.XDP,
                  "auto",
                  true,
                  List.of(
                      new Interface("eth0", 2, "tcx", "veth is virtual", null),
                      new Interface("eth1", 3, null, "belongs to br0", null)),
                  Map.of("FORWARD", 12L, "DROP", 1L),
                  null,
                  new StatusReport.ConnectionTable(1_200, 1_048_576, false)),
              List.of(
                  new Bfd(
                      "left",
                      SessionState.UP,
                      "10.0.0.2",
                      "2026-11-01T11:57:30Z",
                      "",
                      50,
                      50,
                      150,
                      0,
                      Map.of("sent", 9L)),
                  new Bfd(
                      "right",
                      SessionState.DOWN,
                      "10.0.0.3",
                      "2026-11-01T11:59:19Z",
                      "control detection time expired",
                      1000,
                      0,
                      0,
                      2,
                      Map.of())),
              List.of("VI_LONG_NAME is in FAULT: interface eth1 is down"),
              new StatusReport.VrrpLoop(
                  false, 7, 32, 131, 2_097, Map.of("unknown_vrid", 3L), 0, null, null),
              List.of(),
              Map.of(),
              List.of(),
              null,
              List.of()),
          List.of(
              ProblemCode.INSTANCE_FAULT
                  .of(
                      Subject.DIRECTOR,
                      "VI_LONG_NAME is in FAULT: interface eth1 is down",
                      "see 'sluice status' and the log on that director")
                  .criticalIf(false)));

  @Test
  void screen() {
    assertThat(text(new StatusReportFormatter(REPORT, NOW, false)))
        .isEqualTo(
            """
            sluice 0.5  pid 4242  up 3d2h  generation 3  /etc/keepalived/keepalived.conf

            Trouble
              warning instance_fault
                  VI_LONG_NAME is in FAULT: interface eth1 is down
                  remedy    see 'sluice status' and the log on that director
              details: sluice help instance_fault

            VRRP
              VI_1          MASTER  for 2m30s  priority 90 of 110  on eth0
                  192.0.2.10/24 192.0.2.11/24
                  priority 90: base 110, -20 script chk
              VI_LONG_NAME  FAULT   for 41s    priority 100        on eth1
                  2001:db8::10/64  no master is known
              G             MASTER             group of VI_1, VI_LONG_NAME

            BFD
              left   UP    2m30s  with 10.0.0.2  interval 50 ms, timeout 150 ms
              right  DOWN  41s    with 10.0.0.3  control detection time expired  failed 2 times

            Services
              192.0.2.10:443/tcp  wrr DR  DEGRADED 1/2  connections 82  persistent 300 s by /24
                  sorry server 10.1.0.99:443 is not in use
                  10.1.0.11:443  UP 4d     weight 3       active 82  HTTP_GET: 200 for /
                  10.1.0.13:443  DOWN 41s  weight 0 of 1  active 0   HTTP_GET: 503 for /, expected 200 (12.0 ms)
              [2001:db8::10]:53/udp  rr DR  UP 1/1  connections 0
                  [2001:db8::53]:53  UNCHECKED  weight 1  active 0  not checked

            Forwarding
              eBPF, attached to 1 interface, adopted from the previous daemon
                eth0  tcx           (the kernel hook for incoming packets)
                eth1  not attached  belongs to br0

            Scripts
              chk  bad  exit 1  failed 2 times
            """);
  }

  @Test
  void aProxyPairShowsItsProgramFirstAndNothingAboutForwarding() {
    String json =
        ApiJson.toJson(REPORT)
            .replace("\"services\":[{", "\"services\":[],\"ignored\":[{")
            .replace("\"xdp\"", "\"none\"")
            .replace(
                "\"trackers\":[]",
                """
                "trackers":[{"kind":"program","name":"nginx","standing":"down","evidence":""}]\
                """);
    assertThat(text(new StatusReportFormatter(Samples.status(json), NOW, false)))
        .containsSubsequence("nginx  down here", "priority 90 of 110")
        .doesNotContain("Services", "Forwarding");
  }

  /** The report with a JSON value for a field of each server. */
  public static StatusReport withServers(String field, String value) {
    String name = "\"" + field + "\":";
    return Samples.status(ApiJson.toJson(REPORT).replace(name + "null", name + value));
  }

  @Test
  void aPauseShowsInTheLinesOfServiceAndServer() {
    assertThat(text(new StatusReportFormatter(withServers("paused", "\"refused\""), NOW, false)))
        .contains("DEGRADED 1/2, 1 paused", "10.1.0.11:443  PAUSED", "refused; before: HTTP_GET");
  }

  @Test
  void withIpvsRedispatchIsSaidToBeMissing() {
    StatusReport xdp = withServers("redispatched", "0");
    StatusReport ipvs = Samples.status(ApiJson.toJson(xdp).replace("\"xdp\"", "\"ipvs\""));
    assertThat(text(new StatusReportFormatter(xdp, NOW, false))).doesNotContain("redispatch");
    assertThat(text(new StatusReportFormatter(ipvs, NOW, false)))
        .contains("no redispatch with IPVS");
  }

  @Test
  void wideHasCounters() {
    String text = text(new StatusReportFormatter(REPORT, NOW, true));
    assertThat(text)
        .contains("    received 2  sent 30\n")
        .contains("    addresses expire after 10 s without a running daemon\n")
        .contains("    addresses never expire (vip_lease 0)\n")
        .contains("without real-time priority; unknown_vrid 3\n")
        .contains(
            "quorum 1  connections 82  total 412k  packets 1.2M  bytes 100G  persistent 300 s by /24\n")
        .contains("    why: no advert from 10.0.0.2 for 3.6 s\n")
        .contains("    connection table: 1,200 of 1,048,576 entries used\n")
        .contains("    DROP 1  FORWARD 12\n");
  }

  @Test
  void lists() {
    var text = new StatusReportFormatter(REPORT, NOW, false);
    assertThat(text.lines("checks"))
        .isEqualTo(
            """
              10.1.0.11:443  of 192.0.2.10:443/tcp  passes  4d   HTTP_GET: 200 for / (4.1 ms)
              10.1.0.13:443  of 192.0.2.10:443/tcp  fails   41s  HTTP_GET: 503 for /, expected 200 (12.0 ms)
            """);
    assertThat(text.lines("reals").lines()).hasSize(3);
    assertThat(text.lines("services").lines()).hasSize(2);
  }

  @Test
  void jsonOfSomeObjects() {
    String answer = ApiJson.toJson(REPORT);
    assertThat(StatusJsonSelector.select(answer, "{}", List.of("vrrp")))
        .startsWith("[{\"name\":\"VI_1\",\"state\":\"MASTER\",\"vrid\":51")
        .contains("\"master\":null");
    assertThat(StatusJsonSelector.select(answer, "{}", List.of("checks", "reals")))
        .startsWith(
            "{\"checks\":[{\"service_vip\":\"192.0.2.10\",\"service_port\":443,"
                + "\"service_protocol\":\"tcp\",\"address\":\"10.1.0.11\",\"port\":443,"
                + "\"type\":\"HTTP_GET\"")
        .contains("\"reals\":[{\"service_vip\":\"192.0.2.10\"")
        .contains("\"check\":null");
  }

  @Test
  void amountsAndSpans() {
    assertThat(HumanUnits.amount(999)).isEqualTo("999");
    assertThat(HumanUnits.amount(1000)).isEqualTo("1.0k");
    assertThat(HumanUnits.amount(99_949)).isEqualTo("99.9k");
    assertThat(HumanUnits.amount(99_951)).isEqualTo("100k");
    assertThat(HumanUnits.amount(999_600)).isEqualTo("1.0M");
    assertThat(HumanUnits.since("2026-11-01T12:00:05Z", NOW)).isEqualTo("0s");
    assertThat(HumanUnits.since("2026-11-01T10:00:00Z", NOW)).isEqualTo("2h");
    assertThat(HumanUnits.since("2026-11-01T11:30:10Z", NOW)).isEqualTo("29m");
    assertThat(HumanUnits.since(null, NOW)).isEmpty();
    assertThat(HumanUnits.since("yesterday", NOW)).isEmpty();
  }

  @Test
  void getPeersListsTheirProblemsWorstFirst() {
    var report =
        ProblemReports.report(List.of(), ProblemReports.peer("in_sync", ProblemReports.outage()));
    assertThat(new StatusReportFormatter(report, ProblemReports.NOW, false).peers())
        .isEqualTo(
            """
              lb2 (192.0.2.2)  receiving: in sync  sending: in sync
                  its Trouble: shop is down
                      CRITICAL service_down for 41s; remedy there: start its servers
                  its Trouble: 192.0.2.1:443/tcp: 1 of 2 servers is down (and 198 more like it)
                      warning servers_down for 2h; remedy there: start it
                  and 1 more: run 'sluice status' there
            """);
  }

  /** With all servers behind a router, each service has a sign. */
  @Test
  void theSignsAreNotGoneThroughForEachService() {
    int size = 100;
    int[] reads = {0};
    List<StatusReport.Symptom> signs =
        new AbstractList<>() {
          @Override
          public StatusReport.Symptom get(int i) {
            reads[0]++;
            String vip = "192.0.2." + i;
            return new StatusReport.Symptom(
                SymptomKind.REFUSED,
                vip,
                vip + ":80/tcp",
                List.of(),
                true,
                "",
                "it refuses",
                "",
                "",
                "",
                "",
                null);
          }

          @Override
          public int size() {
            return size;
          }
        };
    List<Service> services =
        signs.stream()
            .map(sign ->
                Samples.of(
                    Service.class,
                    String.valueOf(sign.vip()),
                    80,
                    "tcp",
                    "rr",
                    "NAT",
                    ServiceCondition.UP,
                    1,
                    null,
                    false,
                    0,
                    0,
                    0,
                    List.of(),
                    false,
                    Serving.MASTER,
                    0,
                    32))
            .toList();
    List<String> warnings =
        signs.stream().map(sign -> sign.service() + ": it refuses. Probably so.").toList();
    reads[0] = 0;
    String text =
        text(
            new StatusReportFormatter(
                Samples.withProblems(
                    Samples.of(
                        StatusReport.class,
                        REPORT.version(),
                        REPORT.pid(),
                        REPORT.generation(),
                        REPORT.configFile(),
                        REPORT.startedAt(),
                        List.of(),
                        List.of(),
                        List.of(),
                        services,
                        REPORT.plane(),
                        List.of(),
                        warnings,
                        REPORT.vrrpLoop(),
                        signs,
                        Map.of(),
                        List.of(),
                        null,
                        List.of()),
                    warnings.stream()
                        .map(warning ->
                            new Problem(
                                "code_" + warning.hashCode(),
                                Severity.WARNING,
                                Subject.DIRECTOR,
                                null,
                                warning,
                                "",
                                null,
                                List.of()))
                        .toList()),
                NOW,
                false));
    assertThat(text.lines().filter(line -> line.contains("clients not served"))).hasSize(size);
    assertThat(text)
        .as("the first signs, each once")
        .containsOnlyOnce("192.0.2.0:80/tcp: it refuses")
        .contains(" 90 not shown: ");
    assertThat(reads[0]).isLessThanOrEqualTo(5 * size);
  }

  @Test
  void aDrainShowsItsOwnAgeAndEndsWithUndrain() {
    String ofServer = drained("\"real\":\"10.1.0.11:443\",\"weight\":5,");
    assertThat(ofServer)
        .contains("DRAINING 38s", "DOWN 41s", "'reset' also removes its other overrides")
        .contains("ends with: sluice undrain real 10.1.0.11:443 --service 192.0.2.10:443/tcp");
    assertThat(drained(""))
        .contains("DRAINING 38s", "ends with: sluice undrain service 192.0.2.10:443/tcp\n");
  }

  /** The screen with a drain that is 38 s old and has these further fields. */
  private static String drained(String fields) {
    String override =
        "{%s\"service\":\"192.0.2.10:443/tcp\",\"admin\":\"drain\",\"since\":\"%s\"}"
            .formatted(fields, NOW.minusSeconds(38));
    String json =
        ApiJson.toJson(REPORT)
            .replace("\"overrides\":[]", "\"overrides\":[" + override + "]")
            .replaceFirst("(\"10.1.0.11\"[^}]*?\"state\":)\"up\"", "$1\"draining\"");
    return text(new StatusReportFormatter(Samples.status(json), NOW, false));
  }

  private static String text(StatusReportFormatter of) {
    var text = new ByteArrayOutputStream();
    try (var out = new PrintStream(text, false, StandardCharsets.UTF_8)) {
      of.print(out, CommandWording.PLAIN);
    }
    return text.toString(StandardCharsets.UTF_8);
  }
}
