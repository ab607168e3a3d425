package dev.sluice.core.site;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class KeptOrdersTest {
  private static final long PATIENCE_MILLIS = 60_000;

  @Test
  void anOrderThatCannotBeStoredIsToldOfUntilItIs(@TempDir Path folder) throws IOException {
    Path inTheWay = Files.createFile(folder.resolve("run"));
    Path path = inTheWay.resolve("sites");
    var orders = new KeptOrders(path, _ -> {});
    assertThat(orders.change(known -> known.with("north", true, 1))).isTrue();
    assertThat(orders.file().awaitOrExplain(PATIENCE_MILLIS))
        .contains("lost with the next start", path.toString());
    assertThat(orders.file().warnings()).singleElement().asString().contains(path.toString());

    Files.delete(inTheWay);
    orders.file().tick();
    assertThat(orders.file().awaitOrExplain(PATIENCE_MILLIS)).isNull();
    assertThat(orders.file().warnings()).isEmpty();
    assertThat(new KeptOrders(path, _ -> {}).get().drained("north")).isTrue();
  }
}
