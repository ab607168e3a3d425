package dev.sluice.http.answer;

import dev.sluice.api.maintenance.ServerWait;
import dev.sluice.api.trace.TraceQuestion;
import dev.sluice.api.why.WhyAnswer;
import dev.sluice.http.access.Right;
import dev.sluice.linux.ObjectNames;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What can be asked for by GET and HEAD. */
sealed interface Resource {
  /** {@code /healthz}; of one service, or of one address of the site, if it is named. */
  record Healthz(@Nullable String service, @Nullable InetAddress address) implements Resource {}

  /** {@code /metrics}; also under the names of known exporters. */
  record Metrics(boolean exporterNames) implements Resource {}

  /** {@code /api/v1/status}: without services. */
  record Status() implements Resource {}

  /**
   * {@code /api/v1/overview}.
   *
   * @param since as {@link dev.sluice.api.request.Request.Overview} has it
   */
  record Overview(@Nullable Long since) implements Resource {}

  /** {@code /api/v1/history}; of one service if it is named. */
  record History(@Nullable String service) implements Resource {}

  /**
   * {@code /api/v1/services}.
   *
   * @param name of the service or of one of its servers; null: any
   * @param state null: any
   */
  record Services(@Nullable String name, @Nullable String state, Page page) implements Resource {}

  /** {@code /api/v1/services/NAME}. */
  record Service(String name) implements Resource {}

  /** {@code /api/v1/why/KIND/NAME}. */
  record Why(String kind, String name) implements Resource {}

  /**
   * {@code /api/v1/connections}; each address null: any.
   *
   * @param virtual the service's
   */
  record Connections(
      @Nullable String client, @Nullable String virtual, @Nullable String server, Page page)
      implements Resource {}

  /**
   * {@code /api/v1/which}, with the words of {@code sluice which}; null: not given.
   *
   * @param device where the client's packets come in
   */
  record Which(
      @Nullable String client,
      @Nullable String service,
      @Nullable String protocol,
      @Nullable String device)
      implements Resource {}

  /**
   * {@code /api/v1/events}: a list, or a stream for those who accept one.
   *
   * @param since null: only events to come
   * @param waitSeconds for one, where there is none; a stream waits for ever
   */
  record Events(@Nullable Long since, int waitSeconds) implements Resource {}

  /**
   * {@code /api/v1/trace}: the packets of some time.
   *
   * @param question with the first packets that are wanted
   * @param count answers as soon as there are so many
   * @param seconds answers then at the latest
   */
  record Trace(TraceQuestion question, int count, int seconds) implements Resource {}

  /** {@code /api/v1/wait}: until servers are drained, or up. */
  record Wait(ServerWait question) implements Resource {}

  /** {@code /api/v1/diff}: the daemon's own file and what runs. */
  record Diff() implements Resource {}

  /** {@code /api/v1/drift}: the services here and on the peers. */
  record Drift() implements Resource {}

  /** {@code /api/v1/configuration}; only the blocks that contain a text, if there is one. */
  record Configuration(@Nullable String search) implements Resource {}

  /** {@code /api/v1/openapi.json}. */
  record OpenApi() implements Resource {}

  /** The right that it takes. */
  default Right right() {
    return switch (this) {
      case Healthz _ -> Right.HEALTH;
      case Metrics _ -> Right.METRICS;
      case Overview _, History _, Status _, Services _, Service _, Why _, OpenApi _ -> Right.STATUS;
      case Connections _, Which _, Events _, Wait _, Trace _, Drift _, Configuration _, Diff _ ->
          Right.READ;
    };
  }

  /**
   * The resource of a path; null: there is none.
   *
   * @param here the address that the request came to
   * @throws IllegalArgumentException the query makes no sense; the message says why
   */
  static @Nullable Resource of(String path, Query query, InetAddress here) {
    String services = "/api/v1/services/";
    if (path.startsWith(services) && path.length() > services.length()) {
      return new Service(path.substring(services.length()));
    }
    String why = "/api/v1/why/";
    if (path.startsWith(why)) {
      // A service's name has a slash of its own.
      String[] words = path.substring(why.length()).split("/", 2);
      return words.length == 2 && WhyAnswer.KINDS.contains(words[0]) && !words[1].isEmpty()
          ? new Why(words[0], words[1])
          : null;
    }
    return switch (path) {
      case "/healthz" -> Health.question(query, here);
      case "/metrics" -> new Metrics(query.flag("exporter_names"));
      case "/api/v1/status" -> new Status();
      case "/api/v1/overview" ->
          new Overview(
              query.text("since") == null ? null : query.number("since", 0, 0, Long.MAX_VALUE));
      case "/api/v1/history" -> new History(query.text("service"));
      case "/api/v1/services" ->
          new Services(query.text("name"), query.text("state"), Page.of(path, query));
      case "/api/v1/connections" ->
          new Connections(
              query.text("client"),
              query.text("virtual"),
              query.text("server"),
              Page.of(path, query));
      case "/api/v1/which" ->
          new Which(
              query.text("client"),
              query.text("service"),
              query.text("protocol"),
              query.text("device"));
      case "/api/v1/events" ->
          new Events(
              query.text("since") == null ? null : query.number("since", 0, 0, Long.MAX_VALUE),
              (int) query.number("wait_seconds", 0, 0, 60));
      case "/api/v1/trace" ->
          new Trace(
              new TraceQuestion(
                  network(query.text("host")),
                  (int) query.number("port", 0, 0, 65535),
                  (int) query.number("after", -1, 0, Integer.MAX_VALUE),
                  false),
              (int) query.number("count", 1000, 1, 10_000),
              (int) query.number("seconds", 5, 0, 60));
      case "/api/v1/configuration" -> new Configuration(query.text("search"));
      case "/api/v1/wait" -> new Wait(servers(query));
      case "/api/v1/diff" -> new Diff();
      case "/api/v1/drift" -> new Drift();
      case "/api/v1/openapi.json" -> new OpenApi();
      default -> null;
    };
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
  private static ServerWait servers(Query query) {
    query.refuseUnknown(List.of("until", "service", "real", "site", "wait_seconds"));
    ServerWait.Until until =
        switch (query.text("until")) {
          case "drained" -> ServerWait.Until.DRAINED;
          case "up" -> ServerWait.Until.UP;
          case null -> ServerWait.Until.DRAINED;
          default -> throw new IllegalArgumentException("'until' must be drained or up");
        };
    if (query.text("site") != null
        && (until == ServerWait.Until.UP
            || query.text("service") != null
            || query.text("real") != null)) {
      throw new IllegalArgumentException("a 'site' is waited for alone, and until it is drained");
    }
    return new ServerWait(
        until,
        query.text("service"),
        query.text("real"),
        (int) query.number("wait_seconds", ServerWait.MOST_SECONDS, 0, ServerWait.MOST_SECONDS),
        query.text("site"));
  }
}
