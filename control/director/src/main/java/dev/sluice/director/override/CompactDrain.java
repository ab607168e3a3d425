package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.net.InetAddress;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The drain or maintenance of a server in all its services, kept as a single override. It applies
 * to whatever matches it, so its size does not depend on the number of services.
 *
 * @param override the form in which it is reported and stored, whose service is {@code *}
 * @param address the address of the servers that it covers
 * @param except the override's exceptions, for fast lookups
 */
public record CompactDrain(ServiceOverride override, InetAddress address, Set<String> except) {
  /** Separates the state from each exception in a shared value. */
  static final String SEPARATOR = "\n";

  /** A server with more ports than this is only drained by its name, to keep the drain small. */
  private static final int MAX_PORTS_OF_NAME = 10;

  /**
   * Reads the reported and stored form.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  public static CompactDrain of(ServiceOverride o) {
    if (o.real() == null || o.admin() == null) {
      throw new IllegalArgumentException("an override for all services must drain a server");
    }
    RuntimeOverrides.validateState(o);
    return new CompactDrain(
        o,
        ServerInService.parseAddress(o.real()),
        o.except() == null ? Set.of() : Set.copyOf(o.except()));
  }

  /**
   * Reads the shared form: an {@link #item} and its {@link #value}.
   *
   * @throws IllegalArgumentException if it is invalid
   */
  static CompactDrain of(Item item, String value, boolean lastResort, Instant since) {
    String selector = selectorOf(item);
    String host = Addresses.text(addressOf(item));
    boolean isName = !ServiceSelectors.isAddress(selector);
    List<String> lines = List.of(value.split(SEPARATOR, -1));
    var target = new Item("", ServiceOverride.ALL_SERVICES, isName ? host : selector, Aspect.ADMIN);
    return of(
        Objects.requireNonNull(OverrideValueCodec.withValue(null, target, lines.getFirst(), since))
            .withLastResort(lastResort)
            .named(isName ? selector : null)
            .withExceptions(lines.subList(1, lines.size())));
  }

  /** Returns the drains with these keys and this state. */
  static List<CompactDrain> of(Set<Item> items, ServiceOverride state) {
    String value = Objects.requireNonNull(OverrideValueCodec.encode(state, Aspect.ADMIN));
    return items.stream()
        .map(item -> of(item, value, state.lastResort() != null, Instant.parse(state.since())))
        .toList();
  }

  /**
   * Returns the keys of the drains that a change for all services needs, one for each address. A
   * name also gets one for each port that only servers of that name have, so that they stay drained
   * if they are renamed.
   */
  static Set<Item> items(ServiceChange change, Map<VirtualServer.Key, VirtualServer> services) {
    String selector = CompactDrains.selector(change);
    Set<InetAddress> addresses =
        ServerInService.selectedBy(change, services).stream()
            .map(member -> member.server().address())
            .collect(Collectors.toSet());
    Set<Item> items = new LinkedHashSet<>();
    ServerInService.findByAddress(addresses, services.values())
        .forEach((address, members) -> {
          items.add(item(selector, address));
          Set<Integer> ports = new TreeSet<>();
          Set<Integer> portsOfOthers = new HashSet<>();
          for (ServerInService member : members) {
            RealServer server = member.server();
            (selector.equals(server.name()) ? ports : portsOfOthers).add(server.port());
          }
          ports.removeAll(portsOfOthers);
          if (ports.size() <= MAX_PORTS_OF_NAME) {
            ports.forEach(port -> items.add(item(Addresses.endpoint(address, port), address)));
          }
        });
    return items;
  }

  /** Returns the key of the drain of the servers that a name or address selects at an address. */
  static Item item(String selector, InetAddress address) {
    return new Item(
        Item.ANY, Item.ANY, selector + " " + Addresses.text(address), Aspect.COMPACT_DRAIN);
  }

  Item item() {
    return item(selector(), address);
  }

  /** Returns the name or address that the operator has typed. */
  static String selectorOf(Item item) {
    return item.real().substring(0, Math.max(0, item.real().lastIndexOf(' ')));
  }

  static InetAddress addressOf(Item item) {
    return InetAddress.ofLiteral(item.real().substring(item.real().lastIndexOf(' ') + 1));
  }

  String selector() {
    return Objects.requireNonNull(override.name() == null ? override.real() : override.name());
  }

  /** Returns the drain state, encoded as for a single service. */
  String state() {
    return Objects.requireNonNull(OverrideValueCodec.encode(override, Aspect.ADMIN));
  }

  /** Returns the state and the exceptions, as they are shared. */
  String value() {
    return Stream.concat(Stream.of(state()), except.stream().sorted())
        .collect(Collectors.joining(SEPARATOR));
  }

  /** Returns whether the command has named the server, whatever the exceptions. */
  boolean selects(RealServer server) {
    return address.equals(server.address()) && ServiceSelectors.matches(selector(), server);
  }

  boolean selectsAny(Collection<VirtualServer> services) {
    return services.stream().anyMatch(s -> s.realServers().stream().anyMatch(this::selects));
  }

  /** Returns whether this drain applies to a server in a service. */
  boolean covers(VirtualServer.Key service, RealServer server) {
    if (!selects(server)) {
      return false;
    }
    if (except.isEmpty()) {
      return true;
    }
    String id = ServiceSelectors.serverId(server);
    return !except.contains(id)
        && !except.contains(id + " of " + service)
        && (server.name() == null || !except.contains(server.name()));
  }

  /** Returns a copy that began when the other drain did. */
  CompactDrain since(CompactDrain other) {
    return of(
        item(), value(), override.lastResort() != null, Instant.parse(other.override.since()));
  }

  CompactDrain withExceptions(Stream<String> more) {
    return of(
        override.withExceptions(Stream.concat(except.stream(), more).distinct().sorted().toList()));
  }
}
