package dev.sluice.http.answer;

import dev.sluice.api.Api;
import dev.sluice.api.DiffAnswer;
import dev.sluice.api.EventList;
import dev.sluice.api.Failure;
import dev.sluice.api.IpvsTable;
import dev.sluice.api.Overview;
import dev.sluice.api.ReloadAnswer;
import dev.sluice.api.ServiceChange;
import dev.sluice.api.ServiceChanges;
import dev.sluice.api.ServiceChangesAnswer;
import dev.sluice.api.StatusReport;
import dev.sluice.api.SwitchoverAnswer;
import dev.sluice.api.SwitchoverOrder;
import dev.sluice.api.TraceAnswer;
import dev.sluice.api.TrafficHistory;
import dev.sluice.api.WhichAnswer;
import dev.sluice.api.Why;
import dev.sluice.api.WhyAnnounced;
import dev.sluice.api.WhyReal;
import dev.sluice.api.WhyService;
import dev.sluice.api.token.SignIn;
import dev.sluice.api.token.Visitor;
import java.lang.reflect.AnnotatedType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The description of the API, made of the records that are its answers. */
final class OpenApiDocument {
  private static final String JSON = "application/json";

  private static final Set<Class<?>> ORDERS =
      Set.of(ServiceChanges.class, ServiceChange.class, SwitchoverOrder.class);

  private final RecordDocs docs;
  private final Map<String, Object> schemas = new TreeMap<>();

  private OpenApiDocument(Path root) {
    this.docs = new RecordDocs(root);
  }

