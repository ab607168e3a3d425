package dev.sluice.director.override;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.api.override.ServiceOverride;
import dev.sluice.config.model.service.RealServer;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Addresses;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import dev.sluice.sync.SharedChangeSet;
import dev.sluice.sync.SharedChangesReport;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of {@link CompactDrain}s. {@link OverrideEditor} decides which drains are kept
 * in this form. A server's own override in a service takes precedence over them, and an undrain or
 * reset of a part of a compact drain becomes an exception of that drain.
 */
public final class CompactDrains {
  /** The empty set. */
  public static final CompactDrains NONE = new CompactDrains(List.of());

  /** The maximum number of exceptions of one drain. They must fit into one shared value. */
  static final int MAX_EXCEPTIONS = 250;

  private final List<CompactDrain> all;
  private final Map<InetAddress, List<CompactDrain>> byAddress;

  /** Creates a set. It is sorted, so that all directors resolve an overlap in the same way. */
  public CompactDrains(Collection<CompactDrain> drains) {
    all = drains.stream().sorted(Comparator.comparing(drain -> drain.item().real())).toList();
    byAddress = all.stream().collect(Collectors.groupingBy(CompactDrain::address));
  }

  /** Returns the drains that all directors share, whether or not they apply here. */
  static CompactDrains sharedIn(SharedChangeSet known) {
    List<CompactDrain> drains = new ArrayList<>();
    for (SharedChange change : known.all()) {
      CompactDrain drain = decodeOrNull(change);
      if (drain != null) {
        drains.add(drain);
      }
    }
    return new CompactDrains(drains);
  }

  /** Returns the drain that a shared change sets, or null if it sets none or is invalid. */
  static @Nullable CompactDrain decodeOrNull(SharedChange change) {
    try {
      return change.item().aspect() == Aspect.COMPACT_DRAIN ? decode(change) : null;
    } catch (IllegalArgumentException _) {
      return null; // withShared reports it
    }
  }

  private static @Nullable CompactDrain decode(SharedChange change) {
    return change.value() == null
        ? null
        : CompactDrain.of(
            change.item(),
            change.value(),
            change.terms().lastResort(),
            Instant.ofEpochMilli(change.version().millis()));
  }

  public List<CompactDrain> all() {
    return all;
  }

  /** Returns the drains as they are reported and stored. */
  public Stream<ServiceOverride> overrides() {
    return all.stream().map(CompactDrain::override);
  }

  public boolean isEmpty() {
    return all.isEmpty();
  }

  /** Returns the drain that applies to a server in a service, or null if there is none. */
  public @Nullable CompactDrain find(VirtualServer.Key service, RealServer server) {
    for (CompactDrain drain : byAddress.getOrDefault(server.address(), List.of())) {
      if (drain.covers(service, server)) {
        return drain;
      }
    }
    return null;
  }

  /** Returns whether a drain names this address. */
  public boolean hasAddress(InetAddress address) {
    return byAddress.containsKey(address);
  }

  /** Returns whether a drain names the address of one of the service's servers. */
  boolean mayApplyTo(VirtualServer service) {
    return !isEmpty() && service.realServers().stream().anyMatch(r -> hasAddress(r.address()));
  }

  /** Returns whether a change is a drain or maintenance that this set holds, or would replace. */
  boolean holds(ServiceChange change) {
    return isDrainInAllServices(change)
        && all.stream().anyMatch(drain -> drain.selector().equals(selector(change)));
  }

  static boolean isDrainInAllServices(ServiceChange change) {
    return (change.operation() == Operation.DRAIN || change.operation() == Operation.MAINTENANCE)
        && change.service() == null
        && change.real() != null;
  }

  /** Returns the server that a change names, without the optional brackets around an address. */
  static String selector(ServiceChange change) {
    String real = String.valueOf(change.real());
    return real.startsWith("[") && real.endsWith("]") ? real.substring(1, real.length() - 1) : real;
  }

  CompactDrains retain(Predicate<CompactDrain> wanted) {
    return new CompactDrains(all.stream().filter(wanted).toList());
  }

  /** Returns the drains that only one of the two sets has. */
  CompactDrains differenceTo(CompactDrains other) {
    return new CompactDrains(
        Stream.concat(
                all.stream().filter(drain -> !other.contains(drain)),
                other.all.stream().filter(drain -> !contains(drain)))
            .toList());
  }

  private boolean contains(CompactDrain drain) {
    return byAddress.getOrDefault(drain.address(), List.of()).contains(drain);
  }

  /** Returns a copy with these drains, which replace those of the same servers. */
  CompactDrains with(Collection<CompactDrain> drains) {
    Map<Item, CompactDrain> next = byItem();
    drains.forEach(drain -> next.put(drain.item(), drain));
    return new CompactDrains(next.values());
  }

  Map<Item, CompactDrain> byItem() {
    Map<Item, CompactDrain> items = new LinkedHashMap<>();
    all.forEach(drain -> items.put(drain.item(), drain));
    return items;
  }

