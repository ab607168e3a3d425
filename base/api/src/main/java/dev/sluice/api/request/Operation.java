package dev.sluice.api.request;

import static dev.sluice.api.request.Parameter.choice;
import static dev.sluice.api.request.Parameter.flag;
import static dev.sluice.api.request.Parameter.number;
import static dev.sluice.api.request.Parameter.requiredText;
import static dev.sluice.api.request.Parameter.text;

import dev.sluice.api.MetricsText;
import dev.sluice.api.config.ActiveConfiguration;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.event.EventList;
import dev.sluice.api.input.RequestFields;
import dev.sluice.api.ipvs.IpvsAnswer;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.maintenance.SiteOrder;
import dev.sluice.api.maintenance.StopAnswer;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.BlockList;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.Overview;
import dev.sluice.api.status.ServerEntry;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrafficHistory;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.api.trace.LogLevelAnswer;
import dev.sluice.api.trace.LogLines;
import dev.sluice.api.trace.ProcessReport;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.api.trace.WhichAnswer;
import dev.sluice.api.why.WhyAnswer;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The table of all operations that the daemon offers. Each constant declares the operation's name
 * on the control socket (its "verb", after the JSON field that carries it), its request record, its
 * response record, the permission that a client needs, and its HTTP route. The control socket, the
 * HTTP server and the OpenAPI document are all driven by this table.
 * docs/development/walkthroughs.md#a-command says how to add an operation.
 *
 * <p>Every command loads this table, so it contains no lambdas: linking them would slow the start.
 */
public enum Operation {
  // Monitoring

  HEALTH(
      Right.HEALTH,
      HttpRoute.at(
              "/healthz", "getHealth", "Whether clients that are sent to this director are served")
          .with(
              text("service", "check only this service, given as 192.0.2.10:80 or by name"),
              text(
                  "address",
                  "check instead whether the site should get clients at this virtual address; 'this' means the address that the request was sent to"))
          .failsWith(503)),
  METRICS(
      "metrics",
      Request.Metrics.class,
      MetricsText.class,
      Right.METRICS,
      HttpRoute.at("/metrics", "getMetrics", "The metrics, in the text format of Prometheus")
          .with(
              flag(
                  "exporter_names",
                  "also write the metrics under the names that keepalived's exporters use"))),
  EXPORTER_METRICS(
      "exporter-metrics", Request.ExporterMetrics.class, MetricsText.class, Right.METRICS),
  STATUS(
      "status",
      Request.Status.class,
      StatusReport.class,
      Right.STATUS,
      HttpRoute.at(
          "/api/v1/status", "getStatus", "The status of the daemon, without the list of services")),
  TEXT("text", Request.Text.class, MetricsText.class, Right.READ),
  OVERVIEW(
      "overview",
      Request.Overview.class,
      Overview.class,
      Right.STATUS,
      HttpRoute.at(
              "/api/v1/overview",
              "getOverview",
              "An overview of the cluster: directors, warnings, services without servers")
          .with(
              number(
                  "since",
                  0,
                  Long.MAX_VALUE,
                  "the edition of an earlier answer, to get only the services that have changed since; 0 in the first request"))
          .compressed()),
  HISTORY(
      "history",
      Request.History.class,
      TrafficHistory.class,
      Right.STATUS,
      HttpRoute.at("/api/v1/history", "getHistory", "The traffic of the last hour")
          .with(
              text(
                  "service",
                  "a name, or as 192.0.2.10:80/tcp; only the busiest 200 have a history"))
          .failsWith(404)),
  TRAFFIC("traffic", Request.Traffic.class, TrafficReport.class, Right.STATUS),
  SERVICES(
      Right.STATUS,
      HttpRoute.at(
              "/api/v1/services",
              "listServices",
              "The services with their servers, a page at a time")
          .with(
              text("name", "the name of the service, or of one of its servers"),
              text("state", "up, degraded, below_quorum, down or never_reached"))
          .paged("services", StatusReport.Service.class)),
  SERVICE(
      Right.STATUS,
      HttpRoute.at("/api/v1/services/{name}", "getService", "One service")
          .with(
              requiredText(
                  "name",
                  "its name, or 192.0.2.10:80/tcp; a shorter form works if it matches only one service"))
          .failsWith(404, 409)),
  SERVERS(
      Right.STATUS,
      HttpRoute.at("/api/v1/servers", "listServers", "Search the servers of all services")
          .with(text("search", "only servers whose name or address contains one of these words"))
          .paged("servers", ServerEntry.class)),
  EVENTS(
      "events",
      Request.Events.class,
      EventList.class,
      Right.READ,
      HttpRoute.at(
              "/api/v1/events",
              "listEvents",
              "The event log; with 'Accept: text/event-stream', a live stream of events")
          .with(
              number(
                  "since",
                  0,
                  Long.MAX_VALUE,
                  "return the events after this number; by default, only new events"),
              number(
                  "wait_seconds",
                  0,
                  60,
                  "seconds to wait for an event if there is none yet; up to 60"))
          .longPolling()),
  OPEN_API(
      Right.STATUS, HttpRoute.at("/api/v1/openapi.json", "getOpenApi", "This API's description")),

