package dev.sluice.director.override;

import dev.sluice.api.input.Names;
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
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Works out the next {@link ClientBlocks}, from a command or from the shared changes. Each block is
 * one shared change; it expires on each director by itself, without another one. Pure.
 */
public final class BlockEditor {
  /** Less than the tombstones that are kept, so that all can be ended at once. */
  private static final int MOST = 20_000;

  /** So many networks are named in a note. */
  private static final int NAMED = 5;

  private final Map<Item, Entry> all;
  private final Map<Item, @Nullable String> values;
  private final Map<VirtualServer.Key, VirtualServer> running;
  private final String by;
  private final long nowMillis;

  /** The services that have had blocks of their own; also those that no longer run. */
  private final Set<String> services = new LinkedHashSet<>();

  private final Map<String, List<VirtualServer.Key>> resolved = new HashMap<>();

  private BlockEditor(
      ChangeRecorder.Result made,
      Map<VirtualServer.Key, VirtualServer> file,
      String by,
      Instant now) {
    this.all = new LinkedHashMap<>(made.overrides().blocks().byItem());
    this.values = new LinkedHashMap<>(made.values());
    this.running = made.overrides().over(file, now);
    this.by = by;
    this.nowMillis = now.toEpochMilli();
    all.keySet().stream().filter(i -> !i.isOfAnyService()).forEach(i -> services.add(i.service()));
  }

  /** Whether a change is about clients, and not about servers or services. */
  static boolean isOfClients(ServiceChange change) {
    return change.operation() == Operation.BLOCK || change.operation() == Operation.UNBLOCK;
  }

  private static boolean resetsAll(ServiceChange change) {
    return change.operation() == Operation.RESET
        && change.service() == null
        && change.real() == null;
  }

  /**
   * Adds the blocks of a command to what its other changes have made.
   *
   * @throws IllegalArgumentException a change cannot be made; the message says why
   */
  public static ChangeRecorder.Result change(
      ChangeRecorder.Result made,
      List<ServiceChange> changes,
      Map<VirtualServer.Key, VirtualServer> file,
      String by,
      Instant now) {
    if (changes.stream().noneMatch(change -> isOfClients(change) || resetsAll(change))) {
      return made;
    }
    var editor = new BlockEditor(made, file, by, now);
    for (ServiceChange change : changes) {
      if (change.operation() == Operation.BLOCK) {
        editor.block(change);
      } else if (change.operation() == Operation.UNBLOCK) {
        editor.unblock(change);
      } else if (resetsAll(change)) {
        List.copyOf(editor.all.keySet()).forEach(editor::end);
      }
    }
    if (editor.all.size() > Math.max(MOST, made.overrides().blocks().size())) {
      throw new IllegalArgumentException(
          "there would be more than "
              + MOST
              + " blocks: block whole networks, give blocks a time with --for, or 'sluice unblock'"
              + " some");
    }
    return new ChangeRecorder.Result(
        made.overrides().with(new ClientBlocks(editor.all)), editor.values, made.terms());
  }

  /** The network of a block or unblock; throws as {@link ClientBlocks#parse}. */
  public static Net network(ServiceChange change) {
    return ClientBlocks.parse(Objects.requireNonNullElse(change.network(), ""));
  }

  private void block(ServiceChange change) {
    Net network = network(change);
    Long seconds = change.deadlineSeconds();
    long end =
        seconds == null ? ClientBlocks.NEVER : (Math.ceilDiv(nowMillis, 1000) + seconds) * 1000;
    String typed = change.service();
    if (typed == null) {
      put(ClientBlocks.item(network, null), end);
      return;
    }
    List<VirtualServer.Key> meant =
        named(typed).stream()
            .filter(key -> key.ipv6() == network.address() instanceof Inet6Address)
            .toList();
    if (meant.isEmpty()) {
      throw named(typed).isEmpty()
          ? noService(typed)
          : new IllegalArgumentException(
              network + " is of another IP version than the clients of " + typed);
    }
    for (VirtualServer.Key key : meant) {
      services.add(key.toString());
      put(ClientBlocks.item(network, key), end);
    }
  }

