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
 * The D-Bus objects for one configuration: one for VRRP as a whole, and one for each VRRP instance.
 * The paths are those of keepalived's {@code dbus_object_create_path_instance}. {@link Bus} builds
 * a new tree at each reload, and never modifies it.
 *
 * @param daemon the path of the object for VRRP as a whole
 * @param instances the instances by path; if two have the same path, only the first is included
 */
record BusObjectTree(String daemon, Map<String, VrrpInstance> instances) {
  static BusObjectTree of(Configuration configuration) {
    String root =
        Stream.of(configuration.process().networkNamespace(), configuration.process().instance())
            .filter(Objects::nonNull)
            .map(BusObjectTree::element)
            .collect(Collectors.joining("", "/org/keepalived/Vrrp1", ""));
    String none = configuration.global().monitoring().dbus().noInterfaceName();
    var instances = new LinkedHashMap<String, VrrpInstance>();
    for (VrrpInstance i : configuration.vrrpInstances()) {
      String device = element(Objects.requireNonNullElse(i.interfaceName(), none));
      String family = i.transport().ipv6() ? "/IPv6" : "/IPv4";
      instances.putIfAbsent(root + "/Instance" + device + "/" + i.virtualRouterId() + family, i);
    }
    return new BusObjectTree(root + "/Vrrp", instances);
  }

  /**
   * Turns a name into a valid path element. The bus disconnects a client that uses a path with
   * other characters.
   */
  private static String element(String name) {
    return name.isEmpty() ? "/_" : "/" + name.replaceAll("[^A-Za-z0-9]", "_");
  }

  /** Returns the object path of an instance, or null if it has no object. */
  @Nullable String path(String instance) {
    return instances.entrySet().stream()
        .filter(entry -> entry.getValue().name().equals(instance))
        .map(Map.Entry::getKey)
        .findFirst()
        .orElse(null);
  }

  /** Whether an instance with {@code notify_deleted} is at a path. */
  boolean hasNotifyDeleted(@Nullable String path) {
    VrrpInstance found = instances.get(path);
    return found != null && found.notification().scripts().tellsDeleted();
  }

  /** Returns the interfaces of the object at a path, or an empty list if there is no object. */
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

  /** Returns the introspection XML for a path, which lists its interfaces and its child nodes. */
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

  /** Creates a signal with this name from the object for VRRP as a whole. */
  BusSignal signal(String name) {
    return new BusSignal(daemon, BusInterface.VRRP, name, null);
  }

  /** Creates the {@code VrrpStatusChange} signal for the instance at a path. */
  static BusSignal signal(String path, BusInstanceState state) {
    return new BusSignal(path, BusInterface.INSTANCE, "VrrpStatusChange", state);
  }
}
