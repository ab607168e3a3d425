package dev.sluice.cli.top;

import static dev.sluice.cli.top.Answers.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.ServiceCondition;
import dev.sluice.api.status.Serving;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.StatusReport.Real;
import dev.sluice.api.status.StatusReport.Service;
import dev.sluice.api.testing.Samples;
import dev.sluice.cli.text.ProblemReports;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The pictures that users see, from fixed answers. */
class TopScreenRendererTest {
  private static TopViewModel top(int columns, int rows) {
    var top = new TopViewModel(Answers.reading(1, Answers.services(1), Answers.WEB));
    List<TopEffect> _ = top.on(new TopEvent.Resized(columns, rows), 0);
    press(top, "j", "Enter");
    DaemonStatusSample next = Answers.reading(2, Answers.services(2), Answers.WEB);
    List<TopEffect> _ = top.on(new TopEvent.Polled(next, 1), next.nanos());
    return top;
  }

  private static void press(TopViewModel top, String... keys) {
    for (String key : keys) {
      List<TopEffect> _ = top.on(new TopEvent.Pressed(new KeyPress(key)), 0);
    }
  }

  private static String picture(TopViewModel top) {
    return text(TopScreenRenderer.draw(top, top.sample().nanos()));
  }

  private static String text(List<StyledLine> lines) {
    return lines.stream()
        .map(line -> line.text().stripTrailing() + "\n")
        .collect(Collectors.joining());
  }

  private static TopViewModel showing(StatusReport head) {
    var top =
        new TopViewModel(
            new DaemonStatusSample(0, ProblemReports.NOW, "lb1", head, List.of(), Map.of()));
    List<TopEffect> _ = top.on(new TopEvent.Resized(80, 24), 0);
    return top;
  }

  @Test
  void oneDeadServiceComesBefore200MinorProblems() {
    TopViewModel top = showing(ProblemReports.report(ProblemReports.outage()));
    assertThat(picture(top).lines()).contains("CRITICAL 41s (w: 200 more): shop is down");
    press(top, "w");
    assertThat(picture(top))
        .containsSubsequence(
            "problems\n  CRITICAL service_down for 41s", "start its servers", "192.0.2.2:443/tcp");
  }

  @Test
  void aBackupShowsTheOutageOfItsMaster() {
    var master = ProblemReports.peer("in_sync", ProblemReports.outage());
    assertThat(picture(showing(ProblemReports.report(ProblemReports.minor(), master))))
        .contains("lb2 CRITICAL\nCRITICAL on lb2 41s (w: 200 more): shop is down\n");
  }

  @Test
  void theUsualTerminal() {
    assertThat(picture(top(80, 24)))
        .isEqualTo(
            """
            sluice 1.0  lb1  generation 42  plane xdp (native)  192.0.2.2 in sync
            warning (w): 192.0.2.10:443/tcp: 1 of 3 servers is down
            VRRP  dns FAULT 1m4s  web MASTER 3d  shop BACKUP 2h
            in  2.2M pkt/s  1.7G bit/s  table  812k/4.2M  out  2.0M pkt/s 15.7G bit/s
              SERVICE            STATE                   OK/S FAIL/S CONN/S ACTIVE  PKT/S
            > 192.0.2.10:443/tcp DEGRADED 1/3               -      -  18.2k  83.1k   182k
                10.1.0.11:443    UP 4d                                    0  82.0k      0
                10.1.0.12:443    DRAINING 9m10s left                      0   1.1k      0
                10.1.0.13:443    DOWN 45s                                 0      0      0
              192.0.2.53:53/udp  UP 1/1                     -      -   200k  82.0k   2.0M
              192.0.2.20:80/tcp  UP 1/1                   100    0.4    100  82.0k   1.0k










            1 of 3 servers is down (10.1.0.13: HTTP 503, expected 200)

            ? help  q quit  / filter  f faults  s sort  Enter open  d drain  y why
            """);
  }

  @Test
  void namesAreShownAndCanBeSearched() {
    Real server =
        Samples.of(
            Real.class,
            "10.1.0.21",
            80,
            1,
            1,
            ServerCondition.UP,
            0,
            0,
            0,
            0,
            0,
            null,
            List.of(),
            false,
            false,
            "web1");
    List<Service> services =
        List.of(
            Answers.service("192.0.2.53", 53, "udp", "rr", "up", 0),
            Samples.of(
                Service.class,
                "192.0.2.20",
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
                List.of(server),
                false,
                Serving.MASTER,
                0,
                32,
                0,
                0,
                null,
                null,
                false,
                false,
                null,
                "shop"));
    var top = new TopViewModel(Answers.reading(1, services, Answers.SHOP));
    List<TopEffect> _ = top.on(new TopEvent.Resized(80, 24), 0);
    press(top, "/", "w", "e", "b", "1", "Enter", "Enter");
    DaemonStatusSample next = Answers.reading(2, services, Answers.SHOP);
    List<TopEffect> _ = top.on(new TopEvent.Polled(next, 1), next.nanos());

    assertThat(picture(top))
        .contains("shop (192.0.2.20:80/tcp) UP", "web1 (10.1.0.21:80)")
        .doesNotContain(Answers.DNS);
  }

