package dev.sluice.lab.floating;

import dev.sluice.lab.LabHost;
import dev.sluice.lab.LenientJson;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Hetzner Cloud after its OpenAPI description: servers 1 to 3, one network, two Floating IPs. */
final class HetznerCloud extends Cloud {
  static final String ENDPOINT = URL + "/v1";
  private static final String FLOATING = "/v1/floating_ips/7";

  /** The alias IPs of each server. */
  final Map<Long, List<String>> aliases = new ConcurrentHashMap<>();

  /** Whether an address has to be unassigned before it is assigned to another server. */
  volatile boolean refusesReassignment;

  /** What another master achieves just before each action. */
  volatile Runnable rival = () -> {};

  HetznerCloud(LabHost router) {
    super(router);
  }

  @Override
  Reply answer(Request request) {
    if (request.path().equals("/hetzner/v1/metadata/instance-id")) {
      return new Reply(200, "" + request.server());
    }
    if (!hasToken(request)) {
      // The real one does not quote the token, but a proxy might.
      return error(401, "unauthorized", "unable to authenticate " + request.authorization());
    }
    if (!admits()) {
      return error(429, "rate_limit_exceeded", "limit of 3600 requests per hour reached");
    }
    if (request.method().equals("GET")) {
      return read(request);
    }
    if (readOnly) {
      return error(401, "token_readonly", "token is only allowed to perform GET requests");
    }
    return request.method().equals("PUT") ? read(request) : act(request);
  }

  private Reply read(Request request) {
    String[] path = request.path().split("/", -1);
    boolean first = !request.query().contains("page=2");
    String pages =
        ",\"meta\":{\"pagination\":{\"page\":%d,\"next_page\":%s,\"last_page\":2}}}"
            .formatted(first ? 1 : 2, first ? "2" : "null");
    return switch (path[2] + (path.length > 3 ? "/ID" : "")) {
      case "floating_ips" ->
          new Reply(
              200,
              "{\"floating_ips\":["
                  + (first ? floating(6, "2001:db8:1::/64", 3) : floating(7, ADDRESS, holder()))
                  + "]"
                  + pages);
      case "floating_ips/ID" ->
          new Reply(
              200,
              "{\"floating_ip\":"
                  + (path[3].equals("6")
                      ? floating(6, "2001:db8:1::/64", 3)
                      : floating(7, ADDRESS, holder()))
                  + "}");
      case "servers" ->
          new Reply(
              200,
              "{\"servers\":[" + (first ? server(1) + "," + server(2) : server(3)) + "]" + pages);
      case "servers/ID" ->
          path[3].matches("[123]")
              ? new Reply(200, "{\"server\":" + server(Long.parseLong(path[3])) + "}")
              : error(404, "not_found", "server with ID '" + path[3] + "' not found");
      case "networks/ID" ->
          new Reply(200, "{\"network\":{\"id\":9,\"ip_range\":\"10.96.0.0/16\"}}");
      case "actions/ID" -> new Reply(200, "{\"action\":" + action(Integer.parseInt(path[3])) + "}");
      case "actions" ->
          new Reply(
              200,
              "{\"actions\":["
                  + Stream.of(request.query().split("&"))
                      .filter(pair -> pair.startsWith("id="))
                      .map(pair -> action(Integer.parseInt(pair.substring(3))))
                      .collect(Collectors.joining(","))
                  + "]}");
      default -> error(404, "not_found", "no such resource");
    };
  }

  private Reply act(Request request) {
    rival.run();
    if (isLocked()) {
      return error(423, "locked", "another action is already running");
    }
    if (request.path().equals(FLOATING + "/actions/unassign")) {
      return begun(() -> assign(0));
    }
    LenientJson body = LenientJson.parse(request.body());
    if (request.path().equals(FLOATING + "/actions/assign")) {
      return refusesReassignment && holder() != 0
          ? error(422, "floating_ip_assigned", "the floating IP is already assigned")
          : begun(() -> assign(body.get("server").number()));
    }
    if (!request.path().endsWith("/actions/change_alias_ips")
        || body.get("network").number() != 9
        || !body.get("alias_ips").present()) {
      return error(400, "invalid_input", "invalid input");
    }
    long server = Long.parseLong(request.path().split("/", -1)[3]);
    List<String> wanted = body.get("alias_ips").items().stream().map(LenientJson::text).toList();
    boolean taken =
        aliases.entrySet().stream()
            .anyMatch(other ->
                other.getKey() != server && !Collections.disjoint(other.getValue(), wanted));
    return taken
        ? error(422, "ip_not_available", "IP is not available")
        : begun(() -> aliases.put(server, wanted));
  }

  private Reply begun(Runnable effect) {
    return new Reply(201, "{\"action\":" + action(begin(effect)) + "}");
  }

  private String action(int id) {
    return "{\"id\":%d,\"command\":\"change\",\"status\":\"%s\",\"progress\":%d,\"error\":null}"
        .formatted(id, hasEnded(id) ? "success" : "running", hasEnded(id) ? 100 : 0);
  }

  private static String floating(int id, String ip, long server) {
    return "{\"id\":%d,\"name\":\"ip%d\",\"ip\":\"%s\",\"type\":\"%s\",\"server\":%s,\"blocked\":false}"
        .formatted(id, id, ip, ip.contains(":") ? "ipv6" : "ipv4", server == 0 ? "null" : server);
  }

  private String server(long id) {
    String list =
        aliases.getOrDefault(id, List.of()).stream()
            .map(ip -> '"' + ip + '"')
            .collect(Collectors.joining(","));
    return "{\"id\":%d,\"name\":\"lb%d\",\"private_net\":[{\"network\":9,\"ip\":\"10.96.0.%d\",\"alias_ips\":[%s]}]}"
        .formatted(id, id, id, list);
  }

  private static Reply error(int status, String code, String message) {
    return new Reply(
        status, "{\"error\":{\"code\":\"%s\",\"message\":\"%s\"}}".formatted(code, message));
  }
}
