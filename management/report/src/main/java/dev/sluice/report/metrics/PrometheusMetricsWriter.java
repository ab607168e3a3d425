package dev.sluice.report.metrics;

import dev.sluice.api.OpenEnum;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Severity;
import dev.sluice.api.status.AnnounceReport;
import dev.sluice.api.status.CheckState;
import dev.sluice.api.status.InstanceState;
import dev.sluice.api.status.KubernetesReport;
import dev.sluice.api.status.RouteState;
import dev.sluice.api.status.ScriptResult;
import dev.sluice.api.status.ServerCondition;
import dev.sluice.api.status.SessionState;
import dev.sluice.api.status.SiteReport;
import dev.sluice.api.status.SiteRole;
import dev.sluice.api.status.SourceReport;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.VrrpReport;
import dev.sluice.api.status.WayState;
import dev.sluice.check.CheckEngineLoad;
import dev.sluice.check.CheckSnapshot;
import dev.sluice.check.DurationHistogram;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.report.status.ServiceSnapshot;
import java.io.IOException;
import java.io.OutputStream;
import java.lang.foreign.Arena;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Writes the daemon's metrics in the Prometheus text format, as {@code sluice metrics} prints them.
 * Every name begins with {@code sluice_} and includes its unit. No label ever contains a client's
 * address.
 *
 * <p>There is no metrics registry: each scrape reads the current values from a {@link StatusReport}
 * and the service snapshots. The services are iterated only once, and their samples are buffered in
 * {@link MetricSampleTable}s. The daemon calls {@link #write} on the thread that serves the
 * request, never on the core thread.
 */
public final class PrometheusMetricsWriter {

  private static final String DROPPED = "dropped_";

  private final PrometheusTextEncoder out;

  private PrometheusMetricsWriter(BufferedUtf8Writer out) {
    this.out = new PrometheusTextEncoder(out);
  }

  /**
   * Writes the metrics of one scrape.
   *
   * @param services the snapshots of all services; iterated only once
   * @param durations how long the attempts of each service's health checks took
   */
  public static void write(
      StatusReport report,
      List<ServiceSnapshot> services,
      Map<VirtualServer.Key, DurationHistogram> durations,
      CheckEngineLoad load,
      OutputStream out)
      throws IOException {
    var text = new BufferedUtf8Writer(out);
    var metrics = new PrometheusMetricsWriter(text);
    metrics.daemon(report);
    metrics.vrrp(report.vrrp());
    metrics
        .gauge("vrrp_lateness_seconds", "Worst delay of an advert or takeover in five minutes.")
        .add(report.vrrpLoop().lateRecentMicros() / 1e6);
    metrics.scripts(
        report.scripts().stream().filter(s -> s.result() != ScriptResult.RUNNING).toList());
    metrics.bfd(report);
    metrics.peers(report.peers());
    PeerMetrics.write(report, metrics.out);
    if (report.kubernetes() != null) {
      metrics.kubernetes(report.kubernetes());
    }
    if (report.announce() != null) {
      metrics.announce(report.announce());
    }
    if (report.site() != null) {
      metrics.site(report.site());
    }
    FloatingIpMetrics.write(report.floatingAddresses(), metrics.out);
    metrics.services(services);

    metrics.sources(report.sources());
    metrics.durations(durations);
    metrics.symptoms(report.signs());
    metrics.engine(load);
    metrics.plane(report.plane());
    text.flush();
  }

  private PrometheusTextEncoder.Family gauge(String name, String help) {
    return out.family("sluice_" + name, PrometheusTextEncoder.Type.GAUGE, help);
  }

  private PrometheusTextEncoder.Family counter(String name, String help) {
    return out.family("sluice_" + name + "_total", PrometheusTextEncoder.Type.COUNTER, help);
  }

  private void daemon(StatusReport r) throws IOException {
    gauge("info", "Always 1; the version is a label.").add(1, "version", r.version());
    gauge("start_time_seconds", "Start time of the daemon, in seconds since the epoch.")
        .add(Instant.parse(r.startedAt()).toEpochMilli() / 1e3);
    gauge("config_generation", "Configurations accepted since the start.").add(r.generation());
    gauge("blocks", "Blocks of clients; 'sluice get blocks' lists them.").add(r.blockCount());
    gauge("warnings", "Number of problems of any severity; 'sluice status' lists them.")
        .add(r.problems().size());
    problems(r.problems());
  }

  /**
   * Writes the number of problems by code and severity. Every series exists from the start, so that
   * an alert sees it rise from 0.
   */
  private void problems(List<Problem> all) throws IOException {
    Map<String, List<Problem>> byCode = all.stream().collect(Collectors.groupingBy(Problem::code));
    var family = gauge("problems", "Current problems; 'sluice help CODE' explains a code.");
    for (ProblemCode code : ProblemCode.values()) {
      List<Problem> found = byCode.getOrDefault(code.wireName(), List.of());
      for (Severity severity : Severity.values()) {
        long count = found.stream().filter(p -> p.severity() == severity).count();
        boolean possible =
            severity == code.severity()
                || (severity == Severity.WARNING && code.severity() == Severity.CRITICAL);
        if (possible || count > 0) {
          family.add(count, "code", code.wireName(), "severity", severity.wireName());
        }
      }
    }
  }

  private void vrrp(List<VrrpReport> instances) throws IOException {
    var states = gauge("vrrp_state", "1 for the state that the instance is in.");
    for (VrrpReport v : instances) {
      for (InstanceState state : OpenEnum.known(InstanceState.class)) {
        states.add(state == v.state() ? 1 : 0, "instance", v.name(), "state", state.wireName());
      }
    }
    var priorities = gauge("vrrp_priority", "The effective priority.");
    for (VrrpReport v : instances) {
      priorities.add(v.effectivePriority(), "instance", v.name());
    }
    var events = counter("vrrp_events", "Events of the VRRP instance, by type.");
    for (VrrpReport v : instances) {
      for (Map.Entry<String, Long> e : v.counters().entrySet()) {
        events.add(e.getValue(), "instance", v.name(), "event", e.getKey());
      }
    }
  }

  private void scripts(List<StatusReport.Script> scripts) throws IOException {
    var good = gauge("script_up", "1 if the vrrp_script is up.");
    for (StatusReport.Script s : scripts) {
      good.add(s.result() == ScriptResult.GOOD ? 1 : 0, "script", s.name());
    }
    var flaps = counter("script_flaps", "Times that the vrrp_script went from up to down.");
    for (StatusReport.Script s : scripts) {
      flaps.add(s.flaps(), "script", s.name());
    }
  }

  private void bfd(StatusReport report) throws IOException {
    var states = gauge("bfd_state", "1 for the state that the session is in.");
    for (StatusReport.Bfd b : report.bfd()) {
      for (SessionState state : OpenEnum.known(SessionState.class)) {
        states.add(state == b.state() ? 1 : 0, "session", b.name(), "state", state.wireName());
      }
    }
    var intervals =
        gauge("bfd_interval_seconds", "Negotiated interval between BFD packets, by sender.");
    for (StatusReport.Bfd b : report.bfd()) {
      intervals.add(b.txMs() / 1e3, "session", b.name(), "sender", "we");
      intervals.add(b.rxMs() / 1e3, "session", b.name(), "sender", "neighbour");
    }
    var detection =
        gauge(
            "bfd_detection_seconds",
            "Time without a packet after which the neighbour is declared down.");
    for (StatusReport.Bfd b : report.bfd()) {
      detection.add(b.detectionMs() / 1e3, "session", b.name());
    }
    var flaps = counter("bfd_flaps", "How often the session was up and failed.");
    for (StatusReport.Bfd b : report.bfd()) {
      flaps.add(b.flaps(), "session", b.name());
    }
    var dropped = counter("bfd_dropped_packets", "Dropped BFD packets, by reason.");
    for (StatusReport.Bfd b : report.bfd()) {
      dropped(dropped, b.name(), b.counters());
    }
    dropped(dropped, "", report.bfdUnmatched());
  }

  private static void dropped(
      PrometheusTextEncoder.Family family, String session, Map<String, Long> counters)
      throws IOException {
    for (Map.Entry<String, Long> e : counters.entrySet()) {
      if (e.getKey().startsWith(DROPPED)) {
        family.add(
            e.getValue(), "session", session, "reason", e.getKey().substring(DROPPED.length()));
      }
    }
  }

  private void announce(AnnounceReport report) throws IOException {
    var states =
        gauge(
            "announce_state", "1 for the current announcement class of the VIP, or for withdrawn.");
    for (AnnounceReport.Address a : report.addresses()) {
      for (RouteState state : OpenEnum.known(RouteState.class).reversed()) {
        states.add(state == a.state() ? 1 : 0, "address", a.address(), "state", state.wireName());
      }
    }
    var exports = gauge("announce_exports", "BGP sessions that export the address.");
    for (AnnounceReport.Address a : report.addresses()) {
      exports.add(a.exportedTo().size(), "address", a.address());
    }
  }

  private void kubernetes(KubernetesReport report) throws IOException {
    gauge(
            "kubernetes_connected",
            "1 if the API server is connected, 0 if the last good state is served.")
        .add(report.connected() ? 1 : 0);
    gauge("kubernetes_pending_services", "Services of type LoadBalancer without an address.")
        .add(report.pending());
    var size = gauge("kubernetes_pool_addresses", "Addresses in the pool.");
    for (KubernetesReport.Pool pool : report.pools()) {
      size.add(pool.size(), "pool", pool.name());
    }
    var used =
        gauge(
            "kubernetes_pool_used_addresses",
            "Addresses of the pool that are assigned to Services.");
    for (KubernetesReport.Pool pool : report.pools()) {
      used.add(pool.used(), "pool", pool.name());
    }
  }

  private void site(SiteReport site) throws IOException {
    gauge("site_drained", "1 if this director's site is drained.")
        .add(site.state() == SiteRole.DRAINED ? 1 : 0, "site", site.name());
    var healthy = gauge("site_address_healthy", "1 if the site accepts clients at the address.");
    for (SiteReport.Address a : site.addresses()) {
      healthy.add(a.healthy() ? 1 : 0, "site", site.name(), "address", a.address());
    }
  }

  private void sources(List<SourceReport> sources) throws IOException {
    var up = gauge("source_up", "1 if the DNS name or file yields a valid list of real servers.");
    for (SourceReport s : sources) {
      up.add(s.fault() == null && s.answeredAt() != null ? 1 : 0, "source", s.source());
    }
    var servers = gauge("source_servers", "Servers in the last valid list.");
    for (SourceReport s : sources) {
      servers.add(s.servers(), "source", s.source());
    }
  }

  private void peers(List<StatusReport.Peer> peers) throws IOException {
    var inStep = gauge("sync_in_step", "1 if connections are in sync in this direction.");
    for (StatusReport.Peer p : peers) {
      inStep.add(p.taking().state() == WayState.IN_STEP ? 1 : 0, "peer", p.address(), "way", "in");
      inStep.add(p.giving().state() == WayState.IN_STEP ? 1 : 0, "peer", p.address(), "way", "out");
    }
    var lag = gauge("sync_lag_seconds", "Age of the receiver's copy; up to a second while idle.");
    for (StatusReport.Peer p : peers) {
      Double inbound = p.taking().behindMs();
      if (inbound != null) {
        lag.add(inbound / 1e3, "peer", p.address(), "way", "in");
      }
      Double outbound = p.giving().behindMs();
      if (outbound != null) {
        lag.add(outbound / 1e3, "peer", p.address(), "way", "out");
      }
    }
    var withoutRoom =
        gauge(
            "sync_connections_without_room",
            "Live connections that the receiver had no room for since its last full copy.");
    for (StatusReport.Peer p : peers) {
      withoutRoom.add(p.taking().withoutRoom(), "peer", p.address(), "way", "in");
      withoutRoom.add(p.giving().withoutRoom(), "peer", p.address(), "way", "out");
    }
    var transferred =
        counter("sync_connections", "Connections transferred, including repetitions.");
    for (StatusReport.Peer p : peers) {
      transferred.add(p.taking().connections(), "peer", p.address(), "way", "in");
      transferred.add(p.giving().connections(), "peer", p.address(), "way", "out");
    }
    var refused =
        counter(
            "sync_refused_connections", "Connections from the peer that were rejected, by reason.");
    for (StatusReport.Peer p : peers) {
      refused.add(p.unknown(), "peer", p.address(), "reason", "unknown_service");
      refused.add(p.homeless(), "peer", p.address(), "reason", "no_room");
      refused.add(p.clashed(), "peer", p.address(), "reason", "port_clash");
    }
  }

  private void services(List<ServiceSnapshot> services) throws IOException {
    try (Arena arena = Arena.ofConfined()) {
      var ofServices = new MetricSampleTable(arena, 5);
      var ofDrops = new MetricSampleTable(arena, 1);
      var ofReals = new MetricSampleTable(arena, 6);
      var ofChecks = new MetricSampleTable(arena, 5);
      var ofPauses = new MetricSampleTable(arena, 2);
      var names = new ConfiguredNameMetrics(arena);
      var forwarding = new ForwardingMetrics(arena);
      var labels = new PrometheusLabelBuffer();
      var drains = new DrainMetrics();
      for (ServiceSnapshot s : services) {
        names.add(s);
        forwarding.add(s);
        labels.truncate(0);
        labels.add("service", s.name());
        ofServices.add(
            labels,
            s.quorate() ? 1 : 0,
            s.sorryActive() ? 1 : 0,
            s.counted().connections(),
            s.counted().inPackets(),
            s.counted().inBytes());
        int service = labels.length();
        for (Map.Entry<String, Long> e : s.drops().entrySet()) {
          labels.truncate(service);
          ofDrops.add(labels.add("verdict", e.getKey()), e.getValue());
        }
        for (ServiceSnapshot.Real r : s.reals()) {
          labels.truncate(service);
          real(labels, r, ofReals, ofPauses, ofChecks);
          drains.add(s, r);
        }
      }
      services(ofServices);
      counter("service_dropped_packets", "Dropped packets to the service, by verdict.")
          .add(ofDrops, 0);
      reals(ofReals);
      gauge("real_paused", "1 if redispatch or passive_check keeps new clients from the server.")
          .add(ofPauses, 0);
      counter("real_redispatched", "New connections that were moved from this server to another.")
          .add(ofPauses, 1);
      drains.write(out);
      checks(ofChecks);
      names.write(out);
      forwarding.write(out);
    }
  }

  private static void real(
      PrometheusLabelBuffer labels,
      ServiceSnapshot.Real r,
      MetricSampleTable ofReals,
      MetricSampleTable ofPauses,
      MetricSampleTable ofChecks) {
    labels.add(
        "real", Addresses.endpoint(Addresses.text(r.endpoint().address()), r.endpoint().port()));
    ofReals.add(
        labels,
        alive(r.state()),
        r.weight(),
        r.counted().active(),
        r.counted().inactive(),
        r.counted().counters().connections(),
        r.counted().counters().inBytes());
    if (r.redispatched() != null || r.paused() != null) {
      ofPauses.add(
          labels, r.paused() == null ? 0 : 1, r.redispatched() == null ? 0 : r.redispatched());
    }
    int real = labels.length();
    for (int i = 0; i < r.checks().size(); i++) {
      CheckSnapshot c = r.checks().get(i);
      labels.truncate(real);
      // Two checks of a server may differ only in their position, so the index is a label.
      ofChecks.add(
          labels.add("check", c.last().checker().keyword()).add("index", Integer.toString(i)),
          CheckState.valueOf(c.last().phase().name()).isDown() ? 0 : 1,
          c.runs(),
          c.failed(),
          Math.round(c.history().downNanos(System.nanoTime()) / 1e6),
          Math.round(c.last().durationNanos() / 1e3));
    }
  }

  private static int alive(ServerCondition state) {
    return state == ServerCondition.DOWN || state == ServerCondition.GOING_UP ? 0 : 1;
  }

  private void services(MetricSampleTable rows) throws IOException {
    gauge("service_up", "Whether the service has its quorum.").add(rows, 0);
    gauge("service_sorry_server", "Whether the sorry server takes all traffic.").add(rows, 1);
    counter("service_connections", "Total connections to the service.").add(rows, 2);
    counter("service_in_packets", "Packets to the service.").add(rows, 3);
    counter("service_in_bytes", "Bytes to the service.").add(rows, 4);
  }

  private void reals(MetricSampleTable rows) throws IOException {
    gauge("real_up", "1 if the real server is up.").add(rows, 0);
    gauge("real_weight", "The weight in effect.").add(rows, 1);
    gauge("real_active_connections", "Opening and established connections.").add(rows, 2);
    gauge(
            "real_inactive_connections",
            "Other entries in the connection table, such as closing connections.")
        .add(rows, 3);
    counter("real_connections", "Total connections to the real server.").add(rows, 4);
    counter("real_in_bytes", "Bytes to the real server.").add(rows, 5);
  }

  private void checks(MetricSampleTable rows) throws IOException {
    gauge("check_up", "1 if the check is up.").add(rows, 0);
    counter("check_tries", "Attempts of the check.").add(rows, 1);
    counter("check_failures", "Failed attempts of the check.").add(rows, 2);
    counter("check_downtime_seconds", "Total time that the check was down.")
        .add(rows, 3, (millis, to, at) -> PrometheusTextEncoder.number(millis / 1e3, to, at));
    gauge("check_last_duration_seconds", "Duration of the last attempt.")
        .add(rows, 4, (micros, to, at) -> PrometheusTextEncoder.number(micros / 1e3 / 1e3, to, at));
  }

  private void durations(Map<VirtualServer.Key, DurationHistogram> durations) throws IOException {
    var family =
        out.family(
            "sluice_check_duration_seconds",
            PrometheusTextEncoder.Type.HISTOGRAM,
            "Duration of the check attempts of a service.");
    var ends = new byte[DurationHistogram.buckets()][];
    for (int i = 0; i < ends.length; i++) {
      long upper = DurationHistogram.upperNanos(i);
      String end = upper == Long.MAX_VALUE ? "+Inf" : PrometheusTextEncoder.number(upper / 1e9);
      ends[i] = PrometheusLabelBuffer.bytes(",le=\"" + end + "\"");
    }
    for (Map.Entry<VirtualServer.Key, DurationHistogram> e : durations.entrySet()) {
      PrometheusLabelBuffer labels = PrometheusLabelBuffer.of("service", e.getKey().toString());
      int service = labels.length();
      DurationHistogram h = e.getValue();
      long sum = 0;
      for (int i = 0; i < ends.length; i++) {
        sum += h.count(i);
        labels.truncate(service);
        labels.add(ends[i]);
        family.part("_bucket", labels, sum);
      }
      labels.truncate(service);
      family.part("_sum", labels, PrometheusTextEncoder.number(h.sumNanos() / 1e9));
      family.part("_count", labels, sum);
    }
  }

  private void symptoms(List<StatusReport.Symptom> symptoms) throws IOException {
    var family =
        gauge("client_trouble", "1 while a symptom shows that clients are not served, by kind.");
    for (StatusReport.Symptom s : symptoms) {
      String of = s.service() != null ? s.service() : s.vip() == null ? "" : s.vip();
      for (String real : s.reals().isEmpty() ? List.of("") : s.reals()) {
        family.add(1, "kind", s.kind().wireName(), "service", of, "real", real);
      }
    }
  }

  private void engine(CheckEngineLoad load) throws IOException {
    gauge("checks", "Running checks; identical ones are counted once.").add(load.checks());
    gauge("checks_under_way", "Check attempts in progress.").add(load.underWay());
    gauge("checks_queued", "Check attempts that wait for a file descriptor.").add(load.queued());
    var begin =
        new CheckEngineLoad(
            0, 0, 0, 0, 0, 0, 0, 0, Collections.nCopies(load.lateness().size(), 0L));
    out.family(
            "sluice_check_lateness_seconds",
            PrometheusTextEncoder.Type.SUMMARY,
            "Start delay of check attempts since the daemon started.")
        .add(load.latenessNanos(begin, 0.5) / 1e9, "quantile", "0.5")
        .add(load.latenessNanos(begin, 0.99) / 1e9, "quantile", "0.99")
        .part(
            "_sum",
            PrometheusLabelBuffer.of(),
            PrometheusTextEncoder.number(load.lateNanos() / 1e9))
        .part("_count", PrometheusLabelBuffer.of(), load.started());
  }

  private void plane(StatusReport.Plane p) throws IOException {
    var packets = counter("plane_packets", "Packets by verdict.");
    for (Map.Entry<String, Long> e : p.verdicts().entrySet()) {
      packets.add(e.getValue(), "verdict", e.getKey());
    }
    Long protectedPackets = p.untold();
    if (protectedPackets != null) {
      counter("plane_untold_packets", "Packets trimmed or dropped to protect the client's address.")
          .add(protectedPackets);
    }
    StatusReport.ConnectionTable table = p.table();
    if (table != null) {
      gauge("plane_connections", "Entries of the connection table.").add(table.entries());
      gauge("plane_connection_places", "Capacity of the connection table.").add(table.places());
      gauge(
              "plane_connections_full",
              "1 if entries were evicted in the last minute because the table was full.")
          .add(table.full() ? 1 : 0);
    }
    List<StatusReport.LocalPorts> ports = p.localPorts();
    if (ports != null) {
      var used =
          gauge("plane_local_ports_used", "Local ports of full NAT to the server that are in use.");
      for (StatusReport.LocalPorts l : ports) {
        used.add(l.used(), "real", l.server(), "protocol", l.protocol());
      }
      var all = gauge("plane_local_ports", "Local ports of full NAT to the server, in total.");
      for (StatusReport.LocalPorts l : ports) {
        all.add(l.ports(), "real", l.server(), "protocol", l.protocol());
      }
    }
    var attached = gauge("plane_attached", "Whether the plane forwards on this device.");
    for (StatusReport.Interface i : p.interfaces()) {
      String hook = i.hook();
      attached.add(hook == null ? 0 : 1, "device", i.name(), "hook", hook == null ? "" : hook);
    }
  }
}
