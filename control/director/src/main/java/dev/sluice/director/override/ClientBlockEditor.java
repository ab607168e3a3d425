package dev.sluice.director.override;

import dev.sluice.api.input.RequestErrorMessages;
import dev.sluice.api.override.ClientBlock;
import dev.sluice.api.override.ServiceChange;
import dev.sluice.api.override.ServiceChange.Operation;
import dev.sluice.config.model.forwarding.ConnectionLimits.Net;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.override.ClientBlocks.Entry;
import dev.sluice.sync.SharedChange;
import dev.sluice.sync.SharedChange.Aspect;
import dev.sluice.sync.SharedChange.Item;
import java.net.Inet6Address;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Computes the next {@link ClientBlocks}, the networks whose clients the data plane drops, from a
 * {@code block} or {@code unblock} command or from the changes that peers have shared.
 *
 * <p>A block is identified by an {@link Item}, which names the network and either one service or
 * all. Each block is one shared change that includes its end time, so it expires on each director
 * by itself, without a second change. The static methods are pure functions; an instance only holds
 * the working state of one command.
 */
public final class ClientBlockEditor {
  /**
   * The maximum number of blocks. Removing a block leaves a tombstone, a record that tells the
   * peers of the removal. This limit is lower than the number of tombstones that are kept, so that
   * all blocks can be removed at once.
   */
  private static final int MAX_BLOCKS = 20_000;

  /** The maximum number of lines that {@link #stillBlockedWarning} returns. */
  private static final int MAX_WARNINGS = 5;

  private final Map<Item, Entry> blocks;

  /** The new value of each changed item, for sharing with the peers. Null removes a block. */
  private final Map<Item, @Nullable String> sharedValues;

  private final Map<VirtualServer.Key, VirtualServer> runningServices;
  private final String author;
  private final long nowMillis;

  /**
   * The IDs of the services that have, or had, blocks of their own, including services that no
   * longer run.
   */
  private final Set<String> servicesWithBlocks = new LinkedHashSet<>();

  private final Map<String, List<VirtualServer.Key>> servicesBySelector = new HashMap<>();

  private ClientBlockEditor(
      SharedChangeRecorder.Result recorded,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      String author,
      Instant now) {
    this.blocks = new LinkedHashMap<>(recorded.overrides().blocks().byItem());
    this.sharedValues = new LinkedHashMap<>(recorded.values());
    this.runningServices = recorded.overrides().applyTo(baseServices, now);
    this.author = author;
    this.nowMillis = now.toEpochMilli();
    blocks.keySet().stream()
        .filter(i -> !i.isForAllServices())
        .forEach(i -> servicesWithBlocks.add(i.service()));
  }

  /** Returns whether a change is about clients, and not about servers or services. */
  static boolean isBlockOrUnblock(ServiceChange change) {
    return change.operation() == Operation.BLOCK || change.operation() == Operation.UNBLOCK;
  }

  private static boolean resetsAll(ServiceChange change) {
    return change.operation() == Operation.RESET
        && change.service() == null
        && change.real() == null;
  }

  /**
   * Applies a command's blocks and unblocks on top of the result of its other changes. A reset of
   * everything removes all blocks.
   *
   * @throws IllegalArgumentException if a change cannot be made; the message gives the reason
   */
  public static SharedChangeRecorder.Result applyCommand(
      SharedChangeRecorder.Result recorded,
      List<ServiceChange> changes,
      Map<VirtualServer.Key, VirtualServer> baseServices,
      String author,
      Instant now) {
    if (changes.stream().noneMatch(change -> isBlockOrUnblock(change) || resetsAll(change))) {
      return recorded;
    }
    var editor = new ClientBlockEditor(recorded, baseServices, author, now);
    for (ServiceChange change : changes) {
      if (change.operation() == Operation.BLOCK) {
        editor.block(change);
      } else if (change.operation() == Operation.UNBLOCK) {
        editor.unblock(change);
      } else if (resetsAll(change)) {
        List.copyOf(editor.blocks.keySet()).forEach(editor::remove);
      }
    }
    if (editor.blocks.size() > Math.max(MAX_BLOCKS, recorded.overrides().blocks().size())) {
      throw new IllegalArgumentException(
          "there would be more than "
              + MAX_BLOCKS
              + " blocks: block whole networks, give blocks a time with --for, or 'sluice unblock'"
              + " some");
    }
    return new SharedChangeRecorder.Result(
        recorded.overrides().withClientBlocks(new ClientBlocks(editor.blocks)),
        editor.sharedValues,
        recorded.terms());
  }

  /** Returns the network of a block or unblock. Throws as {@link ClientBlocks#parse} does. */
  public static Net network(ServiceChange change) {
    return ClientBlocks.parse(Objects.requireNonNullElse(change.network(), ""));
  }

  private void block(ServiceChange change) {
    Net network = network(change);
    Long seconds = change.deadlineSeconds();
    long endMillis =
        seconds == null ? ClientBlocks.NEVER : (Math.ceilDiv(nowMillis, 1000) + seconds) * 1000;
    String selector = change.service();
    if (selector == null) {
      put(ClientBlocks.item(network, null), endMillis);
      return;
    }
    List<VirtualServer.Key> selected =
        matchingServices(selector).stream()
            .filter(key -> key.ipv6() == network.address() instanceof Inet6Address)
            .toList();
    if (selected.isEmpty()) {
      throw matchingServices(selector).isEmpty()
          ? noService(selector)
          : new IllegalArgumentException(
              network + " is of another IP version than the clients of " + selector);
    }
    for (VirtualServer.Key key : selected) {
      servicesWithBlocks.add(key.toString());
      put(ClientBlocks.item(network, key), endMillis);
    }
  }

