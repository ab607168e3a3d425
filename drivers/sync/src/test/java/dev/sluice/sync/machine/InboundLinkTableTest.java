package dev.sluice.sync.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class InboundLinkTableTest {
  private static final InetAddress ONE = InetAddress.ofLiteral("192.0.2.1");
  private static final InetAddress TWO = InetAddress.ofLiteral("192.0.2.2");

  @Test
  void aFailedOpenLosesNoRunningLink() {
    List<String> closed = new ArrayList<>();
    var table = new InboundLinkTable<String>(closed::add);
    table.apply(List.of(ONE), _ -> "old");
    Function<InetAddress, String> failing =
        _ -> {
          throw new IllegalStateException("no thread");
        };
    assertThatThrownBy(() -> table.apply(List.of(TWO, ONE), failing)).hasMessage("no thread");
    table.apply(List.of(TWO, ONE), _ -> "new");
    assertThat(table.all()).containsExactly("new", "old");
    assertThat(closed).isEmpty();
  }
}
