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
 * The names of services and real servers in pipes and mails, which are keepalived's ({@code
 * format_vs}, {@code format_rs}). A service has its address, {@code [192.0.2.10]:tcp:80}, one of a
 * group the group's name, {@code [web]:0}, and one of a firewall mark the mark, {@code FWM 7}. Real
 * servers of marks have the protocol {@code none}.
 */
final class ServiceNames {
  private final Map<VirtualServer.Key, VirtualServer> services = new HashMap<>();

  /** Services of marks and groups, by the key of their pool. */
  private final Map<VirtualServer.Key, Selected> selected = new HashMap<>();

  /** Services of the previous configuration, whose end is still to be reported. */
  private final Map<VirtualServer.Key, Selected> former;

  /**
   * A service that has no address of its own.
   *
   * @param marks it has no address at all, so no protocol
   */
  private record Selected(SelectedService as, boolean marks) {
    String name() {
      return switch (as.selector()) {
        case SelectedService.Selector.Mark(long mark, int _) -> "FWM " + mark;
        case SelectedService.Selector.Group(String group) -> "[" + group + "]:0";
      };
    }
  }

  ServiceNames(Configuration configuration, @Nullable ServiceNames before) {
    former = before == null ? Map.of() : before.selected;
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
    Selected now = selected.get(key);
    return now != null || services.containsKey(key) ? now : former.get(key);
  }

  /** The service as configured; null: not in the configuration. */
  @Nullable VirtualServer written(VirtualServer.Key key) {
    Selected other = selected(key);
    return other == null ? services.get(key) : other.as().service();
  }

  /** The real server as configured; null: not in the configuration. */
  @Nullable RealServer written(VirtualServer.Key service, RealKey key) {
    VirtualServer config = written(service);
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
    Selected other = selected(key);
    return other == null ? text(key.address(), key.protocol().name(), key.port()) : other.name();
  }

  String of(VirtualServer.Key service, RealKey real) {
    Selected other = selected(service);
    if (other == null) {
      return text(real.address(), service.protocol().name(), real.port());
    }
    // One of a group may have no port: then it is checked at that of the group's first entry.
    RealServer written = written(service, real);
    return text(
        real.address(),
        other.marks() ? "none" : other.as().service().protocol().name(),
        written == null ? real.port() : written.port());
  }

  private static String text(InetAddress address, String protocol, int port) {
    return "[" + Addresses.text(address) + "]:" + protocol.toLowerCase(Locale.ROOT) + ":" + port;
  }
}