  private void put(Item item, long endMillis) {
    Entry before = blocks.get(item);
    if (before == null || before.endMillis() != endMillis) {
      blocks.put(item, Entry.of(item, endMillis, nowMillis, author));
    }
    sharedValues.put(
        item, endMillis == ClientBlocks.NEVER ? SharedChange.FOREVER : Long.toString(endMillis));
  }

  /**
   * Removes a network's blocks. It is no error if the network is not blocked, because the block may
   * just have expired, or may exist only on a peer.
   */
  private void unblock(ServiceChange change) {
    Item allServicesItem = ClientBlocks.item(network(change), null);
    String selector = change.service();
    if (selector == null) {
      remove(allServicesItem);
      servicesWithBlocks.stream()
          .map(allServicesItem::withService)
          .filter(blocks::containsKey)
          .forEach(this::remove);
      return;
    }
    Set<String> selected = new LinkedHashSet<>();
    matchingServices(selector).forEach(key -> selected.add(key.toString()));
    servicesWithBlocks.stream()
        .filter(
            service -> ServiceSelectors.matches(selector, ServiceSelectors.parseServiceId(service)))
        .forEach(selected::add);
    if (selected.isEmpty()) {
      throw noService(selector);
    }
    selected.forEach(service -> remove(allServicesItem.withService(service)));
  }

  private void remove(Item item) {
    blocks.remove(item);
    sharedValues.put(item, null);
  }

  private List<VirtualServer.Key> matchingServices(String selector) {
    return servicesBySelector.computeIfAbsent(
        selector,
        _ ->
            ServiceSelectors.findServices(runningServices, selector).stream()
                .map(VirtualServer::key)
                .toList());
  }

  private static IllegalArgumentException noService(String selector) {
    return new IllegalArgumentException(
        "there is no service "
            + RequestErrorMessages.quoted(selector)
            + "; use the first address of a group, or leave out --service to mean all services");
  }

  /**
   * Returns a warning line for each unblocked network that another block still covers, or null if
   * there is none.
   */
  public static @Nullable String stillBlockedWarning(
      List<ServiceChange> changes, ClientBlocks after) {
    List<ServiceChange> unblocks =
        changes.stream().filter(change -> change.operation() == Operation.UNBLOCK).toList();
    if (unblocks.isEmpty()) {
      return null;
    }
    // A command may unblock thousands of networks, so a scan of all blocks for each is too slow.
    Map<Net, List<Entry>> byNetwork =
        after.byItem().values().stream().collect(Collectors.groupingBy(Entry::network));
    List<Integer> lengths = byNetwork.keySet().stream().map(Net::bits).distinct().sorted().toList();
    String lines =
        unblocks.stream()
            .flatMap(change -> widestRemainingBlock(change, byNetwork, lengths).stream())
            .distinct()
            .limit(MAX_WARNINGS)
            .map(block -> "warning: another block still applies: " + block.withRemedy())
            .collect(Collectors.joining("\n"));
    return lines.isEmpty() ? null : lines;
  }

  /**
   * Returns the widest block that covers the network of an unblock. After an unblock in one
   * service, only the blocks for all services count.
   *
   * @param lengths the prefix lengths that occur in {@code byNetwork}, in ascending order
   */
  private static Optional<ClientBlock> widestRemainingBlock(
      ServiceChange unblock, Map<Net, List<Entry>> byNetwork, List<Integer> lengths) {
    Net clients = network(unblock);
    return lengths.stream()
        .filter(bits -> bits <= clients.bits())
        .map(bits -> Net.around(clients.address(), bits))
        .flatMap(network -> byNetwork.getOrDefault(network, List.of()).stream())
        .map(Entry::block)
        .filter(block -> block.service() == null || unblock.service() == null)
        .findFirst();
  }

  /**
   * Returns the blocks with all shared changes applied, as {@link SharedChangeApplier} does for the
   * other overrides.
   *
   * @param isLocal tests whether an item was changed with {@code --local} since its last shared
   *     change
   * @param skipped receives the changes that are not applied, each with the reason
   * @param authors receives the authors of the changes that make a difference
   */
  static ClientBlocks applySharedChanges(
      ClientBlocks before,
      ChangeSharingContext scope,
      Predicate<Item> isLocal,
      Instant now,
      Map<Item, String> skipped,
      Set<String> authors) {
    Map<Item, Entry> next = null;
    for (SharedChange change : scope.known().all()) {
      Item item = change.item();
      if (item.aspect() != Aspect.BLOCK || isLocal.test(item)) {
        continue;
      }
      String value = change.value();
      // endMillis() also returns NEVER for a value that it cannot parse.
      long endMillis = change.endMillis();
      if (endMillis == ClientBlocks.NEVER && value != null && !value.equals(SharedChange.FOREVER)) {
        skipped.put(
            item, RequestErrorMessages.quoted(value) + " is not a value that this version knows");
        continue;
      }
      Entry existing = before.byItem().get(item);
      boolean active = value != null && endMillis > now.toEpochMilli();
      if (active ? existing == null || existing.endMillis() != endMillis : existing != null) {
        next = next == null ? new LinkedHashMap<>(before.byItem()) : next;
        if (active) {
          next.put(item, Entry.of(item, endMillis, change.version().millis(), change.author()));
        } else {
          next.remove(item);
        }
        authors.add(change.author());
      }
    }
    return next == null ? before : new ClientBlocks(next);
  }

  /** Returns whether a block's item has the canonical form in which a director writes it. */
  static boolean isValid(Item item) {
    try {
      VirtualServer.Key service =
          item.isForAllServices() ? null : ServiceSelectors.parseServiceId(item.service());
      return item.equals(ClientBlocks.item(ClientBlocks.parse(item.real()), service));
    } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
      return false;
    }
  }
}
