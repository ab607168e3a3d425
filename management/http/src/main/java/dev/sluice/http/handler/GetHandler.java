package dev.sluice.http.handler;

import com.sun.net.httpserver.HttpExchange;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.input.RequestErrorMessages;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.http.access.HttpError;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The prepared action for one GET or HEAD request. {@link #of} validates the URL's parameters and
 * selects the method of {@link DaemonResponder} for the route. {@link ApiRequestHandler} runs the
 * action later on the same thread, once the client is authorized and any slot that it needs is
 * free.
 */
@FunctionalInterface
interface GetHandler {
  /** Writes the response and returns null, or returns the error response to send instead. */
  @Nullable HttpError respond(DaemonResponder responder, HttpResponseWriter response)
      throws IOException;

  /**
   * Returns the action for a route. A route needs a case here only if its parameters differ from
   * the fields of its request record, or if its response differs from the daemon's.
   *
   * @param exporterNames whether this listener always adds the metrics of known exporters
   * @throws IllegalArgumentException if the query is invalid; the message says why
   */
  static GetHandler of(RouteMatch in, HttpExchange exchange, boolean exporterNames) {
    return switch (in.operation()) {
      case HEALTH -> {
        var request =
            HealthEndpoint.parseTarget(in.query(), exchange.getLocalAddress().getAddress());
        yield (responder, response) -> responder.health(request, response);
      }
      case METRICS -> {
        boolean withExporterNames = in.flag("exporter_names") || exporterNames;
        yield (responder, response) -> responder.metrics(withExporterNames, response);
      }
      case STATUS -> DaemonResponder::status;
      case HISTORY -> passThrough(in, new Request.History(in.text("service")));
      case SERVICES -> {
        ListPageWriter page = ListPageWriter.of(in);
        yield (responder, response) ->
            responder.services(in.text("name"), in.text("state"), page, response);
      }
      case SERVICE ->
          (responder, response) ->
              responder.service(Objects.requireNonNull(in.text("name")), response);
      case SERVERS -> {
        ListPageWriter page = ListPageWriter.of(in);
        yield (responder, response) -> responder.servers(in.text("search"), page, response);
      }
      case EVENTS -> events(in, exchange);
      case OPEN_API -> (_, response) -> DaemonResponder.openApi(response);
      case CONNECTIONS -> {
        ListPageWriter page = ListPageWriter.of(in);
        Predicate<IpvsTable.Connection> wanted = connectionFilter(in);
        yield (responder, response) -> responder.connections(wanted, page, response);
      }
      case WHICH -> (responder, response) -> responder.which(in, response);
      case TRACE -> trace(in);
      case CONFIGURATION -> passThrough(in, new Request.ShowConfiguration(in.text("search")));
      case WAIT -> {
        ServerWait request = parseWaitRequest(in);
        yield (responder, response) -> responder.await(request, response);
      }
      default -> passThrough(in, in.operation().read(in.fields()));
    };
  }

  private static GetHandler passThrough(RouteMatch in, Request request) {
    return (responder, response) ->
        responder.passThrough(request, in.route().isCompressed(), response);
  }

  /** Returns the events as a JSON list, or as server-sent events if the client accepts those. */
  private static GetHandler events(RouteMatch in, HttpExchange exchange) {
    var request = new EventQuestion(in.number("since"), in.integer("wait_seconds", 0));
    String accepted = exchange.getRequestHeaders().getFirst("Accept");
    if (accepted == null || !accepted.contains(EventStream.TYPE)) {
      return passThrough(in, new Request.Events(request));
    }
    String last = exchange.getRequestHeaders().getFirst("Last-Event-ID");
    Long since = last != null && last.matches("[0-9]{1,18}") ? Long.valueOf(last) : request.since();
    return (responder, response) -> {
      if (exchange.getRequestMethod().equals("HEAD")) {
        // Do not stream for HEAD: without a body, no failing write would reveal that the client has
        // disconnected.
        response.begin(200, EventStream.TYPE);
      } else {
        EventStream.send(responder::events, since, response);
      }
      return null;
    };
  }

  private static Predicate<IpvsTable.Connection> connectionFilter(RouteMatch in) {
    EndpointFilter client = EndpointFilter.of(in, "client", /* named= */ false);
    EndpointFilter virtual = EndpointFilter.of(in, "virtual", /* named= */ true);
    EndpointFilter server = EndpointFilter.of(in, "server", /* named= */ true);
    String state = in.text("state");
    List<String> states = IpvsTable.Connection.STATES;
    if (state != null && states.stream().noneMatch(state::equalsIgnoreCase)) {
      throw new IllegalArgumentException(
          "'state' must be one of %s, not %s"
              .formatted(String.join(", ", states), RequestErrorMessages.quoted(state)));
    }
    return c ->
        (state == null || state.equalsIgnoreCase(c.state()))
            && client.matches(null, c.client(), c.clientPort(), c.protocol())
            && virtual.matches(c.serviceName(), c.virtual(), c.virtualPort(), c.protocol())
            && server.matches(c.serverName(), c.server(), c.serverPort(), c.protocol());
  }

  private static GetHandler trace(RouteMatch in) {
    if (EndpointFilter.of(in, "host", /* named= */ true).port() != null) {
      throw new IllegalArgumentException("'host' takes no port: use the parameter 'port'");
    }
    var request =
        new TraceQuestion(in.text("host"), in.integer("port", 0), in.integer("after", -1), false);
    int count = in.integer("count", 1000);
    int seconds = in.integer("seconds", 5);
    return (responder, response) -> responder.trace(request, count, seconds, response);
  }

  /**
   * Parses the parameters of a request that waits for servers. An unknown parameter is rejected,
   * because a misspelled filter would make the wait apply to the wrong servers.
   */
  private static ServerWait parseWaitRequest(RouteMatch in) {
    in.query().refuseUnknown(List.of("until", "service", "real", "site", "wait_seconds"));
    ServerWait.Until until =
        switch (in.text("until")) {
          case "drained" -> ServerWait.Until.DRAINED;
          case "up" -> ServerWait.Until.UP;
          case null -> ServerWait.Until.DRAINED;
          default -> throw new IllegalArgumentException("'until' must be drained or up");
        };
    if (in.text("site") != null
        && (until == ServerWait.Until.UP
            || in.text("service") != null
            || in.text("real") != null)) {
      throw new IllegalArgumentException(
          "'site' needs until=drained, and cannot be combined with 'service' or 'real'");
    }
    return new ServerWait(
        until,
        in.text("service"),
        in.text("real"),
        in.integer("wait_seconds", ServerWait.MAX_WAIT_SECONDS),
        in.text("site"));
  }
}
