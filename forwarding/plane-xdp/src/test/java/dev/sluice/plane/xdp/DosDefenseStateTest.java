package dev.sluice.plane.xdp;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.golden.IpvsVectors;
import dev.sluice.plane.xdp.Rig.Hook;
import dev.sluice.plane.xdp.Rig.Outcome;
import dev.sluice.plane.xdp.layout.Verdict;
import dev.sluice.plane.xdp.options.DosDefenseState;
import dev.sluice.plane.xdp.options.IpvsSysctls;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * The defences (docs/development/ipvs.md#defences): when they act, and which connections
 * drop_packet refuses.
 */
class DosDefenseStateTest {
  private static final DosDefenseState.Settings OFF = DosDefenseState.Settings.OFF;

  @TestFactory
  @Tag("golden")
  @Tag("xdp")
  Stream<DynamicTest> dropPacketDropsWhatTheKernelDrops() {
    List<String[]> lines =
        IpvsVectors.lines(IpvsVectors.file("drop-packet.tsv")).stream()
            .filter(line -> !line.startsWith("#") && !line.isBlank())
            .map(line -> line.split("\t", -1))
            .toList();
    return Stream.of(Hook.values())
        .flatMap(hook -> {
          List<String> seen = replay(hook, lines);
          return IntStream.range(0, lines.size())
              .mapToObj(n ->
                  DynamicTest.dynamicTest(
                      hook + " am_droprate " + lines.get(n)[0],
                      () -> assertThat(seen.get(n)).isEqualTo(lines.get(n)[1])));
        });
  }

  /** One kernel was asked all of it: what is left of its counter goes on with the next rate. */
  private static List<String> replay(Hook hook, List<String[]> lines) {
    List<String> all = new ArrayList<>();
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1, 1)));
      for (String[] line : lines) {
        IpvsSysctls.Builder knobs = IpvsSysctls.IPVS.toBuilder();
        assertThat(knobs.set("drop_packet", 3)).isTrue();
        assertThat(knobs.set("am_droprate", Integer.parseInt(line[0]))).isTrue();
        rig.plane.setSysctls(knobs.build());
        rig.forgetConnections();
        var seen = new StringBuilder();
        for (int i = 0; i < line[1].length(); i++) {
          Frame syn = Frame.tcp().from("198.51.100.1", 40_000 + i).flags(Frame.SYN);
          Outcome out = rig.send(hook, syn);
          assertThat(out.forwarded(hook) || out.dropped(hook)).isTrue();
          seen.append(out.dropped(hook) ? 'D' : '.');
        }
        all.add(seen.toString());
      }
      long dropped = all.stream().flatMapToInt(String::chars).filter(c -> c == 'D').count();
      assertThat(rig.verdict(Verdict.DEFENDED)).isEqualTo(dropped);
    }
    return all;
  }

  /** One in 32 of the table's sets each second, and never who is established. */
  @Test
  @Tag("xdp")
  void dropEntryDropsWhatIsHalfOpen() {
    try (Rig rig = Rig.open()) {
      rig.apply(Rig.table(Rig.WEB, "rr", Rig.reals(1, 1)));
      for (int client = 0; client < 400; client++) {
        Frame syn = Frame.tcp().from(0x0a010000 + client, 7);
        assertThat(rig.send(Hook.XDP, syn).forwarded(Hook.XDP)).isTrue();
        // Every other one is established, and heard of more than once.
        for (int i = 0; i < (client % 2 == 0 ? 12 : 0); i++) {
          var _ = rig.send(Hook.XDP, syn.flags(Frame.ACK));
        }
      }
      rig.plane.tick();
      assertThat(states(rig)).isEqualTo(Map.of("ESTABLISHED", 200L, "SYN_RECV", 200L));
      IpvsSysctls.Builder knobs = IpvsSysctls.IPVS.toBuilder();
      assertThat(knobs.set("drop_entry", 3)).isTrue();
      rig.plane.setSysctls(knobs.build());
      int ticks = 0;
      while (states(rig).getOrDefault("SYN_RECV", 0L) > 100) {
        // Half of them are expected to be gone after 22.
        assertThat(ticks++).isLessThan(300);
        rig.plane.tick();
      }
      assertThat(ticks).isGreaterThan(3);
      assertThat(states(rig)).containsEntry("ESTABLISHED", 200L);
      long active =
          rig.plane.counters().getFirst().reals().stream().mapToLong(r -> r.active()).sum();
      assertThat(active).isEqualTo(rig.plane.connections(1000).size());
    }
  }

  private static Map<String, Long> states(Rig rig) {
    return rig.plane.connections(1000).stream()
        .collect(Collectors.groupingBy(DataPlane.Connection::state, Collectors.counting()));
  }

  @Test
  void modeOneFollowsTheMemory() {
    DosDefenseState.Settings one = OFF.dropPacket(1).dropEntry(1).secureTcp(1);
    DosDefenseState calm = DosDefenseState.of(one, 5000);
    assertThat(calm).isEqualTo(new DosDefenseState(one, false, 0, false));
    DosDefenseState scarce = DosDefenseState.of(calm.settings(), 1000);
    assertThat(scarce.dropsEntries()).isTrue();
    assertThat(scarce.secureTcp()).isTrue();
    // amemthresh / (amemthresh - available)
    assertThat(scarce.dropRate()).isEqualTo(1024 / 24);
    assertThat(scarce.settings().dropPacket()).isEqualTo(2);
    assertThat(DosDefenseState.of(scarce.settings(), 5000)).isEqualTo(calm);
  }

  @Test
  void modeThreeIsAlwaysOn() {
    DosDefenseState always =
        DosDefenseState.of(OFF.dropPacket(3).dropEntry(3).secureTcp(3), Long.MAX_VALUE);
    assertThat(always.dropRate()).isEqualTo(10);
    assertThat(always.dropsEntries()).isTrue();
    assertThat(always.secureTcp()).isTrue();
    assertThat(DosDefenseState.of(OFF, 0)).isEqualTo(new DosDefenseState(OFF, false, 0, false));
  }
}
