package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.ServiceTable;
import dev.sluice.lvs.contract.SampleServices;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.maps.CpuArchitecture;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The programs are compiled in several ways, which all do the same: before Linux 6.0 tables are
 * arrays of many values, and arm64 needs more for its order of reads and writes.
 */
@Tag("xdp")
class SmallValuesTest {
  private static final int SYN = 0x02;
  private static final int ACK = 0x10;
  private static final int FIN = 0x11;

  private static List<String> story(Rig rig, Hook hook) {
    List<String> story = new ArrayList<>();
    rig.apply(
        new ServiceTable(
            List.of(
                SampleServices.of(Rig.WEB, "wrr", Rig.reals(3, 2, 1)),
                SampleServices.of(Rig.DNS, "lc", Rig.reals(1, 1)))));
    for (int client = 0; client < 50; client++) {
      for (int flags : new int[] {SYN, ACK, ACK, FIN}) {
        story.add(tell(rig.send(hook, Frame.tcp().from(0x0a000000 + client, 1000).flags(flags))));
      }
      story.add(tell(rig.send(hook, Frame.udp().from(0x0a000000 + client, 1000))));
    }
    rig.plane.setClock(2000);
    rig.plane.tick();
    story.add("connections " + rig.plane.counters());
    return story;
  }

  private static String tell(Outcome outcome) {
    return outcome.action() + " to " + outcome.server();
  }

  @ParameterizedTest
  @EnumSource
  @Tag("rest")
  void packetsHaveTheSameResultOnEachArchitecture(Hook hook) {
    try (Rig arm = Rig.open(Rig.options(), true, CpuArchitecture.ARM64);
        Rig x86 = Rig.open(Rig.options(), true, CpuArchitecture.X86_64)) {
      assertThat(story(arm, hook)).isEqualTo(story(x86, hook));
    }
  }

  @ParameterizedTest
  @EnumSource
  void packetsEndAsWithWholeTables(Hook hook) {
    try (Rig small = Rig.open(Rig.options(), false);
        Rig whole = Rig.open()) {
      assertThat(small.plane.maps().map("conns").info().maxEntries()).isGreaterThan(1);
      assertThat(whole.plane.maps().map("conns").info().maxEntries()).isEqualTo(1);
      List<String> story = story(small, hook);
      assertThat(story).isEqualTo(story(whole, hook));
      assertThat(story).anyMatch(line -> line.endsWith("to 11"));
    }
  }
}
