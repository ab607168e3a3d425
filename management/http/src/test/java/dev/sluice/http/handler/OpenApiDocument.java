package dev.sluice.http.handler;

import dev.sluice.api.Failure;
import dev.sluice.api.request.HttpRoute;
import dev.sluice.api.request.Operation;
import dev.sluice.api.request.Parameter;
import dev.sluice.api.request.Right;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.token.SignIn;
import dev.sluice.api.token.Visitor;
import dev.sluice.api.why.Why;
import dev.sluice.api.why.WhyAnnounced;
import dev.sluice.api.why.WhyReal;
import dev.sluice.api.why.WhyService;
import dev.sluice.http.access.AccessPolicy;
import dev.sluice.http.access.ListenerExposure;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The description of the API, made of the table of operations and the records of its answers. */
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
    for (Operation operation : Operation.values()) {
      HttpRoute route = operation.route();
      if (route != null && operation != Operation.OPEN_API) {
        document.describe(operation, route);
      }
    }
    document.describeSession();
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
                    "Made by 'sluice token create NAME'. Changes need one that was made with --admin."))));
  }

  private void describe(Operation operation, HttpRoute route) {
    boolean change = operation.permission() == Right.CHANGE;
    Entry entry =
        add(
            change ? "post" : "get",
            route.path(),
            route.id(),
            route.summary(),
            operation.permission(),
            content(operation, route));
    route.parameters().forEach(parameter -> entry.parameter(parameter(route, parameter)));
    route.errors().forEach(status -> entry.errors(status.toString()));
    if (change) {
      entry
          .parameter(parameter("dry_run", "query", "only show what would change", "boolean"))
          .parameter(
              parameter(
                  "If-Match",
                  "header",
                  "the ETag of a status: if another generation is active, nothing changes",
                  "string"))
          .parameter(
              parameter(
                  "Idempotency-Key",
                  "header",
                  "up to 100 visible ASCII characters: a repeated request gets the first answer, and is not executed again; 422 if the key was used for another request or token",
                  "string"))
          .parameter(
              parameter(
                  "Replay-Only",
                  "header",
                  "1: never execute the request, only return the answer for its Idempotency-Key; 404 if that has not arrived, 410 if it may have been forgotten",
                  "string"))
          .errors("400", "403", "404", "409", "410", "412", "422");
    }
    if (route.body() != null) {
      entry.body(schema(route.body()));
    }
    if (operation == Operation.WHY) {
      // Many generated clients cannot tell the alternatives of 'oneOf' apart.
      describeWhy(route, "instance", "whyInstance", "a VRRP instance", Why.class);
      describeWhy(route, "service", "whyService", "a service", WhyService.class);
      describeWhy(route, "real", "whyReal", "a real server", WhyReal.class);
    }
  }

  private Map<String, Object> content(Operation operation, HttpRoute route) {
    HttpRoute.Paging paging = route.paging();
    if (paging != null) {
      return json(page(paging.field(), paging.element()));
    }
    return switch (operation) {
      case HEALTH ->
          json(
              map(
                  "type",
                  "object",
                  "properties",
                  map("serving", map("type", "boolean")),
                  "required",
                  List.of("serving")));
      case METRICS -> map("text/plain", map("schema", map("type", "string")));
      case SERVICE -> json(schema(StatusReport.Service.class));
      case WHY -> {
        var reasons = Stream.of(Why.class, WhyAnnounced.class, WhyService.class, WhyReal.class);
        yield json(map("oneOf", reasons.map(this::schema).toList()));
      }
      default -> json(schema(operation.responseType()));
    };
  }

  private void describeWhy(HttpRoute why, String kind, String id, String object, Class<?> answer) {
    String path = why.path().replace("{kind}", kind);
    add(
            "get",
            path,
            id,
            "Why " + object + " has its state",
            Operation.WHY.permission(),
            json(schema(answer)))
        .parameter(parameter(why, why.parameter("name")))
        .errors("404");
  }

  private void describeSession() {
    Map<String, Object> visitor = json(schema(Visitor.class));
    add("get", RequestAuthenticator.PATH, "getSession", "Who asks", Right.PAGE, visitor);
    add(
            "post",
            RequestAuthenticator.PATH,
            "signIn",
            "Exchange a token for a cookie, as the web page does",
            Right.PAGE,
            visitor)
        .body(schema(SignIn.class))
        .errors("403");
    add("delete", RequestAuthenticator.PATH, "signOut", "Forget the cookie", Right.PAGE, visitor);
  }

  /** An operation of the document while it is described. */
  private final class Entry {
    private final Map<String, Object> fields = map();
    private final Map<String, Object> responses = new TreeMap<>();
    private final List<Object> parameters = new ArrayList<>();

    Entry parameter(Map<String, Object> parameter) {
      parameters.add(parameter);
      fields.put("parameters", parameters);
      return this;
    }

    Entry errors(String... statuses) {
      for (String status : statuses) {
        responses.put(status, failure());
      }
      return this;
    }

    Entry body(Map<String, Object> schema) {
      fields.put("requestBody", map("required", true, "content", json(schema)));
      return this;
    }
  }

  private Entry add(
      String method,
      String path,
      String id,
      String summary,
      Right right,
      Map<String, Object> content) {
    var operation = new Entry();
    operation.fields.putAll(
        map("operationId", id, "summary", summary, "responses", operation.responses));
    operation.responses.put("200", map("description", "OK", "content", content));
    paths.computeIfAbsent(path, _ -> map()).put(method, operation.fields);
    Map<String, Object> token = map("token", List.of());
    if (AccessPolicy.needsToken(ListenerExposure.LOOPBACK, right)) {
      operation.errors("401").fields.put("security", List.of(token));
    } else if (AccessPolicy.needsToken(ListenerExposure.TLS, right)) {
      operation.errors("401").fields.put("security", List.of(token, map()));
      operation.fields.put("description", "Requires a token over TLS, but not on loopback.");
    } else {
      operation.fields.put("security", id.equals("getSession") ? List.of(token, map()) : List.of());
    }
    return operation.errors("default");
  }

  private static Map<String, Object> json(Map<String, Object> schema) {
    return map(JSON, map("schema", schema));
  }

  private Map<String, Object> failure() {
    return map(
        "description",
        "The reason, with its remedy",
        "content",
        map(JSON, map("schema", schema(Failure.class))));
  }

  private static Map<String, Object> parameter(HttpRoute route, Parameter parameter) {
    String name = parameter.name();
    String type = parameter.type().name().toLowerCase(Locale.ROOT);
    if (route.path().contains("{" + name + "}")) {
      Map<String, Object> inPath = map("name", name, "in", "path", "required", true);
      inPath.putAll(parameter(name, "path", parameter.description(), type));
      return inPath;
    }
    Map<String, Object> inQuery = parameter(name, "query", parameter.description(), type);
    if (parameter.required()) {
      inQuery.put("required", true);
    }
    return inQuery;
  }

  private static Map<String, Object> parameter(String name, String in, String text, String type) {
    var schema = type.equals("integer") ? OpenApiSchemas.integer() : map("type", type);
    return map("name", name, "in", in, "description", text, "schema", schema);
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
