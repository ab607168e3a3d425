package dev.sluice.daemon.order;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.daemon.DamagedFiles;
import dev.sluice.sync.SiteOrders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SiteOrderFileTest {
  private static final long PATIENCE_MILLIS = 60_000;

  @Test
  void anOrderThatCannotBeStoredIsToldOfUntilItIs(@TempDir Path folder) throws IOException {
    Path inTheWay = Files.createFile(folder.resolve("run"));
    Path path = inTheWay.resolve("sites");
    var orders = new SiteOrderFile(path, folder.resolve("released"));
    orders.store(SiteOrders.NONE.with("north", true, 1));
    assertThat(orders.file().awaitOrExplain(PATIENCE_MILLIS))
        .contains("lost with the next start", path.toString());
    assertThat(orders.file().warnings().values())
        .singleElement()
        .asString()
        .contains(path.toString());

    Files.delete(inTheWay);
    orders.file().tick();
    assertThat(orders.file().awaitOrExplain(PATIENCE_MILLIS)).isNull();
    assertThat(orders.file().warnings()).isEmpty();
    assertThat(new SiteOrderFile(path, folder.resolve("released")).load().drained("north"))
        .isTrue();
  }

  @Test
  void aDamagedFileIsNeverMisread(@TempDir Path folder) throws Exception {
    Path path = folder.resolve("sites");
    var orders = new SiteOrderFile(path, folder.resolve("released"));
    orders.store(SiteOrders.NONE.with("north2", true, 1).with("south", false, 2));
    assertThat(orders.file().awaitOrExplain(PATIENCE_MILLIS)).isNull();
    Files.delete(folder.resolve("released"));
    DamagedFiles.areNeverMisread(
        path, () -> new SiteOrderFile(path, folder.resolve("released")).load(), SiteOrders.NONE);
  }

  @Test
  void theOrdersOfAReleaseAreTakenOverAndSurviveAReboot(@TempDir Path folder) throws IOException {
    Path path = folder.resolve("sites");
    Path released = Files.writeString(folder.resolve("released"), "1700000000000 drain north\n");
    var upgraded = new SiteOrderFile(path, released);
    SiteOrders orders = upgraded.load().with("south", true, -7, 5).with("south", false, 8, 1);
    upgraded.store(orders);
    assertThat(upgraded.file().awaitOrExplain(PATIENCE_MILLIS)).isNull();
    assertThat(Files.readAllLines(released))
        .as("for the way back")
        .contains("1700000000000 drain north", "6 undrain south");

    Files.delete(released);
    assertThat(new SiteOrderFile(path, released).load()).isEqualTo(orders);
    assertThat(orders.drained("north")).isTrue();
  }
}
