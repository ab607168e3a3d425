package dev.sluice.plane.xdp.layout;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import dev.sluice.linux.SyscallException;
import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.lvs.PlaneException;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Prefix;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;

/**
 * Writes lists of allowed and denied client prefixes into a BPF longest-prefix-match trie. All
 * lists share the trie: a key consists of the list's number, which is usually a service's index,
 * followed by the prefix. The value is 1 for allow and 0 for deny.
 *
 * <p>The BPF programs read the trie while it changes, so updates are ordered such that no denied
 * client is admitted in between. The package {@code service} uses this class for the access lists
 * of services and for blocked networks, on the thread that owns the plane.
 */
public final class AccessListTrie {
  private final BpfMap trie;

  /** The keys that a previous daemon has left in the trie, by list number. */
  private final Map<Integer, List<byte[]>> inheritedKeys = new HashMap<>();

  /**
   * Wraps a trie.
   *
   * @param adopted whether the trie belongs to a plane that was adopted from a previous daemon, and
   *     may already have keys
   */
  public AccessListTrie(BpfMap trie, boolean adopted) {
    this.trie = trie;
    if (adopted) {
      readInheritedKeys();
    }
  }

  private void readInheritedKeys() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(Layout.AccessKey.SIZE, Integer.BYTES);
      boolean found = trie.anyKey(key);
      while (found) {
        inheritedKeys
            .computeIfAbsent(
                key.get(JAVA_INT, Layout.AccessKey.SERVICE_IDX), _ -> new ArrayList<>())
            .add(key.toArray(JAVA_BYTE));
        found = trie.nextKey(key);
      }
    }
  }

  /**
   * Returns the numbers of the previous daemon's lists that {@link #replaceList} has not replaced
   * yet.
   */
  public Set<Integer> inheritedLists() {
    return Set.copyOf(inheritedKeys.keySet());
  }

  /**
   * Replaces a service's list. Prefixes that are in both the old and the new list stay active
   * throughout.
   *
   * @throws PlaneException if the trie is full; the added prefixes are then removed again, and the
   *     old list stays active
   */
  public void replaceList(int service, Access oldList, Access newList) {
    SequencedMap<Prefix, Integer> before = trieValues(oldList);
    SequencedMap<Prefix, Integer> after = trieValues(newList);
    try (Arena arena = Arena.ofConfined()) {
      removeInheritedKeys(arena, service, after.keySet());
      MemorySegment value = arena.allocate(JAVA_INT);
      try {
        after.forEach((prefix, allowed) -> {
          // Skip unchanged keys: a full trie may refuse even to update a key that it has.
          if (!allowed.equals(before.get(prefix))) {
            value.set(JAVA_INT, 0, allowed);
            trie.update(key(arena, service, prefix), value);
          }
        });
      } catch (SyscallException e) {
        after.reversed().keySet().stream()
            .filter(prefix -> !before.containsKey(prefix))
            .forEach(prefix -> trie.delete(key(arena, service, prefix)));
        throw new PlaneException(
            "its allow and deny lists do not fit, so clients are refused: a plane holds "
                + trie.info().maxEntries()
                + " prefixes of all services (allow, deny)",
            e);
      }
      for (Prefix prefix : before.reversed().keySet()) {
        if (!after.containsKey(prefix)) {
          boolean _ = trie.delete(key(arena, service, prefix));
        }
      }
    }
  }

  /**
   * Returns a part of the old list that admits no client whom the new list denies. It is the
   * fallback when the new list does not fit into the trie. If the new list has additional denials,
   * the result has no prefixes at all.
   */
  public static Access safeSubset(Access oldList, Access newList) {
    return Set.copyOf(oldList.deny()).containsAll(newList.deny())
        ? new Access(
            oldList.allow().stream().filter(Set.copyOf(newList.allow())::contains).toList(),
            newList.deny())
        : Access.EVERYBODY;
  }

  /** Removes the keys that the previous daemon had in this list and that are no longer wanted. */
  private void removeInheritedKeys(Arena arena, int service, Set<Prefix> wanted) {
    List<byte[]> keys = inheritedKeys.remove(service);
    if (keys == null) {
      return;
    }
    Set<ByteBuffer> kept = new HashSet<>();
    wanted.forEach(p -> kept.add(ByteBuffer.wrap(key(arena, service, p).toArray(JAVA_BYTE))));
    for (byte[] key : keys) {
      if (!kept.contains(ByteBuffer.wrap(key))) {
        MemorySegment old = arena.allocate(Layout.AccessKey.SIZE, Integer.BYTES);
        boolean _ = trie.delete(old.copyFrom(MemorySegment.ofArray(key)));
      }
    }
  }

  /**
   * Returns the trie value for each prefix: 1 for allowed, 0 for denied. A prefix on both lists is
   * denied. Denials are inserted first and removed last, so that a partly written list admits no
   * client whom the complete list denies.
   */
  private static SequencedMap<Prefix, Integer> trieValues(Access access) {
    SequencedMap<Prefix, Integer> values = new LinkedHashMap<>();
    access.deny().forEach(p -> values.put(p, 0));
    access.allow().forEach(p -> values.putIfAbsent(p, 1));
    return values;
  }

  private static MemorySegment key(Arena arena, int service, Prefix prefix) {
    MemorySegment key = arena.allocate(Layout.AccessKey.SIZE, Integer.BYTES);
    key.set(JAVA_INT, Layout.AccessKey.BITS, Integer.SIZE + prefix.bits());
    key.set(JAVA_INT, Layout.AccessKey.SERVICE_IDX, service);
    byte[] address = prefix.address().getAddress();
    MemorySegment.copy(address, 0, key, JAVA_BYTE, Layout.AccessKey.ADDRESS, address.length);
    return key;
  }
}
