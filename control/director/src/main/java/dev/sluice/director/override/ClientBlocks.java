package dev.sluice.director.override;

import dev.sluice.api.input.Names;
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

/** The blocked networks: an immutable value. {@link BlockEditor} makes the next one. */
public final class ClientBlocks {
  /** Nobody is blocked. */
  public static final ClientBlocks NONE = new ClientBlocks(new LinkedHashMap<>());

  /** The end of a block that does not expire. */
  static final long NEVER = Long.MAX_VALUE;

  private final Map<Item, Entry> byItem;
  private final long firstEndMillis;

  /** A block, with its network and its end parsed. */
  record Entry(ClientBlock block, Net network, long endMillis) {
    static Entry of(Item item, long endMillis, long sinceMillis, String by) {
      var block =
          new ClientBlock(
              item.real(),
              item.isOfAnyService() ? null : item.service(),
              Instant.ofEpochSecond(sinceMillis / 1000).toString(),
              endMillis == NEVER ? null : Instant.ofEpochMilli(endMillis).toString(),
              by);
      return new Entry(block, parse(item.real()), endMillis);
    }
  }

  /** Takes the map over. */
  ClientBlocks(Map<Item, Entry> byItem) {
    this.byItem = Collections.unmodifiableMap(byItem);
    this.firstEndMillis = byItem.values().stream().mapToLong(Entry::endMillis).min().orElse(NEVER);
  }

  /**
   * Reads what {@link #all} has made, from a file that anybody may have edited.
   *
   * @throws RuntimeException a block makes no sense
   */
  public static ClientBlocks of(List<ClientBlock> stored) {
    Map<Item, Entry> byItem = new LinkedHashMap<>();
    for (ClientBlock block : stored) {
      String service = block.service();
      String until = block.until();
      Item item = item(parse(block.network()), service == null ? null : ServiceNames.key(service));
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

  /** The name of a block among the shared changes; {@code service} null: of all services. */
  static Item item(Net network, VirtualServer.@Nullable Key service) {
    return new Item(
        Item.ANY,
        service == null ? Item.ANY : service.toString(),
        network.toString(),
        Aspect.BLOCK);
  }

  /**
   * Reads {@code ADDRESS} or {@code ADDRESS/LENGTH}. A slip would block the wrong clients, so short
   * forms and host bits are refused.
   *
   * @throws IllegalArgumentException it is neither
   */
  public static Net parse(String typed) {
    int slash = typed.indexOf('/');
    InetAddress address = address(slash < 0 ? typed : typed.substring(0, slash), slash < 0);
    int bits = address == null ? -1 : slash < 0 ? Addresses.width(address) : length(typed, slash);
    if (address == null || bits < 0 || bits > Addresses.width(address)) {
      throw new IllegalArgumentException(
          Names.quoted(typed)
              + " is not a network: expected an address such as 198.51.100.7, or ADDRESS/LENGTH"
              + " such as 198.51.100.0/24 or 2001:db8:7::/64");
    }
    Net network = Net.around(address, bits);
    if (!network.address().equals(address)) {
      throw new IllegalArgumentException(
          "%s has host bits set: write %s for the network, or %s for the one address"
              .formatted(Names.quoted(typed), network, Addresses.text(address)));
    }
    return network;
  }

  private static int length(String typed, int slash) {
    String digits = typed.substring(slash + 1);
    return digits.matches("0|[1-9][0-9]{0,2}") ? Integer.parseInt(digits) : -1;
  }

  /** Servers with one socket for both IP versions log a single client as {@code ::ffff:a.b.c.d}. */
  private static @Nullable InetAddress address(String text, boolean mayBeMapped) {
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

  /** In the order in which they were first made. */
  public List<ClientBlock> all() {
    return byItem.values().stream().map(Entry::block).toList();
  }

  public int size() {
    return byItem.size();
  }

  /** Without those that have expired; this very object if none has. */
  public ClientBlocks at(Instant now) {
    long millis = now.toEpochMilli();
    return millis < firstEndMillis ? this : without(entry -> entry.endMillis <= millis);
  }

  /** Without those of some services, by their names. */
  public ClientBlocks withoutServices(Predicate<String> gone) {
    return without(entry -> entry.block.service() != null && gone.test(entry.block.service()));
  }

  private ClientBlocks without(Predicate<Entry> ended) {
    var left = new LinkedHashMap<>(byItem);
    return left.values().removeIf(ended) ? new ClientBlocks(left) : this;
  }

  /** The first block that covers all of a network, in a service that is meant; null: none does. */
  public @Nullable ClientBlock covering(Net clients, Predicate<VirtualServer.Key> meant) {
    return byItem.values().stream()
        .filter(e -> e.network.bits() <= clients.bits() && e.network.contains(clients.address()))
        .map(Entry::block)
        .filter(block -> block.service() == null || meant.test(ServiceNames.key(block.service())))
        .findFirst()
        .orElse(null);
  }

  /** What the plane gets. A block of a group is one of each of its entries. */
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
      VirtualServer.Key pool = ServiceNames.key(name);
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

  /** What is different in later blocks, a sentence part each. */
  public List<String> differences(ClientBlocks next) {
    var found = new ArrayList<String>();
    if (!equals(next)) {
      byItem.forEach((item, entry) -> {
        if (!next.byItem.containsKey(item)) {
          String where = item.isOfAnyService() ? "" : " in " + item.service();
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
