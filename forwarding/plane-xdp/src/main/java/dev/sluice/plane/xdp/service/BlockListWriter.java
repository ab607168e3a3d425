package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Blocked;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.plane.xdp.layout.AccessListTrie;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import java.net.Inet6Address;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Writes the networks that an operator has blocked into the BPF prefix trie that
 * datapath/service/admission.h reads. For each IP version there is one global list that applies to
 * all services. A service with blocks of its own also has a list whose ID is the service's index.
 *
 * <p>{@link ServiceMapWriter} calls the writer on the core thread for each new service table. Only
 * the differences to the previous lists are written.
 */
final class BlockListWriter {
  private static final String TRIE_FULL_REASON =
      "the blocked networks do not fit into the plane: 'sluice unblock' some, or block them"
          + " without --service, which takes one entry for a whole group";

  private final AccessListTrie trie;

  /** The contents of each non-empty list in the trie, by list ID. */
  private final Map<Integer, List<Prefix>> writtenLists = new HashMap<>();

  private List<Prefix> globalBlocks = List.of();

  /** The global blocks, split into IPv4 (false) and IPv6 (true). */
  private Map<Boolean, List<Prefix>> globalBlocksByIpv6 = Map.of();

  BlockListWriter(PlaneMaps maps) {
    this.trie = new AccessListTrie(maps.map(Layout.BLOCKS_MAP), maps.adopted());
  }

  /**
   * Updates the lists to match the given blocks. A list that does not fit into the trie stays
   * unchanged.
   *
   * @param capacity receives the service whose list does not fit; for a global list, the first
   *     service is reported
   */
  void write(
      Blocked blocked, Map<VirtualServer.Key, PlaneService> services, CapacityCheck capacity) {
    Set<Integer> inheritedLists = trie.inheritedLists();
    Map<Integer, List<Prefix>> desiredLists = new TreeMap<>();
    writtenLists.keySet().forEach(list -> desiredLists.put(list, List.of()));
    inheritedLists.forEach(list -> desiredLists.put(list, List.of()));
    if (!blocked.everywhere().equals(globalBlocks)) {
      globalBlocksByIpv6 =
          blocked.everywhere().stream()
              .collect(Collectors.groupingBy(prefix -> prefix.address() instanceof Inet6Address));
    }
    // Keep the new instance even if it is equal, so that the next comparison succeeds by identity.
    globalBlocks = blocked.everywhere();
    globalBlocksByIpv6.forEach(
        (ipv6, list) -> desiredLists.put(Layout.GLOBAL_BLOCK_LIST + (ipv6 ? 1 : 0), list));
    blocked
        .byService()
        .forEach((key, list) -> {
          PlaneService service = services.get(key);
          if (service != null && !service.removed) {
            desiredLists.put(service.index, list);
          }
        });

    desiredLists.forEach((listId, list) -> {
      try {
        updateList(listId, list, inheritedLists.contains(listId));
      } catch (PlaneException _) {
        services.values().stream()
            .filter(s -> !s.removed && (s.index == listId || listId >= Layout.GLOBAL_BLOCK_LIST))
            .findFirst()
            .ifPresent(service -> capacity.leaveOut(service.key, TRIE_FULL_REASON));
      }
    });
  }

  private void updateList(int listId, List<Prefix> list, boolean adopted) {
    List<Prefix> previous = writtenLists.getOrDefault(listId, List.of());
    if (adopted || !list.equals(previous)) {
      // Blocks keep their order, so the old and the new list usually share thousands of prefixes at
      // both ends. Only the middle part is updated.
      int head = commonHeadLength(previous, list);
      List<Prefix> from = previous.subList(head, previous.size()).reversed();
      List<Prefix> to = list.subList(head, list.size()).reversed();
      int tail = commonHeadLength(from, to);
      trie.replaceList(
          listId,
          new Access(List.of(), from.subList(tail, from.size())),
          new Access(List.of(), to.subList(tail, to.size())));
    }
    writtenLists.compute(listId, (_, _) -> list.isEmpty() ? null : list);
  }

  /** Returns the number of leading prefixes that are equal in both lists. */
  private static int commonHeadLength(List<Prefix> first, List<Prefix> second) {
    int count = 0;
    while (count < Math.min(first.size(), second.size())
        && first.get(count).equals(second.get(count))) {
      count++;
    }
    return count;
  }

  /** Returns whether any list is non-empty, so that the BPF programs have to check the trie. */
  boolean hasBlocks() {
    return !writtenLists.isEmpty();
  }
}