  // Troubleshooting

  WHY(
      "why",
      Request.Why.class,
      WhyAnswer.class,
      Right.STATUS,
      HttpRoute.at(
              "/api/v1/why/{kind}/{name}", "why", "Why an object has its state, with the evidence")
          .with(
              choice(
                  "kind",
                  WhyAnswer.KINDS,
                  "instance or vip (answered by Why; an announced vip by WhyAnnounced), service, real"),
              requiredText("name", "its name, or its address"))
          .failsWith(404)),
  CONNECTIONS(
      "ipvs-connections",
      Request.Connections.class,
      IpvsTable.class,
      Right.READ,
      HttpRoute.at("/api/v1/connections", "listConnections", "The connections, a page at a time")
          .with(
              text("client", "an address, ADDRESS:PORT, or a network as ADDRESS/BITS"),
              text("virtual", "a service, by name or in one of the forms of 'client'"),
              text("server", "a real server, by name or in one of the forms of 'client'"),
              text("state", "a connection's state, such as ESTABLISHED, in any letter case"))
          .paged("connections", IpvsTable.Connection.class)),
  CONNECTION_LOG("connection-log", Request.FollowLog.class, LogLines.class, Right.READ),
  LOG_LEVEL("log-level", Request.LogLevel.class, LogLevelAnswer.class, Right.CHANGE),
  PROCESS("process", Request.InspectProcess.class, ProcessReport.class, Right.READ_PRIVATE),
  WHICH(
      "which",
      Request.Which.class,
      WhichAnswer.class,
      Right.READ_PRIVATE,
      HttpRoute.at(
              "/api/v1/which",
              "which",
              "The server that a client would get now, and why; the request changes nothing")
          .with(
              requiredText("client", "the client's address, with or without port"),
              requiredText(
                  "service",
                  "the service that the client connects to, as 192.0.2.10:80 or by name"),
              text(
                  "protocol",
                  "tcp, udp or sctp; by default, the protocol of the service at that address"),
              text("device", "the interface on which the client's packets arrive; by default, any"))
          .failsWith(400)),
  TRACE(
      "trace",
      Request.Trace.class,
      TraceAnswer.class,
      Right.READ_PRIVATE,
      HttpRoute.at(
              "/api/v1/trace",
              "trace",
              "Packets as the forwarding plane sees them, with its verdicts")
          .with(
              text("host", "an address, a name, or a network as ADDRESS/BITS"),
              number("port", 0, 65_535, "the packet's source or destination port"),
              number("count", 1, 10_000, "return after this many packets; default 1000"),
              number(
                  "seconds",
                  0,
                  60,
                  "return after this many seconds at the latest, up to 60; default 5"),
              number(
                  "after",
                  0,
                  Integer.MAX_VALUE,
                  "the value of 'last' in the previous answer, so that no packet is missed"))
          .longPolling()),
  CONFIGURATION(
      "configuration",
      Request.ShowConfiguration.class,
      ActiveConfiguration.class,
      Right.READ_PRIVATE,
      HttpRoute.at(
              "/api/v1/configuration",
              "getConfiguration",
              "The active configuration, without secrets")
          .with(text("search", "only the top-level blocks that contain this text"))
          .compressed()),
  DIFF(
      "diff",
      Request.Diff.class,
      DiffAnswer.class,
      Right.READ_PRIVATE,
      HttpRoute.at("/api/v1/diff", "getDiff", "What a reload would change now")),
  DRIFT(
      "diff-peers",
      Request.DiffPeers.class,
      DriftAnswer.class,
      Right.READ_PRIVATE,
      HttpRoute.at("/api/v1/drift", "getDrift", "How the services of the peers differ")),

  // Maintenance

  CHANGES(
      "change-services",
      Request.ChangeServices.class,
      ServiceChangesAnswer.class,
      Right.CHANGE,
      HttpRoute.at(
              "/api/v1/changes",
              "changeServices",
              "Set runtime overrides of servers, services and clients, all or nothing")
          .withBody(ServiceChanges.class)),
  BLOCKS(
      "blocks",
      Request.Blocks.class,
      BlockList.class,
      Right.READ,
      HttpRoute.at("/api/v1/blocks", "listBlocks", "The networks whose clients are blocked")
          .compressed()),
  SWITCHOVER(
      "switchover",
      Request.Switchover.class,
      SwitchoverAnswer.class,
      Right.CHANGE,
      HttpRoute.at(
              "/api/v1/switchover",
              "switchover",
              "Give the addresses of a VRRP instance to another director")
          .withBody(SwitchoverOrder.class)),
  DIRECTOR(
      "director",
      Request.Director.class,
      DirectorAnswer.class,
      Right.CHANGE,
      HttpRoute.at(
              "/api/v1/director",
              "drainDirector",
              "Give all addresses of this director to the others, or take them back")
          .withBody(DirectorOrder.class)),
  SITE(
      "site",
      Request.Site.class,
      DirectorAnswer.class,
      Right.CHANGE,
      HttpRoute.at(
              "/api/v1/site",
              "drainSite",
              "Send the clients of a site to other sites, or let them return")
          .withBody(SiteOrder.class)),
  WAIT(
      "wait",
      Request.Wait.class,
      ServerWaitAnswer.class,
      Right.READ,
      HttpRoute.at(
              "/api/v1/wait",
              "waitForServers",
              "Wait until servers are drained, or up; status 409 means that they are not, and a Retry-After header means that waiting longer may help")
          .with(
              text("until", "drained (the default) or up"),
              text("real", "a server's name or address; by default, all servers of the service"),
              text(
                  "service", "only in this service; by default, every service that has the server"),
              text("site", "wait instead until the clients have left this drained site"),
              number(
                  "wait_seconds",
                  0,
                  ServerWait.MAX_WAIT_SECONDS,
                  "seconds to wait, up to 60; default 60"))
          .failsWith(400, 404, 409)
          .longPolling()),

