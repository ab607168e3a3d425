package dev.sluice.director.override;

import dev.sluice.api.input.RequestErrorMessages;
import dev.sluice.api.override.ClientBlock;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ServicePlan;
import dev.sluice.linux.Addresses;
import dev.sluice.lvs.ServiceTable.Blocked;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * An immutable set of the client networks that operators have blocked with {@code sluice block}. A
 * block applies to one service or to all, and may have an end time.
 *
 * <p>The blocks are part of the {@link RuntimeOverrides}. {@link ClientBlockEditor} computes the
 * next set, and {@link #forPlane} converts the set for the data plane, which drops the clients'
 * packets.
 */
public final class ClientBlocks {
  /** The set in which nobody is blocked. */
  public static final ClientBlocks NONE = new ClientBlocks(new LinkedHashMap<>());

  /** The end time of a block that does not expire. */
  static final long NEVER = Long.MAX_VALUE;

  private final Map<Item, Entry> byItem;
  private final long earliestEndMillis;

  /** A block, with its network and its end time parsed. */
  record Entry(ClientBlock block, Net network, long endMillis) {
    static Entry of(Item item, long endMillis, long sinceMillis, String author) {
      var block =
          new ClientBlock(
              item.real(),
              item.isForAllServices() ? null : item.service(),
              Instant.ofEpochSecond(sinceMillis / 1000).toString(),
              endMillis == NEVER ? null : Instant.ofEpochMilli(endMillis).toString(),
              author);
      return new Entry(block, parse(item.real()), endMillis);
    }
  }

  /** Takes ownership of the map, without copying it. */
  ClientBlocks(Map<Item, Entry> byItem) {
    this.byItem = Collections.unmodifiableMap(byItem);
    this.earliestEndMillis =
        byItem.values().stream().mapToLong(Entry::endMillis).min().orElse(NEVER);
  }

  /**
   * Restores the result of {@link #all} from a stored file. The blocks are validated, because
   * anybody may have edited the file.
   *
   * @throws RuntimeException if a block is invalid
   */
  public static ClientBlocks of(List<ClientBlock> stored) {
    Map<Item, Entry> byItem = new LinkedHashMap<>();
    for (ClientBlock block : stored) {
      String service = block.service();
      String until = block.until();
      Item item =
          item(
              parse(block.network()),
              service == null ? null : ServiceSelectors.parseServiceId(service));
      byItem.put(
          item,
          Entry.of(
              item,
              until == null ? NEVER : Instant.parse(until).toEpochMilli(),
              Instant.parse(block.since()).toEpochMilli(),
              Objects.requireNonNull(block.by())));
    }
    return new ClientBlocks(byItem);
  }

  /**
   * Returns the key of a block among the changes that directors share. A null service means all
   * services. The key applies to all sites, and holds the network in its {@code real} component.
   */
  static Item item(Net network, VirtualServer.@Nullable Key service) {
    return new Item(
        Item.ANY,
        service == null ? Item.ANY : service.toString(),
        network.toString(),
        Aspect.BLOCK);
  }

  /**
   * Parses {@code ADDRESS} or {@code ADDRESS/LENGTH}. A typo would block the wrong clients, so
   * abbreviated addresses and set host bits are rejected.
   *
   * @throws IllegalArgumentException if the input is not a valid address or network
   */
  public static Net parse(String input) {
    int slash = input.indexOf('/');
    InetAddress address = parseAddress(slash < 0 ? input : input.substring(0, slash), slash < 0);
    int bits =
        address == null
            ? -1
            : slash < 0 ? Addresses.width(address) : parsePrefixLength(input, slash);
    if (address == null || bits < 0 || bits > Addresses.width(address)) {
      throw new IllegalArgumentException(
          RequestErrorMessages.quoted(input)
              + " is not a network: expected an address such as 198.51.100.7, or ADDRESS/LENGTH"
              + " such as 198.51.100.0/24 or 2001:db8:7::/64");
    }
    Net network = Net.around(address, bits);
    if (!network.address().equals(address)) {
      throw new IllegalArgumentException(
          "%s has host bits set: write %s for the network, or %s for the one address"
              .formatted(RequestErrorMessages.quoted(input), network, Addresses.text(address)));
    }
    return network;
  }

  private static int parsePrefixLength(String input, int slash) {
    String digits = input.substring(slash + 1);
    return digits.matches("0|[1-9][0-9]{0,2}") ? Integer.parseInt(digits) : -1;
  }

  /**
   * Parses an address strictly, and returns null if it is invalid. The IPv4-mapped form {@code
   * ::ffff:a.b.c.d} may be allowed for a single client, because servers with a dual-stack socket
   * log clients that way.
   */
  private static @Nullable InetAddress parseAddress(String text, boolean mayBeMapped) {
    if (text.contains("%") || text.contains("[")) {
      return null;
    }
    try {
      InetAddress address = InetAddress.ofLiteral(text);
      boolean valid =
          text.contains(":")
              ? mayBeMapped || address instanceof Inet6Address
              : Addresses.text(address).equals(text);
      return valid ? address : null;
    } catch (IllegalArgumentException _) {
      return null;
    }
  }

  Map<Item, Entry> byItem() {
    return byItem;
  }

  /** Returns the blocks in the order in which they were first created. */
  public List<ClientBlock> all() {
    return byItem.values().stream().map(Entry::block).toList();
  }

  public int size() {
    return byItem.size();
  }

  /** Returns the set without the expired blocks, or this same object if none has expired. */
  public ClientBlocks withoutExpired(Instant now) {
    long millis = now.toEpochMilli();
    return millis < earliestEndMillis ? this : without(entry -> entry.endMillis <= millis);
  }

  /** Returns the set without the blocks of the services whose IDs match. */
  public ClientBlocks withoutServices(Predicate<String> gone) {
    return without(entry -> entry.block.service() != null && gone.test(entry.block.service()));
  }

  private ClientBlocks without(Predicate<Entry> ended) {
    var remaining = new LinkedHashMap<>(byItem);
    return remaining.values().removeIf(ended) ? new ClientBlocks(remaining) : this;
  }

  /**
   * Returns the first block that contains the whole network and applies to all services or to a
   * matching one, or null if there is none.
   */
  public @Nullable ClientBlock findCovering(
      Net clients, Predicate<VirtualServer.Key> serviceFilter) {
    return byItem.values().stream()
        .filter(e -> e.network.bits() <= clients.bits() && e.network.contains(clients.address()))
        .map(Entry::block)
        .filter(block ->
            block.service() == null
                || serviceFilter.test(ServiceSelectors.parseServiceId(block.service())))
        .findFirst()
        .orElse(null);
  }

  /**
   * Returns the blocks in the form that the data plane needs. A block for a service group applies
   * to each service of the group.
   */
  public Blocked forPlane(ServicePlan plan) {
    if (byItem.isEmpty()) {
      return Blocked.NOBODY;
    }
    Map<String, List<Prefix>> byName = new LinkedHashMap<>();
    byItem.forEach((item, entry) ->
        byName
            .computeIfAbsent(item.service(), _ -> new ArrayList<>())
            .add(new Prefix(entry.network.address(), entry.network.bits())));
    List<Prefix> everywhere = Objects.requireNonNullElse(byName.remove(Item.ANY), List.of());

    Map<VirtualServer.Key, List<Prefix>> byService = new HashMap<>();
    byName.forEach((name, prefixes) -> {
      VirtualServer.Key pool = ServiceSelectors.parseServiceId(name);
      if (plan.pools().containsKey(pool)) {
        for (VirtualServer.Key member : plan.members(pool)) {
          prefixes.stream()
              .filter(prefix -> prefix.address() instanceof Inet6Address == member.ipv6())
              .forEach(byService.computeIfAbsent(member, _ -> new ArrayList<>())::add);
        }
      }
    });
    return new Blocked(everywhere, byService);
  }

  /**
   * Returns a short message for each block that has ended, is new or has changed in {@code next}.
   */
  public List<String> differences(ClientBlocks next) {
    var found = new ArrayList<String>();
    if (!equals(next)) {
      byItem.forEach((item, entry) -> {
        if (!next.byItem.containsKey(item)) {
          String where = item.isForAllServices() ? "" : " in " + item.service();
          found.add("the block of " + item.real() + where + " has ended");
        }
      });
      next.byItem.forEach((item, entry) -> {
        if (!entry.equals(byItem.get(item))) {
          found.add(entry.block.sentence());
        }
      });
    }
    return found;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ClientBlocks blocks && byItem.equals(blocks.byItem);
  }

  @Override
  public int hashCode() {
    return byItem.hashCode();
  }

  @Override
  public String toString() {
    return all().toString();
  }
}
