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
 * The client prefixes of all services, in one trie: the key is the service's number, then the
 * address.
 */
public final class AccessLists {
  private final BpfMap trie;

  /** Keys that a daemon before this one has left, by service. */
  private final Map<Integer, List<byte[]>> left = new HashMap<>();

  /**
   * @param adopted the trie is that of a plane whose daemon is gone
   */
  public AccessLists(BpfMap trie, boolean adopted) {
    this.trie = trie;
    if (adopted) {
      readLeft();
    }
  }

  private void readLeft() {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(Layout.AccessKey.SIZE, Integer.BYTES);
      boolean found = trie.anyKey(key);
      while (found) {
        left.computeIfAbsent(
                key.get(JAVA_INT, Layout.AccessKey.SERVICE_IDX), _ -> new ArrayList<>())
            .add(key.toArray(JAVA_BYTE));
        found = trie.nextKey(key);
      }
    }
  }

  /** The lists of the daemon before that no {@link #change} has replaced yet. */
  public Set<Integer> leftLists() {
    return Set.copyOf(left.keySet());
  }

  /**
   * Makes one list of a service the other; what both have stays in force throughout.
   *
   * @throws PlaneException when the trie is full; the first list is in force
   */
  public void change(int service, Access from, Access to) {
    SequencedMap<Prefix, Integer> before = answers(from);
    SequencedMap<Prefix, Integer> after = answers(to);
    try (Arena arena = Arena.ofConfined()) {
      removeLeft(arena, service, after.keySet());
      MemorySegment value = arena.allocate(JAVA_INT);
      try {
        after.forEach((prefix, answer) -> {
          // A full trie may refuse even a key that it has.
          if (!answer.equals(before.get(prefix))) {
            value.set(JAVA_INT, 0, answer);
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

  /** The part of a list that allows nobody whom its successor denies. */
  public static Access common(Access from, Access to) {
    return Set.copyOf(from.deny()).containsAll(to.deny())
        ? new Access(
            from.allow().stream().filter(Set.copyOf(to.allow())::contains).toList(), to.deny())
        : Access.EVERYBODY;
  }

  /** Takes out what the daemon before had in the list, and this one has not. */
  private void removeLeft(Arena arena, int service, Set<Prefix> wanted) {
    List<byte[]> keys = left.remove(service);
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
   * 1: allowed, 0: denied; a prefix on both lists is denied. Denials come first and go last, so
   * that a part of a list admits nobody whom the whole denies.
   */
  private static SequencedMap<Prefix, Integer> answers(Access access) {
    SequencedMap<Prefix, Integer> answers = new LinkedHashMap<>();
    access.deny().forEach(p -> answers.put(p, 0));
    access.allow().forEach(p -> answers.putIfAbsent(p, 1));
    return answers;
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
