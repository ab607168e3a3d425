package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.lvs.ServiceTable.Access;
import dev.sluice.lvs.ServiceTable.Prefix;
import dev.sluice.plane.xdp.layout.AccessListTrie;
import dev.sluice.plane.xdp.layout.Layout;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Lists of clients that outlive the daemon that wrote them. */
@Tag("xdp")
class AccessListTrieTest {
  private static final int SERVICE = 5;
  private static final Prefix KEPT = new Prefix(Rig.ip("10.1.0.0"), 16);
  private static final Prefix DROPPED = new Prefix(Rig.ip("10.2.0.0"), 16);

  @Test
  void whatTheNextDaemonDoesNotListIsGone() {
    try (Rig rig = Rig.open()) {
      BpfMap trie = rig.plane.maps().map("access");
      new AccessListTrie(trie, false)
          .replaceList(SERVICE, Access.EVERYBODY, new Access(List.of(), List.of(KEPT, DROPPED)));
      assertThat(isListed(trie, "10.2.0.1")).isTrue();
      new AccessListTrie(trie, true)
          .replaceList(SERVICE, Access.EVERYBODY, new Access(List.of(), List.of(KEPT)));
      assertThat(isListed(trie, "10.1.0.1")).isTrue();
      assertThat(isListed(trie, "10.2.0.1")).isFalse();
    }
  }

  private static boolean isListed(BpfMap trie, String client) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment key = arena.allocate(Layout.AccessKey.SIZE, Integer.BYTES);
      key.set(JAVA_INT, Layout.AccessKey.BITS, 64);
      key.set(JAVA_INT, Layout.AccessKey.SERVICE_IDX, SERVICE);
      byte[] address = Rig.ip(client).getAddress();
      MemorySegment.copy(address, 0, key, JAVA_BYTE, Layout.AccessKey.ADDRESS, address.length);
      return trie.lookup(key, arena.allocate(JAVA_INT));
    }
  }
}
