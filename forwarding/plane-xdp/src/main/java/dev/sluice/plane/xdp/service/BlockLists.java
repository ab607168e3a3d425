package dev.sluice.plane.xdp.service;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Blocked;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.plane.xdp.layout.AccessLists;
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
 * Writes the blocked networks (datapath/service/admission.h): for each IP version one list that all
 * services share, and a list for each service that has blocks of its own.
 */
final class BlockLists {
  private static final String FULL =
      "the blocked networks do not fit into the plane: 'sluice unblock' some, or block them"
          + " without --service, which takes one entry for a whole group";

  private final AccessLists trie;

  /** By the number of each list that is not empty. */
  private final Map<Integer, List<Prefix>> written = new HashMap<>();

  private List<Prefix> everywhere = List.of();
  private Map<Boolean, List<Prefix>> byIpv6 = Map.of();

  BlockLists(PlaneMaps maps) {
    this.trie = new AccessLists(maps.map(Layout.BLOCKS_MAP), maps.adopted());
  }

  /**
   * Makes the lists follow a table. A list that does not fit stays as it was.
   *
   * @param capacity gets the service of such a list; for a shared one, the first service
   */
  void write(Blocked blocked, Map<VirtualServer.Key, Service> services, CapacityCheck capacity) {
    Set<Integer> left = trie.leftLists();
    Map<Integer, List<Prefix>> wanted = new TreeMap<>();
    written.keySet().forEach(list -> wanted.put(list, List.of()));
    left.forEach(list -> wanted.put(list, List.of()));
    if (!blocked.everywhere().equals(everywhere)) {
      byIpv6 =
          blocked.everywhere().stream()
              .collect(Collectors.groupingBy(prefix -> prefix.address() instanceof Inet6Address));
    }
    everywhere = blocked.everywhere(); // the same object next time, and soon compared
    byIpv6.forEach((ipv6, list) -> wanted.put(Layout.GLOBAL_BLOCK_LIST + (ipv6 ? 1 : 0), list));
    blocked
        .byService()
        .forEach((key, list) -> {
          Service service = services.get(key);
          if (service != null && !service.removed) {
            wanted.put(service.number, list);
          }
        });

    wanted.forEach((number, list) -> {
      try {
        change(number, list, left.contains(number));
      } catch (PlaneException _) {
        services.values().stream()
            .filter(s -> !s.removed && (s.number == number || number >= Layout.GLOBAL_BLOCK_LIST))
            .findFirst()
            .ifPresent(service -> capacity.leaveOut(service.key, FULL));
      }
    });
  }

  private void change(int number, List<Prefix> list, boolean adopted) {
    List<Prefix> before = written.getOrDefault(number, List.of());
    if (adopted || !list.equals(before)) {
      // Blocks keep their order, so thousands at both ends are usually the same.
      int head = common(before, list);
      List<Prefix> from = before.subList(head, before.size()).reversed();
      List<Prefix> to = list.subList(head, list.size()).reversed();
      int tail = common(from, to);
      trie.change(
          number,
          new Access(List.of(), from.subList(tail, from.size())),
          new Access(List.of(), to.subList(tail, to.size())));
    }
    written.compute(number, (_, _) -> list.isEmpty() ? null : list);
  }

  /** The number of prefixes with which both lists begin. */
  private static int common(List<Prefix> one, List<Prefix> other) {
    int count = 0;
    while (count < Math.min(one.size(), other.size()) && one.get(count).equals(other.get(count))) {
      count++;
    }
    return count;
  }

  /** Whether the programs have to look at the lists. */
  boolean inUse() {
    return !written.isEmpty();
  }
}