  @Test
  void aNarrowOne() {
    TopViewModel top = top(60, 20);
    press(top, "j", "j");
    assertThat(picture(top))
        .isEqualTo(
            """
            sluice 1.0  lb1  generation 42  plane xdp (native)
            warning (w): 192.0.2.10:443/tcp: 1 of 3 servers is down
            VRRP  dns FAULT 1m4s  web MASTER 3d  shop BACKUP 2h
            in  2.2M pkt/s  1.7G bit/s  table  812k/4.2M
              SERVICE            STATE                   OK/S FAIL/S
              192.0.2.10:443/tcp DEGRADED 1/3               -      -
                10.1.0.11:443    UP 4d
            >   10.1.0.12:443    DRAINING 9m10s left
                10.1.0.13:443    DOWN 45s
              192.0.2.53:53/udp  UP 1/1                     -      -
              192.0.2.20:80/tcp  UP 1/1                   100    0.4






            drained; weight 0 of 100, active 1.1k, inactive 3; HTTP_GET:
                HTTP 200 (4.0 ms)
            ? help  q quit  / filter  f faults  s sort  Enter open
            """);
  }

  @Test
  void aWideOneSaysWhy() {
    assertThat(picture(top(200, 24)))
        .contains(
            "     mh   146M  1 of 3 servers is down (10.1.0.13: HTTP 503, expected 200)\n",
            "      0      0  HTTP_GET: HTTP 503, expected 200 (4.0 ms)\n");
  }

  @Test
  void escCancelsTheEditingOfAFilterAsTheFooterSays() {
    TopViewModel top = top(80, 24);
    press(top, "/", "1", "Enter", "/", "x");
    assertThat(picture(top)).contains("/1x_", "Esc cancels");
    press(top, "Esc");
    assertThat(top.listing().filter()).isEqualTo("1");
  }

  /** Whatever the window is made to, no line wraps and none is one too many. */
  @Test
  void everySize() {
    TopViewModel top = top(80, 24);
    for (String mode : List.of("", "?", "Esc", "w", "Esc", "/", "x", "Esc")) {
      press(top, mode);
      for (int columns = 1; columns < 130; columns += 3) {
        for (int rows = 1; rows < 40; rows += 2) {
          List<TopEffect> _ = top.on(new TopEvent.Resized(columns, rows), 0);
          List<StyledLine> lines = TopScreenRenderer.draw(top, top.sample().nanos());
          assertThat(lines).hasSizeLessThanOrEqualTo(rows);
          int widest = columns;
          assertThat(lines).allMatch(line -> line.text().length() <= widest);
        }
      }
    }
  }

  @Test
  void addressesAreNotCutShort() {
    String vip = "2001:db8:1234:5678:9abc:def0:1234:5678";
    List<Service> services =
        List.of(Answers.service(vip, 443, "tcp", "rr", "up", 1, Answers.server(vip, 443)));
    for (int columns : new int[] {60, 80, 200}) {
      var top = new TopViewModel(Answers.reading(1, services));
      List<TopEffect> _ = top.on(new TopEvent.Resized(columns, 24), 0);
      assertThat(picture(top)).contains("  [" + vip + "]:443/tcp UP 1/1");
    }
  }

  /** Ten thousand services: what is drawn is what has room. */
  @Test
  void onlyVisibleLinesAreDrawn() {
    List<Service> services =
        IntStream.range(0, 10_000)
            .mapToObj(
                i -> Answers.service("198.18." + i / 250 + "." + i % 250, 80, "tcp", "rr", "up", 0))
            .toList();
    var top = new TopViewModel(Answers.reading(1, services));
    List<TopEffect> _ = top.on(new TopEvent.Resized(80, 24), 0);
    press(top, "G");
    assertThat(picture(top)).contains("> 198.18.39.249:80/tcp").hasLineCount(24);
  }

  @Test
  void anOldPictureSaysSo() {
    TopViewModel top = top(80, 24);
    long now = top.sample().nanos() + 14 * SECOND;
    List<TopEffect> _ = top.on(new TopEvent.PollFailed("no daemon answers"), now);
    assertThat(TopScreenRenderer.draw(top, now).get(1).text())
        .isEqualTo("14s old: no daemon answers");
    DaemonStatusSample next = Answers.reading(9, Answers.services(9));
    List<TopEffect> _ = top.on(new TopEvent.Polled(next, 1), next.nanos());
    assertThat(picture(top)).doesNotContain(" old");
  }

  @Test
  void whatComesFromOutsideIsText() {
    List<Service> services =
        List.of(
            Answers.service("192.0.2.1", 80, "tcp", "\u001b[2Jrr\u0007", "up\u009b31m\u202e", 1));
    var top = new TopViewModel(Answers.reading(1, services));
    List<TopEffect> _ =
        top.on(new TopEvent.Explained("why", "a\tb\u001b]0;x\u0007\n\u6f22\u0301 \u00e9"), 0);
    String page = picture(top);
    assertThat(page).contains("\na b?]0;x?\n?? \u00e9\n");
    press(top, "Esc");
    assertThat(page + picture(top))
        .doesNotContainPattern("[\\p{Cntrl}&&[^\n]]|[\u0080-\u009f\u202e]");
  }
}
