package dev.sluice.http.answer;

import dev.sluice.api.Failure;
import dev.sluice.api.config.ActiveConfiguration;
import dev.sluice.api.config.DiffAnswer;
import dev.sluice.api.config.DriftAnswer;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.event.EventList;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.ServerWaitAnswer;
import dev.sluice.api.maintenance.SiteOrder;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.maintenance.SwitchoverOrder;
import dev.sluice.api.override.ServiceChanges;
import dev.sluice.api.override.ServiceChangesAnswer;
import dev.sluice.api.status.Overview;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrafficHistory;
import dev.sluice.api.token.SignIn;
import dev.sluice.api.token.Visitor;
import dev.sluice.api.trace.TraceAnswer;
import dev.sluice.api.trace.WhichAnswer;
import dev.sluice.api.why.Why;
import dev.sluice.api.why.WhyAnnounced;
import dev.sluice.api.why.WhyReal;
import dev.sluice.api.why.WhyService;
import dev.sluice.http.access.Access;
import dev.sluice.http.access.Exposure;
import dev.sluice.http.access.Right;
import java.net.InetAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The description of the API, made of the records that are its answers. */
final class OpenApiDocument {
  private static final String JSON = "application/json";

  private final OpenApiSchemas schemas;
  private final Map<String, Map<String, Object>> paths = new LinkedHashMap<>();

  private OpenApiDocument(Path root) {
    this.schemas = new OpenApiSchemas(root);
  }

  /** The whole document. */
  static Map<String, Object> of(Path root) {
    var document = new OpenApiDocument(root);
    document.describeMonitoring();
    document.describeTroubleshooting();
    document.describeCommands();
    return map(
        "openapi",
        "3.1.0",
        "info",
        map(
            "title",
            "sluice",
            "version",
            "1",
            "description",
            "Fields may be added, and are never renamed."),
        "paths",
        document.paths,
        "components",
        map(
            "schemas",
            document.schemas.all(),
            "securitySchemes",
            map(
                "token",
                map(
                    "type",
                    "http",
                    "scheme",
                    "bearer",
                    "description",
                    "Made by 'sluice token create NAME'. On loopback only connections, which, events, trace, configuration and diff need one, and with --admin all that changes things."))));
  }

  private void describeMonitoring() {
    get(
            "/healthz",
            "getHealth",
            "Whether clients that are sent to this director are served",
            map(
                "type",
                "object",
                "properties",
                map("serving", map("type", "boolean")),
                "required",
                List.of("serving")))
        .parameters(
            query("service", "one service, as 192.0.2.10:80 or by name", "string"),
            query(
                "address",
                "instead: whether the site wants clients at a virtual address; this: the one that is asked",
                "string"))
        .errors("503");
    add(
            "get",
            "/metrics",
            "getMetrics",
            "The metrics, in the text format of Prometheus",
            map("text/plain", map("schema", map("type", "string"))))
        .parameters(
            query("exporter_names", "also under the names of keepalived's exporters", "boolean"));
    get(
        "/api/v1/status",
        "getStatus",
        "The daemon without its services",
        schema(StatusReport.class));
    get(
            "/api/v1/overview",
            "getOverview",
            "The cluster at one glance: directors, warnings, services without servers",
            schema(Overview.class))
        .parameters(
            query(
                "since",
                "the edition of an answer: only services that changed since; 0 for the first",
                "integer"));
    get(
            "/api/v1/history",
            "getHistory",
            "The traffic of the last hour",
            schema(TrafficHistory.class))
        .parameters(
            query(
                "service",
                "a name, or as 192.0.2.10:80/tcp; only the busiest 200 have a history",
                "string"))
        .errors("404");
    get(
            "/api/v1/services",
            "listServices",
            "The services with their servers, a page at a time",
            page("services", StatusReport.Service.class))
        .parameters(
            query("name", "of the service, or of one of its servers", "string"),
            query("state", "up, degraded, below_quorum, down or never_reached", "string"))
        .parameters(paging());
    get("/api/v1/services/{name}", "getService", "One service", schema(StatusReport.Service.class))
        .parameters(path("name", "its name, or 192.0.2.10:80/tcp; shorter where that is clear"))
        .errors("404", "409");
    get(
            "/api/v1/events",
            "listEvents",
            "What happened; with 'Accept: text/event-stream' a stream of what happens",
            schema(EventList.class))
        .parameters(
            query("since", "those after this number; without it only new ones", "integer"),
            query("wait_seconds", "for one, where there is none; up to 60", "integer"));
  }

