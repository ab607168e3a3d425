package dev.sluice.dbus;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.vrrp.VrrpInstance;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The objects of a configuration, at the paths of keepalived's {@code
 * dbus_object_create_path_instance}.
 *
 * @param daemon the path of the object for all of VRRP
 * @param instances by path; of two with the same path the first
 */
record ObjectTree(String daemon, Map<String, VrrpInstance> instances) {
  static ObjectTree of(Configuration configuration) {
    String root =
        Stream.of(configuration.process().networkNamespace(), configuration.process().instance())
            .filter(Objects::nonNull)
            .map(ObjectTree::element)
            .collect(Collectors.joining("", "/org/keepalived/Vrrp1", ""));
    String none = configuration.global().monitoring().dbus().noInterfaceName();
    var instances = new LinkedHashMap<String, VrrpInstance>();
    for (VrrpInstance i : configuration.vrrpInstances()) {
      String device = element(Objects.requireNonNullElse(i.interfaceName(), none));
      String family = i.transport().ipv6() ? "/IPv6" : "/IPv4";
      instances.putIfAbsent(root + "/Instance" + device + "/" + i.virtualRouterId() + family, i);
    }
    return new ObjectTree(root + "/Vrrp", instances);
  }

  /** The bus ends the connection of whoever names a path with other characters. */
  private static String element(String name) {
    return name.isEmpty() ? "/_" : "/" + name.replaceAll("[^A-Za-z0-9]", "_");
  }

  /** The path of an instance; null: it has none. */
  @Nullable String path(String instance) {
    return instances.entrySet().stream()
        .filter(entry -> entry.getValue().name().equals(instance))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(null);
  }

  /** Whether an instance with {@code notify_deleted} is at a path. */
  boolean tellsDeleted(@Nullable String path) {
    VrrpInstance found = instances.get(path);
    return found != null && found.notification().scripts().tellsDeleted();
  }

  /** The interfaces of the object at a path; none where there is no object. */
  List<BusInterface> interfaces(String path) {
    if (!path.equals(daemon) && !instances.containsKey(path)) {
      return List.of();
    }
    return List.of(
        BusInterface.PROPERTIES,
        BusInterface.INTROSPECTABLE,
        BusInterface.PEER,
        path.equals(daemon) ? BusInterface.VRRP : BusInterface.INSTANCE);
  }

  /** The answer to {@code Introspect}: what is at a path, and the names below it. */
  String xml(String path) {
    var text = new StringBuilder();
    interfaces(path).forEach(one -> text.append(one.xml()));
    String above = path.equals("/") ? path : path + "/";
    Stream.concat(Stream.of(daemon), instances.keySet().stream())
        .filter(object -> object.startsWith(above))
        .map(object -> object.substring(above.length()).split("/", 2)[0])
        .distinct()
        .forEach(child -> text.append("<node name=\"").append(child).append("\"/>\n"));
    return "<node>\n" + text.toString().indent(2) + "</node>\n";
  }

  /** The signal of this name of the object for all of VRRP. */
  Signal signal(String name) {
    return new Signal(daemon, BusInterface.VRRP, name, null);
  }

  /** The signal that the instance at a path has this state. */
  static Signal signal(String path, InstanceState state) {
    return new Signal(path, BusInterface.INSTANCE, "VrrpStatusChange", state);
  }
}