  /** The whole document. */
  static Map<String, Object> of(Path root) {
    var document = new OpenApiDocument(root);
    Map<String, Object> paths = document.paths();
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
        paths,
        "components",
        map(
            "schemas",
            document.schemas,
            "securitySchemes",
            map(
                "token",
                map(
                    "type",
                    "http",
                    "scheme",
                    "bearer",
                    "description",
                    "Made by 'sluice token make NAME'. On loopback only connections, which, events, trace and diff need one, and with --admin all that changes things."))));
  }

  private Map<String, Object> paths() {
    Map<String, Object> paths = new LinkedHashMap<>();
    paths.put(
        "/healthz",
        get(
            "Whether clients that are sent to this director are served",
            List.of(
                query("service", "one service, as 192.0.2.10:80", "string"),
                query(
                    "address",
                    "instead: whether the site wants clients at a virtual address; this: the one that is asked",
                    "string")),
            map(
                "type",
                "object",
                "properties",
                map("serving", map("type", "boolean")),
                "required",
                List.of("serving")),
            false,
            "503"));
    Map<String, Object> metrics =
        get(
            "The metrics, in the text format of Prometheus",
            List.of(
                query(
                    "exporter_names",
                    "any value: also under the names of keepalived's exporters",
                    "string")),
            map("type", "string"),
            true);
    paths.put("/metrics", metrics);
    paths.put(
        "/api/v1/status",
        get("The daemon without its services", List.of(), schema(StatusReport.class), true));
    paths.put(
        "/api/v1/overview",
        get(
            "The cluster at one glance: directors, what needs a human, services without servers",
            List.of(
                query(
                    "since",
                    "the edition of an answer: only services that changed since; 0 for the first",
                    "integer")),
            schema(Overview.class),
            true));
    paths.put(
        "/api/v1/history",
        get(
            "The traffic of the last hour",
            List.of(
                query(
                    "service",
                    "as 192.0.2.10:80/tcp; only the busiest 200 have a history",
                    "string")),
            schema(TrafficHistory.class),
            true,
            "404"));
    Map<String, Object> session = new LinkedHashMap<>();
    session.putAll(get("Who asks", List.of(), schema(Visitor.class), true));
    session.putAll(
        body(
            post(
                get(
                    "Exchange a token for a cookie, as the web page does",
                    List.of(),
                    schema(Visitor.class),
                    false,
                    "403")),
            SignIn.class));
    get("Forget the cookie", List.of(), schema(Visitor.class), true)
        .forEach((_, operation) -> session.put("delete", operation));
    paths.put("/session", session);
    paths.put(
        "/api/v1/services",
        get(
            "The services with their servers, a page at a time",
            paged(
                query("name", "of the service, or of one of its servers", "string"),
                query("state", "up, degraded, below_quorum, down or never_reached", "string")),
            page("services", StatusReport.Service.class),
            true));
    paths.put(
        "/api/v1/services/{name}",
        get(
            "One service",
            List.of(path("name", "192.0.2.10:80/tcp; shorter where that is clear")),
            schema(StatusReport.Service.class),
            true,
            "404",
            "409"));
    var reasons = List.of(Why.class, WhyAnnounced.class, WhyService.class, WhyReal.class);
    paths.put(
        "/api/v1/why/{kind}/{name}",
        get(
            "What decided on the state of an object, and what proves it",
            List.of(
                path(
                    "kind",
                    "instance or vip (answered by Why; an announced vip by WhyAnnounced), service, real"),
                path("name", "the instance's name, or the address")),
            map("oneOf", reasons.stream().map(this::schema).toList()),
            true,
            "404"));
    paths.put(
        "/api/v1/connections",
        get(
            "The connections, a page at a time",
            paged(
                query("client", "an address", "string"),
                query("virtual", "the address of a service", "string"),
                query("server", "the address of a real server", "string")),
            page("connections", IpvsTable.Connection.class),
            true));
    paths.put(
        "/api/v1/which",
        get(
            "The server that a client would get now, and why; asking changes nothing",
            List.of(
                query("client", "its address, with or without port", "string"),
                query("service", "where it connects to, as 192.0.2.10:80", "string"),
                query("protocol", "tcp, udp or sctp; else that of the service there", "string"),
                query("device", "where its packets come in; else any", "string")),
            schema(WhichAnswer.class),
            true,
            "400"));
    paths.put(
        "/api/v1/events",
        get(
            "What happened; with 'Accept: text/event-stream' a stream of what happens",
            List.of(
                query("since", "those after this number; without it only new ones", "integer"),
                query("wait_seconds", "for one, where there is none; up to 60", "integer")),
            schema(EventList.class),
            true));
    paths.put(
        "/api/v1/diff",
        get("What a reload would change now", List.of(), schema(DiffAnswer.class), true));
    paths.put(
        "/api/v1/rollback",
        post(
            get(
                "End a trial; without one, bring the configuration file before the present one back",
                List.of(),
                schema(ReloadAnswer.class),
                true,
                "409")));
    paths.put(
        "/api/v1/trace",
        get(
            "Packets as the forwarding plane sees them, with its verdicts",
            List.of(
                query("host", "an address, or a network as ADDRESS/BITS", "string"),
                query("port", "of one of the packet's ends", "integer"),
                query("count", "answer when there are so many; 1000 without it", "integer"),
                query("seconds", "answer then at the latest, up to 60; 5 without it", "integer"),
                query("after", "'last' of the answer before, to miss none", "integer")),
            schema(TraceAnswer.class),
            true));
    paths.put(
        "/api/v1/reload",
        post(
            get(
                "Have the daemon read its configuration again",
                List.of(
                    query("force", "any value: also if nothing of what runs is left", "string")),
                schema(ReloadAnswer.class),
                true,
                "409")));
    Map<String, Object> changes =
        post(
            get(
                "Change servers and services over the configuration file, all or nothing",
                List.of(
                    query("dry_run", "any value: only say what would change", "string"),
                    map(
                        "name",
                        "If-Match",
                        "in",
                        "header",
                        "description",
                        "the ETag of a status: if another generation is in force, nothing changes",
                        "schema",
                        map("type", "string"))),
                schema(ServiceChangesAnswer.class),
                true,
                "409",
                "412"));
    paths.put("/api/v1/changes", body(changes, ServiceChanges.class));
    paths.put(
        "/api/v1/switchover",
        body(
            post(
                get(
                    "Give the addresses of a VRRP instance to another director",
                    List.of(),
                    schema(SwitchoverAnswer.class),
                    true,
                    "409")),
            SwitchoverOrder.class));
    return paths;
  }

  /** The same with a body of this kind. */
  private Map<String, Object> body(Map<String, Object> post, Class<?> record) {
    if (post.get("post") instanceof Map<?, ?> operation) {
      Map<String, Object> order = new LinkedHashMap<>();
      operation.forEach((key, value) -> order.put(String.valueOf(key), value));
      order.put(
          "requestBody",
          map("required", true, "content", map(JSON, map("schema", schema(record)))));
      return map("post", order);
    }
    return post;
  }

  /** The same as an order, for which an admin's token is needed everywhere. */
  private static Map<String, Object> post(Map<String, Object> get) {
    if (get.get("get") instanceof Map<?, ?> operation) {
      Map<String, Object> order = new LinkedHashMap<>();
      operation.forEach((key, value) -> order.put(String.valueOf(key), value));
      order.put("security", List.of(map("token", List.of())));
      return map("post", order);
    }
    return get;
  }

  private Map<String, Object> get(
      String summary,
      List<Object> parameters,
      Map<String, Object> schema,
      boolean token,
      String... errors) {
    String type = summary.startsWith("The metrics") ? "text/plain" : JSON;
    Map<String, Object> responses = new LinkedHashMap<>();
    responses.put("200", map("description", "OK", "content", map(type, map("schema", schema))));
    for (String error : errors) {
      responses.put(error, failure());
    }
    responses.put("default", failure());
    Map<String, Object> operation = map("summary", summary, "responses", responses);
    if (!parameters.isEmpty()) {
      operation.put("parameters", parameters);
    }
    if (token) {
      operation.put("security", List.of(map(), map("token", List.of())));
    }
    return map("get", operation);
  }

  private Map<String, Object> failure() {
    return map(
        "description",
        "The reason, with its remedy",
        "content",
        map(JSON, map("schema", schema(Failure.class))));
  }

  private static List<Object> paged(Object... filters) {
    var all = new ArrayList<>(List.of(filters));
    all.add(query("limit", "the most elements, up to 10000; 1000 without it", "integer"));
    all.add(query("from", "as 'next' of the page before has it", "integer"));
    return all;
  }

  private static Map<String, Object> query(String name, String description, String type) {
    return map(
        "name", name, "in", "query", "description", description, "schema", map("type", type));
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
    String name = name(record);
    if (!schemas.containsKey(name)) {
      schemas.put(name, map());
      schemas.put(name, object(record));
    }
    return map("$ref", "#/components/schemas/" + name);
  }

  private static String name(Class<?> record) {
    Class<?> outer = record.getEnclosingClass();
    return outer == null || outer == StatusReport.class
        ? record.getSimpleName()
        : outer.getSimpleName() + record.getSimpleName();
  }

  private Map<String, Object> object(Class<?> record) {
    Map<String, Object> properties = new LinkedHashMap<>();
    var required = new ArrayList<String>();
    for (RecordComponent component : record.getRecordComponents()) {
      Map<String, Object> schema = type(component.getGenericType());
      boolean nullable = isNullable(component.getAnnotatedType());
      if (nullable) {
        schema = orNull(schema);
      }
      // An answer has every field; an order leaves out what it does not need.
      if (!ORDERS.contains(record) || !(nullable || component.getType() == boolean.class)) {
        required.add(field(component.getName()));
      }
      String text = docs.component(record, component.getName());
      if (!text.isEmpty()) {
        schema.put("description", text);
      }
      properties.put(field(component.getName()), schema);
    }
    Map<String, Object> object =
        map("type", "object", "properties", properties, "required", required);
    String summary = docs.summary(record);
    if (!summary.isEmpty()) {
      object.put("description", summary);
    }
    return object;
  }

  private static boolean isNullable(AnnotatedType type) {
    return type.isAnnotationPresent(Nullable.class);
  }

  private static Map<String, Object> orNull(Map<String, Object> schema) {
    if (schema.get("type") instanceof String type) {
      schema.put("type", List.of(type, "null"));
      return schema;
    }
    return map("oneOf", List.of(schema, map("type", "null")));
  }

  private Map<String, Object> type(Type type) {
    return switch (type) {
      case ParameterizedType p when p.getRawType() == List.class ->
          map("type", "array", "items", type(p.getActualTypeArguments()[0]));
      case ParameterizedType p ->
          map("type", "object", "additionalProperties", type(p.getActualTypeArguments()[1]));
      case Class<?> c when c.isRecord() -> schema(c);
      case Class<?> c when c.isEnum() ->
          map(
              "type",
              "string",
              "enum",
              Arrays.stream(c.getEnumConstants()).map(OpenApiDocument::word).toList());
      case Class<?> c when c == String.class -> map("type", "string");
      case Class<?> c when c == boolean.class || c == Boolean.class -> map("type", "boolean");
      case Class<?> c when c == double.class || c == Double.class -> map("type", "number");
      default -> map("type", "integer");
    };
  }

  /** The word that the JSON has for a constant. */
  private static String word(Object constant) {
    return Api.toJson(constant).replace("\"", "");
  }

  /** As the JSON has it. */
  private static String field(String component) {
    return component.replaceAll("([^A-Z])([A-Z])", "$1_$2").toLowerCase(Locale.ROOT);
  }

  /** Names and values by turns. */
  private static Map<String, Object> map(Object... entries) {
    Map<String, Object> map = new LinkedHashMap<>();
    for (int i = 0; i < entries.length; i += 2) {
      map.put((String) entries[i], entries[i + 1]);
    }
    return map;
  }
}
