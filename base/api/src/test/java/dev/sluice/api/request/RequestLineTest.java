package dev.sluice.api.request;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.api.ChangeAnswer;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.ipvs.IpvsChange;
import dev.sluice.api.ipvs.IpvsDaemon;
import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsServer;
import dev.sluice.api.ipvs.IpvsService;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceChange.Then;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.trace.WhichQuestion;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Requests as programs write them that know the daemon from its release on. */
class RequestLineTest {
  private static Stream<Request> everyKind() {
    var key = new IpvsKey(IpvsKey.Kind.TCP, "192.0.2.10", 80, 0, false);
    var service = new IpvsService(key, "wrr", 1, 300, 24, "sip", true, List.of("192.0.2.5"));
    var tunnel = new IpvsServer.Tunnel(IpvsServer.TunnelType.GUE, 6080, IpvsServer.Checksum.FULL);
    var server = new IpvsServer("192.0.2.21", 8080, IpvsServer.Method.TUNNEL, 3, 20, 10, tunnel);
    var sync = new IpvsDaemon(IpvsDaemon.Role.BACKUP, "eth0", 7, 1400, "224.0.0.81", 8848, 2);
    return Stream.of(
        new Request.LogLevel("debug", 900L),
        new Request.LogLevel(null, null),
        new Request.InspectProcess(),
        Request.Change.of(
            List.of(
                IpvsChange.ofService(IpvsChange.Operation.ADD_SERVICE, service),
                IpvsChange.ofServer(IpvsChange.Operation.EDIT_SERVER, key, server),
                IpvsChange.ofKey(IpvsChange.Operation.ZERO, IpvsKey.ofMark(4294967295L, true)),
                IpvsChange.ofTimeouts(new IpvsChange.Timeouts(1, 2, 3)),
                IpvsChange.ofDaemon(IpvsChange.Operation.START_DAEMON, sync),
                IpvsChange.ofLocalAddress(
                    IpvsChange.Operation.ADD_LOCAL_ADDRESS, key, "192.0.2.5")),
            true),
        new Request.ChangeServices(
            new ServiceChanges(
                List.of(
                    new ServiceChange(Operation.DRAIN, "a", "b", null, 9L, Then.DROP, null),
                    new ServiceChange(Operation.ADD, "a", "b", 4, null, null, null),
                    new ServiceChange(Operation.ADD, null, null, null, null, null, "x {\n\té}"),
                    ServiceChange.block("198.51.100.0/24", "a", 9L, true),
                    ServiceChange.unblock("2001:db8::/64", null)),
                false,
                null,
                null)),
        new Request.Blocks(),
        new Request.Site("west", new DirectorOrder(true, false, true, true)),
        new Request.Guarded(new Request.Reload(true), true, null),
        new Request.Guarded(new Request.Restore("token ci", "0a1b"), false, 3L),
        new Request.Status(),
        new Request.Metrics(),
        new Request.ExporterMetrics(),
        new Request.Status("192.0.2.10:80"),
        new Request.Why("real", "192.0.2.21"),
        new Request.Text(List.of("ipvsadm", "-Ln")),
        new Request.Services(null),
        new Request.Templates(key),
        new Request.Connections(),
        Request.Change.of(List.of(), false),
        Request.Change.of(List.of(IpvsChange.ofAll(IpvsChange.Operation.FLUSH)), true),
        new Request.Trace(new TraceQuestion("192.0.2.1", 0, -1, true)),
        new Request.Which(WhichQuestion.of("198.51.100.7", "192.0.2.10:53/udp", null, "eth0")),
        new Request.ChangeServices(new ServiceChanges(List.of(), true, 7L, "ann")),
        new Request.FollowLog(5L, 20),
        new Request.Events(new EventQuestion(5L, 20)),
        new Request.Events(new EventQuestion(null, 0)),
        new Request.Switchover(new SwitchoverOrder("web", "lb2", false, false)),
        new Request.Director(new DirectorOrder(false, true, true, false)),
        new Request.Reload(true),
        new Request.Overview(3L),
        new Request.Wait(new ServerWait(ServerWait.Until.UP, "web", "192.0.2.21", 5, null)),
        new Request.Wait(ServerWait.forDirector(1)),
        new Request.History("192.0.2.10:80/tcp"),
        new Request.Traffic(30),
        new Request.ShowConfiguration("web"),
        new Request.ListFiles(),
        new Request.Revise(null),
        new Request.Revise(Revision.after(List.of(), 7).line()),
        new Request.Preview(Candidate.ofRollout("new.conf"), true),
        new Request.Diff(null),
        new Request.DiffPeers(),
        new Request.ProbeVips(
            List.of(
                new VipProbe(
                    "192.0.2.21", "192.0.2.10", 80, VipProbe.Way.nat(List.of("192.0.2.99"))))),
        new Request.ProbeVips(List.of(new VipProbe("192.0.2.21", "192.0.2.10", 80, null))),
        new Request.Apply(new Candidate("candidate-1", "/root/new.conf"), 60, true),
        new Request.Rollback(),
        new Request.Restore("token ci", "0a1b"),
        new Request.Stop());
  }