  /**
   * Returns a copy that no longer applies to what a change selects.
   *
   * @param running supplies the running services, and is only called if needed
   * @throws IllegalArgumentException if a drain would have too many exceptions
   */
  CompactDrains without(
      ServiceChange change, Supplier<Map<VirtualServer.Key, VirtualServer>> running) {
    if (isEmpty() || (change.service() == null && change.real() == null)) {
      return NONE;
    }
    Map<VirtualServer.Key, VirtualServer> services = running.get();
    Map<InetAddress, List<ServerInService>> selected =
        ServerInService.selectedBy(change, services).stream()
            .collect(Collectors.groupingBy(member -> member.server().address()));
    List<CompactDrain> rest = new ArrayList<>();
    for (CompactDrain drain : all) {
      List<ServerInService> members = selected.getOrDefault(drain.address(), List.of());
      List<ServerInService> released =
          members.stream().filter(m -> drain.covers(m.service(), m.server())).toList();
      boolean overlaps = members.stream().anyMatch(member -> drain.selects(member.server()));
      if (change.service() == null && endsWhole(change, drain, overlaps, services)) {
        continue;
      }
      rest.add(released.isEmpty() ? drain : withExceptions(drain, change, released));
    }
    return new CompactDrains(rest);
  }

  /**
   * Returns whether a change for all services leaves nothing of a drain. A change for one service
   * never ends a drain, because another site may have the server in other services. Nor does a
   * narrower drain, because the wider one must still apply to servers that are added later.
   */
  private static boolean endsWhole(
      ServiceChange change,
      CompactDrain drain,
      boolean overlaps,
      Map<VirtualServer.Key, VirtualServer> services) {
    String selector = selector(change);
    return selector.equals(drain.selector())
        || selector.equals(Addresses.text(drain.address()))
        || (overlaps
            && !isDrainInAllServices(change)
            && services.values().stream()
                .allMatch(s ->
                    s.realServers().stream()
                        .allMatch(r ->
                            !drain.covers(s.key(), r) || ServiceSelectors.matches(selector, r))));
  }

  private static CompactDrain withExceptions(
      CompactDrain drain, ServiceChange change, List<ServerInService> released) {
    CompactDrain next =
        drain.withExceptions(
            change.service() == null
                ? Stream.of(selector(change))
                : released.stream().map(member -> member.drainItem("").subject()));
    if (next.except().size() > MAX_EXCEPTIONS) {
      throw new IllegalArgumentException(
          "the drain of %s in all services would have %d exceptions, and %d are the limit: end it with 'sluice undrain %s', or move the server out of the other services in the configuration file"
              .formatted(
                  drain.selector(),
                  next.except().size(),
                  MAX_EXCEPTIONS,
                  drain.override().commandArguments()));
    }
    return next;
  }

  /**
   * Returns a copy with the shared changes applied.
   *
   * @param running supplies the running services, and is only called if needed
   * @param skipped receives the changes that were not applied, each with the reason
   * @param authors receives the authors of the changes that made a difference
   */
  CompactDrains withShared(
      SharedChangeSet known,
      Predicate<Item> isLocal,
      Supplier<Collection<VirtualServer>> running,
      Map<Item, String> skipped,
      Set<String> authors) {
    List<SharedChange> changes =
        known.all().stream()
            .filter(c -> c.item().aspect() == Aspect.COMPACT_DRAIN && !isLocal.test(c.item()))
            .toList();
    if (changes.isEmpty()) {
      return this;
    }
    Collection<VirtualServer> services = running.get();
    Map<Item, CompactDrain> next = new HashMap<>(byItem());
    for (SharedChange change : changes) {
      try {
        CompactDrain drain = decode(change);
        if (drain != null && !drain.selectsAny(services)) {
          skipped.put(change.item(), SharedChangesReport.REASON_NOT_CONFIGURED);
          drain = null;
        }
        CompactDrain before = next.get(change.item());
        if (drain != null && before != null && drain.state().equals(before.state())) {
          drain = drain.since(before); // a new exception does not restart the drain
        }
        if (drain == null ? next.remove(change.item()) != null : differs(before, drain)) {
          authors.add(change.author());
          if (drain != null) {
            next.put(change.item(), drain);
          }
        }
      } catch (IllegalArgumentException e) {
        skipped.put(change.item(), String.valueOf(e.getMessage()));
      }
    }
    return new CompactDrains(next.values());
  }

  private static boolean differs(@Nullable CompactDrain before, CompactDrain after) {
    return before == null
        || !before.value().equals(after.value())
        || (before.override().lastResort() == null) != (after.override().lastResort() == null);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof CompactDrains drains && all.equals(drains.all);
  }

  @Override
  public int hashCode() {
    return all.hashCode();
  }

  @Override
  public String toString() {
    return all.toString();
  }
}
