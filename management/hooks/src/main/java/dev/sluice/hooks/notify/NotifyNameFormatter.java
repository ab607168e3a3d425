package dev.sluice.hooks.notify;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.SelectedService;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.RealKey;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Formats the names of services and real servers for notify pipes and emails as keepalived does
 * ({@code format_vs}, {@code format_rs}), and finds their configuration. {@link NotificationRules}
 * creates an immutable instance for each configuration.
 *
 * <p>A plain service is named by its address, {@code [192.0.2.10]:tcp:80}. A service of a group is
 * named {@code [web]:0}, and a service of a firewall mark {@code FWM 7}. The real servers of a mark
 * have the protocol {@code none}.
 */
final class NotifyNameFormatter {
  private final Map<VirtualServer.Key, VirtualServer> services = new HashMap<>();

  /** The services that are defined by a firewall mark or a group, by the first of their keys. */
  private final Map<VirtualServer.Key, Selected> selected = new HashMap<>();

  /**
   * The mark and group services of the previous configuration. They are needed to report a service
   * that a reload has removed.
   */
  private final Map<VirtualServer.Key, Selected> previousSelected;

  /**
   * A service that is selected by a group or a firewall mark instead of an address.
   *
   * @param marks whether the service has only marks, and therefore no protocol
   */
  private record Selected(SelectedService as, boolean marks) {
    String name() {
      return switch (as.selector()) {
        case SelectedService.Selector.Mark(long mark, int _) -> "FWM " + mark;
        case SelectedService.Selector.Group(String group) -> "[" + group + "]:0";
      };
    }
  }

  NotifyNameFormatter(Configuration configuration, @Nullable NotifyNameFormatter before) {
    previousSelected = before == null ? Map.of() : before.selected;
    configuration.virtualServers().forEach(s -> services.put(s.key(), s));
    for (SelectedService s : configuration.selectedServices()) {
      List<VirtualServer.Key> keys = configuration.keysOf(s);
      if (!keys.isEmpty()) {
        boolean marks = keys.stream().allMatch(k -> k.mark() != 0);
        selected.putIfAbsent(keys.getFirst(), new Selected(s, marks));
      }
    }
  }

  private @Nullable Selected selected(VirtualServer.Key key) {
    Selected current = selected.get(key);
    return current != null || services.containsKey(key) ? current : previousSelected.get(key);
  }

  /** Returns the configuration of a service, or null if it has none. */
  @Nullable VirtualServer configured(VirtualServer.Key key) {
    Selected groupOrMark = selected(key);
    return groupOrMark == null ? services.get(key) : groupOrMark.as().service();
  }

  /** Returns the configuration of a real server, or null if it has none. */
  @Nullable RealServer configured(VirtualServer.Key service, RealKey key) {
    VirtualServer config = configured(service);
    boolean anyPort = selected(service) != null;
    for (RealServer real : config == null ? List.<RealServer>of() : config.realServers()) {
      if (real.address().equals(key.address())
          && (real.port() == key.port() || (anyPort && real.port() == 0))) {
        return real;
      }
    }
    return null;
  }

  String of(VirtualServer.Key key) {
    Selected groupOrMark = selected(key);
    return groupOrMark == null
        ? text(key.address(), key.protocol().name(), key.port())
        : groupOrMark.name();
  }

  String of(VirtualServer.Key service, RealKey real) {
    Selected groupOrMark = selected(service);
    if (groupOrMark == null) {
      return text(real.address(), service.protocol().name(), real.port());
    }
    // A real server of a group may have no port. It is then checked at the port of the group's
    // first entry, so print the configured port.
    RealServer written = configured(service, real);
    return text(
        real.address(),
        groupOrMark.marks() ? "none" : groupOrMark.as().service().protocol().name(),
        written == null ? real.port() : written.port());
  }

  private static String text(InetAddress address, String protocol, int port) {
    return "[" + Addresses.text(address) + "]:" + protocol.toLowerCase(Locale.ROOT) + ":" + port;
  }
}
