package dev.sluice.http.answer;

import com.sun.net.httpserver.HttpExchange;
import dev.sluice.api.event.EventQuestion;
import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.request.Request;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.http.access.Refusal;
import dev.sluice.linux.ObjectNames;
import java.io.IOException;
import java.net.InetAddress;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What a GET or HEAD asks for, ready to be answered once the client is admitted. */
@FunctionalInterface
interface Resource {
  /** Writes the answer; returns why there is none, or null. */
  @Nullable Refusal give(Answers answers, Reply reply) throws IOException;

  /**
   * The resource of a route. A route needs a case here only if its parameters are not the fields of
   * its question, or if its answer is not the daemon's.
   *
   * @param exporterNames whether this listener always adds the metrics of known exporters
   * @throws IllegalArgumentException the query makes no sense; the message says why
   */
  static Resource of(Arguments in, HttpExchange exchange, boolean exporterNames) {
    return switch (in.operation()) {
      case HEALTH -> {
        var question = Health.question(in.query(), exchange.getLocalAddress().getAddress());
        yield (answers, reply) -> answers.health(question, reply);
      }
      case METRICS ->
          (answers, reply) -> answers.metrics(exporterNames || in.flag("exporter_names"), reply);
      case STATUS -> Answers::status;
      case HISTORY -> plain(in, new Request.History(in.text("service")));
      case SERVICES -> {
        Page page = Page.of(in);
        yield (answers, reply) -> answers.services(in.text("name"), in.text("state"), page, reply);
      }
      case SERVICE ->
          (answers, reply) -> answers.service(Objects.requireNonNull(in.text("name")), reply);
      case EVENTS -> events(in, exchange);
      case OPEN_API -> (_, reply) -> Answers.openApi(reply);
      case CONNECTIONS -> {
        Page page = Page.of(in);
        yield (answers, reply) -> answers.connections(in, page, reply);
      }
      case WHICH -> (answers, reply) -> answers.which(in, reply);
      case TRACE -> trace(in);
      case CONFIGURATION -> plain(in, new Request.ShowConfiguration(in.text("search")));
      case WAIT -> {
        ServerWait question = servers(in);
        yield (answers, reply) -> answers.await(question, reply);
      }
      default -> plain(in, in.operation().read(in.fields()));
    };
  }

  private static Resource plain(Arguments in, Request request) {
    return (answers, reply) -> answers.plain(request, in.route().isCompressed(), reply);
  }

  /** A list, or a stream for those who accept one. */
  private static Resource events(Arguments in, HttpExchange exchange) {
    var question = new EventQuestion(in.number("since"), in.integer("wait_seconds", 0));
    String accepted = exchange.getRequestHeaders().getFirst("Accept");
    if (accepted == null || !accepted.contains(EventStream.TYPE)) {
      return plain(in, new Request.Events(question));
    }
    String last = exchange.getRequestHeaders().getFirst("Last-Event-ID");
    Long since =
        last != null && last.matches("[0-9]{1,18}") ? Long.valueOf(last) : question.since();
    return (answers, reply) -> {
      if (exchange.getRequestMethod().equals("HEAD")) {
        // Without a body nothing would show that the client has left.
        reply.begin(200, EventStream.TYPE);
      } else {
        EventStream.send(answers::events, since, reply);
      }
      return null;
    };
  }

  private static Resource trace(Arguments in) {
    var question =
        new TraceQuestion(
            network(in.text("host")), in.integer("port", 0), in.integer("after", -1), false);
    int count = in.integer("count", 1000);
    int seconds = in.integer("seconds", 5);
    return (answers, reply) -> answers.trace(question, count, seconds, reply);
  }

  /** A name, an address, or a network as ADDRESS/BITS, as it was written. */
  private static @Nullable String network(@Nullable String text) {
    if (text != null && !ObjectNames.isName(text)) {
      String[] parts = text.split("/", 2);
      int most = InetAddress.ofLiteral(parts[0]).getAddress().length * 8;
      if (parts.length == 2
          && !(parts[1].matches("\\d{1,3}") && Integer.parseInt(parts[1]) <= most)) {
        throw new IllegalArgumentException(
            "'" + text + "': the prefix length must be a number from 0 to " + most);
      }
    }
    return text;
  }

  /** A misspelt parameter is refused: the wait would end for other servers than were meant. */
  private static ServerWait servers(Arguments in) {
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
        in.integer("wait_seconds", ServerWait.MOST_SECONDS),
        in.text("site"));
  }
}