  @ParameterizedTest
  @MethodSource("everyKind")
  void comesBackAsItWas(Request request) {
    var line = new RequestLine(request, "net:[1]");
    assertThat(RequestLine.read(line.toJson())).isEqualTo(line);
    assertThat(line.toJson()).doesNotContain("null");
  }

  /** Only this shows that a question has a row, and that its {@code read} fits its components. */
  @Test
  void everyQuestionHasAnExample() {
    assertThat(everyKind().<Class<?>>map(Request::getClass))
        .containsAll(questions(Request.class).toList());
  }

  private static Stream<Class<?>> questions(Class<?> type) {
    return type.isSealed()
        ? Stream.of(type.getPermittedSubclasses()).flatMap(RequestLineTest::questions)
        : Stream.of(type);
  }

  /** HTTP promises a dry run of every change, and tells a refusal by its status. */
  @Test
  void aChangeWithARouteHasADryRunAndAChangeAnswer() {
    assertThat(everyKind())
        .filteredOn(
            r -> r.operation().permission() == Right.CHANGE && r.operation().route() != null)
        .allMatch(r -> ChangeAnswer.class.isAssignableFrom(r.operation().responseType()))
        .filteredOn(r -> !(r instanceof Request.ChangeServices || r instanceof Request.Guarded))
        .hasOnlyElementsOfType(Request.Guardable.class);
  }

  @Test
  void monitorsOnlyRead() {
    assertThat(
            everyKind().filter(r -> r.operation().permission().isForMonitors()).map(Request::verb))
        .contains("status", "why", "overview", "history", "text", "metrics", "exporter-metrics")
        .contains("ipvs-table", "ipvs-templates", "ipvs-connections", "events", "wait")
        .doesNotContain("which", "trace", "configuration", "diff", "diff-peers", "files")
        .doesNotContain("log-level", "process")
        .doesNotContain("preview", "probe-vips", "revision", "reload", "stop", "ipvs-change");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "{\"verb\":\"status\"}                  | status",
        "{\"verb\":\"ipvs-table\"}              | ipvs-table",
        "{\"verb\":\"ipvs-templates\"}          | ipvs-templates",
        "{\"verb\":\"reload\",\"force\":true}   | reload",
        "{\"verb\":\"ipvs-change\",\"changes\":[{\"operation\":\"FLUSH\"}]} | ipvs-change",
        "{\"verb\":\"status\",\"of_tomorrow\":1} | status"
      })
  void shortOnesAreUnderstood(String line, String verb) {
    assertThat(RequestLine.read(line).request().verb()).isEqualTo(verb);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\"content\":\"../../etc/shadow\",\"name\":\"a\"}",
        "{\"content\":\"candidate-1\"}",
        "{}"
      })
  void aCandidateLiesInTheRuntimeDirectory(String candidate) {
    String line = "{\"verb\":\"diff\",\"candidate\":" + candidate + "}";
    assertThatThrownBy(() -> RequestLine.read(line).request())
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("candidate");
  }
}
