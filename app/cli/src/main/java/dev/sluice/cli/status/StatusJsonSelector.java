package dev.sluice.cli.status;

import io.avaje.json.mapper.JsonMapper;
import io.avaje.json.stream.JsonStream;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Extracts parts of the daemon's JSON status for {@code sluice get --json}, under their original
 * field names.
 *
 * <p>It works on the generic JSON tree rather than on the API's records, so that it preserves the
 * fields of a newer daemon that this command does not know.
 */
public final class StatusJsonSelector {
  private static final JsonMapper JSON =
      JsonMapper.builder()
          .jsonStream(JsonStream.builder().serializeNulls(true).serializeEmpty(true).build())
          .build();

  private StatusJsonSelector() {}

  /** Serializes a tree of maps, lists and values as one line of JSON. */
  public static String text(Object tree) {
    return JSON.toJson(tree);
  }

  /**
   * Returns the JSON list of a single kind, or an object with one list per kind. Real servers and
   * checks get additional fields that name their service.
   *
   * @param blocks the daemon's JSON response that lists the client blocks
   */
  static String select(String statusJson, String blocks, List<String> kinds) {
    Map<String, Object> status = JSON.fromJsonObject(statusJson);
    Map<String, Object> selected = new LinkedHashMap<>();
    for (String kind : kinds) {
      selected.put(
          kind,
          switch (kind) {
            case "reals" -> reals(status, false);
            case "checks" -> reals(status, true);
            case "instances" -> list(status, "vrrp");
            case "groups" -> list(status, "sync_groups");
            case "trackers" -> trackers(status);
            case "vips" -> vips(status);
            case "directors" ->
                status.get("cluster") instanceof Map<?, ?> cluster
                    ? list(cluster, kind)
                    : List.of();
            case "blocks" -> list(JSON.fromJsonObject(blocks), kind);
            default -> list(status, kind);
          });
    }
    return JSON.toJson(kinds.size() == 1 ? selected.get(kinds.getFirst()) : selected);
  }

  private static List<Object> trackers(Map<String, Object> status) {
    List<Object> found = new ArrayList<>();
    for (Object instance : list(status, "vrrp")) {
      for (Object tracker : list(instance, "trackers")) {
        Map<String, Object> entry = new LinkedHashMap<>();
        entry.put("instance", field(instance, "name"));
        ((Map<?, ?>) tracker).forEach((name, value) -> entry.put(String.valueOf(name), value));
        found.add(entry);
      }
    }
    return found;
  }

  private static List<Object> vips(Map<String, Object> status) {
    List<Object> found = new ArrayList<>();
    for (Object instance : list(status, "vrrp")) {
      for (Object vip : list(instance, "vips")) {
        Map<String, Object> entry = new LinkedHashMap<>();
        entry.put("address", vip);
        entry.put("instance", field(instance, "name"));
        entry.put("state", field(instance, "state"));
        entry.put("master", field(instance, "master"));
        found.add(entry);
      }
    }
    if (status.get("announce") instanceof Map<?, ?> announce) {
      found.addAll(list(announce, "addresses"));
    }
    return found;
  }

  private static List<Object> reals(Map<String, Object> status, boolean checks) {
    List<Object> found = new ArrayList<>();
    for (Object service : list(status, "services")) {
      for (Object real : list(service, "reals")) {
        Map<String, Object> entry = new LinkedHashMap<>();
        for (String name : List.of("vip", "port", "protocol")) {
          entry.put("service_" + name, field(service, name));
        }
        if (!checks) {
          ((Map<?, ?>) real).forEach((name, value) -> entry.put(String.valueOf(name), value));
          found.add(entry);
        } else if (field(real, "check") instanceof Map<?, ?> check) {
          entry.put("address", field(real, "address"));
          entry.put("port", field(real, "port"));
          check.forEach((name, value) -> entry.put(String.valueOf(name), value));
          found.add(entry);
        }
      }
    }
    return found;
  }

  private static List<?> list(Object from, String name) {
    return field(from, name) instanceof List<?> list ? list : List.of();
  }

  private static @Nullable Object field(Object from, String name) {
    return from instanceof Map<?, ?> map ? map.get(name) : null;
  }
}
