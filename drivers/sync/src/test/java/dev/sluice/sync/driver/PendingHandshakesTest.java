package dev.sluice.sync.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PendingHandshakesTest {
  private final List<String> sentAway = new ArrayList<>();
  private final PendingHandshakes<String> waiting = new PendingHandshakes<>(3, sentAway::add);

  @Test
  void theOldestUnknownClientIsEvictedFirst() {
    assertThat(waiting.tryAdd("a", false)).isTrue();
    assertThat(waiting.tryAdd("peer", true)).isTrue();
    assertThat(waiting.tryAdd("b", false)).isTrue();
    assertThat(sentAway).isEmpty();
    assertThat(waiting.tryAdd("c", false)).isTrue();
    assertThat(waiting.tryAdd("peer 2", true)).isTrue();
    assertThat(sentAway).containsExactly("a", "b");
  }

  @Test
  void anUnknownClientDoesNotEvictPeers() {
    for (int i = 0; i < 3; i++) {
      assertThat(waiting.tryAdd("peer " + i, true)).isTrue();
    }
    assertThat(waiting.tryAdd("stranger", false)).isFalse();
    assertThat(waiting.tryAdd("peer 3", true)).isTrue();
    assertThat(sentAway).containsExactly("stranger", "peer 0");
    waiting.remove("peer 1");
    assertThat(waiting.tryAdd("stranger 2", false)).isTrue();
  }
}