  private void describeTroubleshooting() {
    var reasons = List.of(Why.class, WhyAnnounced.class, WhyService.class, WhyReal.class);
    var name = path("name", "its name, or its address");
    get(
            "/api/v1/why/{kind}/{name}",
            "why",
            "Why an object has its state, with the evidence",
            map("oneOf", reasons.stream().map(this::schema).toList()))
        .parameters(
            path(
                "kind",
                "instance or vip (answered by Why; an announced vip by WhyAnnounced), service, real"),
            name)
        .errors("404");
    // Many generated clients cannot tell the alternatives of 'oneOf' apart.
    get(
            "/api/v1/why/instance/{name}",
            "whyInstance",
            "Why a VRRP instance has its state",
            schema(Why.class))
        .parameters(name)
        .errors("404");
    get(
            "/api/v1/why/service/{name}",
            "whyService",
            "Why a service has its state",
            schema(WhyService.class))
        .parameters(name)
        .errors("404");
    get(
            "/api/v1/why/real/{name}",
            "whyReal",
            "Why a real server has its state",
            schema(WhyReal.class))
        .parameters(name)
        .errors("404");
    get(
            "/api/v1/connections",
            "listConnections",
            "The connections, a page at a time",
            page("connections", IpvsTable.Connection.class))
        .parameters(
            query("client", "an address", "string"),
            query("virtual", "the address or name of a service", "string"),
            query("server", "the address or name of a real server", "string"))
        .parameters(paging());
    get(
            "/api/v1/which",
            "which",
            "The server that a client would get now, and why; asking changes nothing",
            schema(WhichAnswer.class))
        .parameters(
            required(query("client", "its address, with or without port", "string")),
            required(
                query("service", "where it connects to, as 192.0.2.10:80 or by name", "string")),
            query("protocol", "tcp, udp or sctp; else that of the service there", "string"),
            query("device", "where its packets come in; else any", "string"))
        .errors("400");
    get(
            "/api/v1/trace",
            "trace",
            "Packets as the forwarding plane sees them, with its verdicts",
            schema(TraceAnswer.class))
        .parameters(
            query("host", "an address, a name, or a network as ADDRESS/BITS", "string"),
            query("port", "of one of the packet's ends", "integer"),
            query("count", "answer when there are so many; 1000 without it", "integer"),
            query("seconds", "answer then at the latest, up to 60; 5 without it", "integer"),
            query("after", "'last' of the answer before, to miss none", "integer"));
    get(
            "/api/v1/configuration",
            "getConfiguration",
            "The active configuration, without secrets",
            schema(ActiveConfiguration.class))
        .parameters(query("search", "only the top-level blocks that contain this text", "string"));
    get("/api/v1/diff", "getDiff", "What a reload would change now", schema(DiffAnswer.class));
    get(
        "/api/v1/drift",
        "getDrift",
        "How the services of the peers differ",
        schema(DriftAnswer.class));
  }

  private void describeCommands() {
    command(
            "/api/v1/changes",
            "changeServices",
            "Set runtime overrides of servers and services, all or nothing",
            ServiceChangesAnswer.class)
        .body(schema(ServiceChanges.class));
    command(
            "/api/v1/switchover",
            "switchover",
            "Give the addresses of a VRRP instance to another director",
            SwitchoverAnswer.class)
        .body(schema(SwitchoverOrder.class));
    command(
            "/api/v1/director",
            "drainDirector",
            "Give all addresses of this director to the others, or take them back",
            DirectorAnswer.class)
        .body(schema(DirectorOrder.class));
    command(
            "/api/v1/site",
            "drainSite",
            "Send the clients of a site to other sites, or let them return",
            DirectorAnswer.class)
        .body(schema(SiteOrder.class));
    get(
            "/api/v1/wait",
            "waitForServers",
            "Wait until servers are drained, or up; 409: they are not, and with Retry-After they may be later",
            schema(ServerWaitAnswer.class))
        .parameters(
            query("until", "drained (without it) or up", "string"),
            query("real", "a server's name or address; without it all of the service", "string"),
            query("service", "only there; without it every service that has the server", "string"),
            query("site", "instead: until the clients have left this drained site", "string"),
            query("wait_seconds", "up to 60, as without it", "integer"))
        .errors("400", "404", "409");
    command(
        "/api/v1/reload",
        "reload",
        "Reload the configuration",
        ReloadAnswer.class,
        query("force", "also if everything that is running would be removed", "boolean"));
    command(
        "/api/v1/rollback",
        "rollback",
        "End a trial; without one, restore the previous configuration file",
        ReloadAnswer.class);
    Map<String, Object> visitor = json(schema(Visitor.class));
    add("get", Visitors.PATH, "getSession", "Who asks", visitor);
    add(
            "post",
            Visitors.PATH,
            "signIn",
            "Exchange a token for a cookie, as the web page does",
            visitor)
        .body(schema(SignIn.class))
        .errors("403");
    add("delete", Visitors.PATH, "signOut", "Forget the cookie", visitor);
  }

