package dev.sluice.plane.xdp.growth;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.service.LvsSetting;
import dev.sluice.lvs.PlaneSpec;
import dev.sluice.plane.xdp.XdpPlane;
import dev.sluice.plane.xdp.options.Options;
import dev.sluice.plane.xdp.options.PlaneSize;
import dev.sluice.plane.xdp.options.XdpMode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** docs/concepts/forwarding.md#the-connection-table. */
class SizingTest {
  private static final Options PLAIN = Options.of(Path.of("/run/sluice"), XdpMode.AUTO, List.of());

  @ParameterizedTest
  @CsvSource({
    "128, 65536",
    "512, 65536",
    "1000, 65536",
    "1024, 131072",
    "8192, 1048576",
    "32768, 4194304",
    "1048576, 4194304"
  })
  void theTableGrowsAsFarAsTheMemoryAllows(long mebibytes, int entries) {
    assertThat(Sizing.byMemory(mebibytes << 20)).isEqualTo(entries);
  }

  /** Kernel memory, programs and small maps included. */
  @Test
  void itBeginsSmall() {
    Sizing sizing = Sizing.of(PlaneSpec.NONE);
    PlaneSize least = sizing.least();
    assertThat(XdpPlane.bytes(sizing.over(PLAIN, least))).isLessThan(54L << 20);
    assertThat(sizing.most().covers(least)).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"65536, 65536", "100000, 65536", "131072, 131072", "4194304, 4194304"})
  void theSettingDecides(int written, int entries) {
    var setting = new LvsSetting("connections", written);
    Sizing sizing = Sizing.of(new PlaneSpec(List.of(setting), 0, 0, 0));
    assertThat(sizing.most().connections()).isEqualTo(sizing.least().connections());
    Options options = sizing.over(PLAIN, sizing.least());
    assertThat(options.connections()).isEqualTo(entries);
    // As many as are half open at once.
    assertThat(options.embryonic()).isEqualTo(entries / 4);
    assertThat(sizing.isReachableFrom(Sizing.of(PlaneSpec.NONE))).as("at any time").isTrue();
  }

  @Test
  void whatIsDecidedWhenAPlaneIsMadeStays() {
    Sizing running = Sizing.of(PlaneSpec.NONE);
    var order = new PlaneSpec(List.of(new LvsSetting("ipvs_order", 1)), 3, 7, 16);
    assertThat(Sizing.of(order).ipvsOrder()).isTrue();
    assertThat(Sizing.of(order).isReachableFrom(running)).isFalse();
    Sizing next = Sizing.of(order).within(running);
    assertThat(next.ipvsOrder()).isFalse();
    assertThat(next.spec()).as("but what there is counts").isEqualTo(order);
  }
}