  private void put(Item item, long end) {
    Entry before = all.get(item);
    if (before == null || before.endMillis() != end) {
      all.put(item, Entry.of(item, end, nowMillis, by));
    }
    values.put(item, end == ClientBlocks.NEVER ? SharedChange.FOREVER : Long.toString(end));
  }

  /** What is not blocked is no error: a block may just have expired, or be only a peer's. */
  private void unblock(ServiceChange change) {
    Item ofAll = ClientBlocks.item(network(change), null);
    String typed = change.service();
    if (typed == null) {
      end(ofAll);
      services.stream().map(ofAll::in).filter(all::containsKey).forEach(this::end);
      return;
    }
    Set<String> meant = new LinkedHashSet<>();
    named(typed).forEach(key -> meant.add(key.toString()));
    services.stream()
        .filter(service -> ServiceNames.means(typed, ServiceNames.key(service)))
        .forEach(meant::add);
    if (meant.isEmpty()) {
      throw noService(typed);
    }
    meant.forEach(service -> end(ofAll.in(service)));
  }

  private void end(Item item) {
    all.remove(item);
    values.put(item, null);
  }

  private List<VirtualServer.Key> named(String typed) {
    return resolved.computeIfAbsent(
        typed,
        _ -> ServiceNames.services(running, typed).stream().map(VirtualServer::key).toList());
  }

  private static IllegalArgumentException noService(String typed) {
    return new IllegalArgumentException(
        "there is no service "
            + Names.quoted(typed)
            + "; use the first address of a group, or leave out --service to mean all services");
  }

  /** A line for each unblocked network that another block still covers; null: there is none. */
  public static @Nullable String stillBlocked(List<ServiceChange> changes, ClientBlocks after) {
    String lines =
        changes.stream()
            .filter(change -> change.operation() == Operation.UNBLOCK)
            .limit(NAMED)
            .map(change -> after.covering(network(change), _ -> change.service() == null))
            .filter(Objects::nonNull)
            .map(block -> "warning: another block still applies: " + block.withRemedy())
            .distinct()
            .collect(Collectors.joining("\n"));
    return lines.isEmpty() ? null : lines;
  }

  /**
   * The blocks with all shared changes, as {@link ChangeApplier} has it for other overrides.
   *
   * @param isLocal whether an item was changed with {@code --local} since its last shared change
   * @param skipped gets the changes that are not applied, with the reason
   * @param authors gets those of the changes that make a difference
   */
  static ClientBlocks follow(
      ClientBlocks before,
      ChangeScope scope,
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
      long end = change.endMillis();
      if (end == ClientBlocks.NEVER && value != null && !value.equals(SharedChange.FOREVER)) {
        skipped.put(item, Names.quoted(value) + " is not a value that this version knows");
        continue;
      }
      Entry had = before.byItem().get(item);
      boolean active = value != null && end > now.toEpochMilli();
      if (active ? had == null || had.endMillis() != end : had != null) {
        next = next == null ? new LinkedHashMap<>(before.byItem()) : next;
        if (active) {
          next.put(item, Entry.of(item, end, change.version().millis(), change.author()));
        } else {
          next.remove(item);
        }
        authors.add(change.author());
      }
    }
    return next == null ? before : new ClientBlocks(next);
  }

  /** Whether the item of a block is written as a director writes it. */
  static boolean isValid(Item item) {
    try {
      VirtualServer.Key service = item.isOfAnyService() ? null : ServiceNames.key(item.service());
      return item.equals(ClientBlocks.item(ClientBlocks.parse(item.real()), service));
    } catch (IllegalArgumentException | IndexOutOfBoundsException _) {
      return false;
    }
  }
}