  // The configuration and the daemon's life cycle

  RELOAD(
      "reload",
      Request.Reload.class,
      ReloadAnswer.class,
      Right.CHANGE,
      HttpRoute.at("/api/v1/reload", "reload", "Reload the configuration")
          .with(flag("force", "reload even if that removes everything"), Parameter.BASIS)),
  RESTORE(
      "restore",
      Request.Restore.class,
      ReloadAnswer.class,
      Right.CHANGE,
      HttpRoute.at("/api/v1/rollback", "rollback", "End a trial, or restore the previous files")
          .with(Parameter.BASIS)),
  APPLY("apply", Request.Apply.class, ReloadAnswer.class, Right.CHANGE),
  ROLLBACK("rollback", Request.Rollback.class, ReloadAnswer.class, Right.CHANGE),
  STOP("stop", Request.Stop.class, StopAnswer.class, Right.CHANGE),

  // apply --all

  FILES("files", Request.ListFiles.class, RunningFiles.class, Right.READ_PRIVATE),
  PREVIEW("preview", Request.Preview.class, ChangePreview.class, Right.READ_PRIVATE),
  PROBE_VIPS("probe-vips", Request.ProbeVips.class, VipProbe.Results.class, Right.READ_PRIVATE),
  REVISION("revision", Request.Revise.class, KnownRevisions.class, Right.CHANGE),

  // ipvsadm

  IPVS_TABLE("ipvs-table", Request.Services.class, IpvsTable.class, Right.STATUS),
  IPVS_TEMPLATES("ipvs-templates", Request.Templates.class, IpvsTable.class, Right.STATUS),
  IPVS_CHANGE("ipvs-change", Request.Change.class, IpvsAnswer.class, Right.CHANGE);

  private final @Nullable String verb;
  private final @Nullable Class<? extends Record> requestType;
  private final @Nullable Class<?> responseType;
  private final Right permission;

  @SuppressWarnings("ImmutableEnumChecker") // only the rows above set its properties
  private final @Nullable HttpRoute route;

  /** Declares an operation that only the control socket offers. */
  <Q extends Record & Request> Operation(
      String verb, Class<Q> requestType, Class<?> responseType, Right permission) {
    this(verb, requestType, responseType, permission, null);
  }

  /**
   * Declares an operation that only HTTP offers. The HTTP server builds the response itself,
   * usually from other operations.
   */
  Operation(Right permission, HttpRoute route) {
    this(null, null, null, permission, route);
  }

  <Q extends Record & Request> Operation(
      @Nullable String verb,
      @Nullable Class<Q> requestType,
      @Nullable Class<?> responseType,
      Right permission,
      @Nullable HttpRoute route) {
    this.verb = verb;
    this.requestType = requestType;
    this.responseType = responseType;
    this.permission = permission;
    this.route = route;
  }

  /** Returns the operation with this name on the control socket, or null if there is none. */
  static @Nullable Operation named(String verb) {
    for (Operation operation : values()) {
      if (verb.equals(operation.verb)) {
        return operation;
      }
    }
    return null;
  }

  static Operation of(Class<? extends Request> requestType) {
    for (Operation operation : values()) {
      if (operation.requestType == requestType) {
        return operation;
      }
    }
    throw new IllegalStateException(requestType + " has no row in " + Operation.class);
  }

  /**
   * Parses the request.
   *
   * @throws IllegalArgumentException if the request is invalid; the message says why
   */
  public Request read(RequestFields in) {
    return RequestReader.read(Objects.requireNonNull(requestType), in);
  }

  /** Returns the JSON names of the request's fields. */
  public List<String> fields() {
    return RequestFields.namesOf(Objects.requireNonNull(requestType));
  }

  /**
   * Returns the operation's name on the control socket. Must not be called for an operation that
   * only HTTP offers.
   */
  public String verb() {
    return Objects.requireNonNull(verb);
  }

  /**
   * Returns the record type of the response. Must not be called for an operation that only HTTP
   * offers.
   */
  public Class<?> responseType() {
    return Objects.requireNonNull(responseType);
  }

  public Right permission() {
    return permission;
  }

  /** Returns the HTTP route, or null if HTTP does not offer this operation. */
  public @Nullable HttpRoute route() {
    return route;
  }
}
