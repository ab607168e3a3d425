package dev.sluice.lab.floating;

import dev.sluice.lab.LabHost;
import dev.sluice.lab.LenientJson;
import java.util.Map;

/**
 * DigitalOceanReservedIpProvider after its OpenAPI description, which also has Reserved IPs under
 * their old name.
 */
final class DigitalOceanCloud extends Cloud {
  static final String ENDPOINT = URL + "/v2";

  volatile boolean hidesActions;

  DigitalOceanCloud(LabHost router) {
    super(router);
  }

  @Override
  Reply answer(Request request) {
    if (request.path().equals("/metadata/v1/id")) {
      return new Reply(200, "" + request.server());
    }
    if (!hasToken(request)) {
      return error(401, "unauthorized", "Unable to authenticate you.");
    }
    if (!admits()) {
      return new Reply(
          429,
          error(429, "too_many_requests", "API Rate limit exceeded.").body(),
          Map.of("retry-after", "7"));
    }
    String[] path = request.path().replaceFirst("/$", "").split("/", -1);
    if (path[2].equals("droplets")) {
      return new Reply(200, "{\"droplet\":{\"id\":" + path[3] + "}}");
    }
    if (path[2].equals("actions") || path.length == 6) {
      return hidesActions
          ? error(404, "not_found", "The resource you requested could not be found.")
          : new Reply(200, action(Integer.parseInt(path[path.length - 1])));
    }
    String entry =
        "{\"ip\":\"%s\",\"droplet\":%s,\"locked\":%s}"
            .formatted(ADDRESS, holder() == 0 ? "null" : "{\"id\":" + holder() + "}", isLocked());
    if (path.length == 3) {
      return new Reply(200, "{\"reserved_ips\":[" + entry + "],\"links\":{}}");
    }
    if (!path[3].equals(ADDRESS)) {
      return error(404, "not_found", "The resource you requested could not be found.");
    }
    if (request.method().equals("GET")) {
      return new Reply(200, "{\"%s\":%s}".formatted(path[2].replace("ips", "ip"), entry));
    }
    LenientJson body = LenientJson.parse(request.body());
    if (isLocked() || !body.get("type").text().equals("assign")) {
      return error(
          422,
          "unprocessable_entity",
          isLocked() ? "Droplet already has a pending event." : "Unknown type.");
    }
    return new Reply(201, action(begin(() -> assign(body.get("droplet_id").number()))));
  }

  private String action(int id) {
    return "{\"action\":{\"id\":%d,\"status\":\"%s\",\"type\":\"assign_ip\"}}"
        .formatted(id, hasEnded(id) ? "completed" : "in-progress");
  }

  private static Reply error(int status, String id, String message) {
    return new Reply(status, "{\"id\":\"%s\",\"message\":\"%s\"}".formatted(id, message));
  }
}