  /** An operation of the document while it is described. */
  private final class Operation {
    private final Map<String, Object> fields = map();
    private final Map<String, Object> responses = new TreeMap<>();
    private final List<Object> parameters = new ArrayList<>();

    Operation parameters(Object... more) {
      parameters.addAll(List.of(more));
      fields.put("parameters", parameters);
      return this;
    }

    Operation errors(String... statuses) {
      for (String status : statuses) {
        responses.put(status, failure());
      }
      return this;
    }

    Operation body(Map<String, Object> schema) {
      fields.put("requestBody", map("required", true, "content", json(schema)));
      return this;
    }
  }

  private Operation get(String path, String id, String summary, Map<String, Object> answer) {
    return add("get", path, id, summary, json(answer));
  }

  private Operation command(
      String path, String id, String summary, Class<?> answer, Object... own) {
    return add("post", path, id, summary, json(schema(answer)))
        .parameters(own)
        .parameters(
            query("dry_run", "only show what would change", "boolean"),
            map(
                "name",
                "If-Match",
                "in",
                "header",
                "description",
                "the ETag of a status: if another generation is active, nothing changes",
                "schema",
                map("type", "string")))
        .errors("400", "403", "409", "412");
  }

  private Operation add(
      String method, String path, String id, String summary, Map<String, Object> content) {
    var operation = new Operation();
    operation.fields.putAll(
        map("operationId", id, "summary", summary, "responses", operation.responses));
    operation.responses.put("200", map("description", "OK", "content", content));
    paths.computeIfAbsent(path, _ -> map()).put(method, operation.fields);
    Right right = right(path);
    Map<String, Object> token = map("token", List.of());
    if (Access.needsToken(Exposure.LOOPBACK, right)) {
      operation.errors("401").fields.put("security", List.of(token));
    } else if (Access.needsToken(Exposure.TLS, right)) {
      operation.errors("401").fields.put("security", List.of(token, map()));
      operation.fields.put("description", "Requires a token over TLS, but not on loopback.");
    } else {
      operation.fields.put("security", id.equals("getSession") ? List.of(token, map()) : List.of());
    }
    return operation.errors("default");
  }

  /** The right that the server itself demands for a path. */
  private static Right right(String path) {
    if (path.equals(Visitors.PATH)) {
      return Right.PAGE;
    }
    String example = path.replace("{kind}", "vip").replace("{name}", "192.0.2.10");
    Resource resource = Resource.of(example, Query.of(null), InetAddress.getLoopbackAddress());
    return resource == null ? Right.CHANGE : resource.right();
  }

  private static Map<String, Object> json(Map<String, Object> schema) {
    return map(JSON, map("schema", schema));
  }

  private static Map<String, Object> required(Map<String, Object> parameter) {
    parameter.put("required", true);
    return parameter;
  }

  private Map<String, Object> failure() {
    return map(
        "description",
        "The reason, with its remedy",
        "content",
        map(JSON, map("schema", schema(Failure.class))));
  }

  private static Object[] paging() {
    return new Object[] {
      query("limit", "the most elements, up to 10000; 1000 without it", "integer"),
      query("from", "as 'next' of the page before has it", "integer")
    };
  }

  private static Map<String, Object> query(String name, String description, String type) {
    return map(
        "name",
        name,
        "in",
        "query",
        "description",
        description,
        "schema",
        type.equals("integer") ? OpenApiSchemas.integer() : map("type", type));
  }

  private static Map<String, Object> path(String name, String description) {
    return map(
        "name",
        name,
        "in",
        "path",
        "required",
        true,
        "description",
        description,
        "schema",
        map("type", "string"));
  }

  private Map<String, Object> page(String field, Class<?> element) {
    return map(
        "type",
        "object",
        "properties",
        map(
            field,
            map("type", "array", "items", schema(element)),
            "next",
            map(
                "type",
                List.of("string", "null"),
                "description",
                "path of the next page; null: this is the last one")),
        "required",
        List.of(field, "next"));
  }

  private Map<String, Object> schema(Class<?> record) {
    return schemas.schema(record);
  }

  /** Names and values by turns. */
  static Map<String, Object> map(Object... entries) {
    Map<String, Object> map = new LinkedHashMap<>();
    for (int i = 0; i < entries.length; i += 2) {
      map.put((String) entries[i], entries[i + 1]);
    }
    return map;
  }
}
