package dev.sluice.sync.driver;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PendingHandshakesTest {
  private final List<String> sentAway = new ArrayList<>();
  private final PendingHandshakes<String> waiting = new PendingHandshakes<>(3, sentAway::add);

  @Test
  void theOldestStrangerGoesFirst() {
    assertThat(waiting.comes("a", false)).isTrue();
    assertThat(waiting.comes("peer", true)).isTrue();
    assertThat(waiting.comes("b", false)).isTrue();
    assertThat(sentAway).isEmpty();
    assertThat(waiting.comes("c", false)).isTrue();
    assertThat(waiting.comes("peer 2", true)).isTrue();
    assertThat(sentAway).containsExactly("a", "b");
  }

  @Test
  void amongPeersAStrangerFindsNoPlace() {
    for (int i = 0; i < 3; i++) {
      assertThat(waiting.comes("peer " + i, true)).isTrue();
    }
    assertThat(waiting.comes("stranger", false)).isFalse();
    assertThat(waiting.comes("peer 3", true)).isTrue();
    assertThat(sentAway).containsExactly("stranger", "peer 0");
    waiting.leaves("peer 1");
    assertThat(waiting.comes("stranger 2", false)).isTrue();
  }
}
