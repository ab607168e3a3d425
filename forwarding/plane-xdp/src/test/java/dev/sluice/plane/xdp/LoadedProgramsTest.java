package dev.sluice.plane.xdp;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfObject;
import dev.sluice.linux.bpf.MapType;
import dev.sluice.plane.xdp.layout.Layout;
import dev.sluice.plane.xdp.maps.PlaneMaps;
import dev.sluice.plane.xdp.maps.Programs;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that share programs share nothing else. */
@Tag("xdp")
class LoadedProgramsTest {

  /** Every byte of every map, not just what today's programs would notice. */
  @Test
  void aTestFindsNothingOfTheOneBefore() {
    int before;
    Map<String, byte[]> scribbled = new HashMap<>();
    try (Rig rig = Rig.open()) {
      before = rig.xdp.info().id();
      maps(rig.plane.maps().programs())
          .forEach((name, map) -> {
            scribble(map);
            scribbled.put(name, contents(map));
          });
    }
    XdpPlane.Setting setting = new XdpPlane.Setting(false, false, true);
    PlaneMaps loaded =
        PlaneMaps.open(Rig.options(), true, null, Path.of("/"), Programs.Part.everywhere());
    try (LoadedPrograms programs = LoadedPrograms.take(Rig.options(), setting);
        XdpPlane used = programs.plane(Rig.options(), setting);
        XdpPlane fresh = XdpPlane.with(loaded, Rig.options(), setting)) {
      assertThat(used.maps().program("sluice_xdp").info().id()).isEqualTo(before);
      for (XdpPlane plane : List.of(used, fresh)) {
        // By chance.
        for (long at = Layout.CONFIG_SEED; at < Layout.CONFIG_SETS_IN_USE; at += Long.BYTES) {
          plane.maps().config.set(JAVA_LONG, at, 0);
        }
      }
      Map<String, BpfMap> expected = maps(fresh.maps().programs());
      maps(used.maps().programs())
          .forEach((name, map) -> {
            byte[] now = contents(map);
            assertThat(Arrays.equals(now, scribbled.get(name))).as(name + " was written").isFalse();
            assertThat(Arrays.equals(now, contents(Objects.requireNonNull(expected.get(name)))))
                .as(name + " is as new")
                .isTrue();
          });
    }
  }

  /** The maps that can be written; each object has some of its own. */
  private static Map<String, BpfMap> maps(Programs programs) {
    Map<String, BpfMap> maps = new HashMap<>();
    int[] number = new int[1];
    for (BpfObject object : programs.objects()) {
      int n = number[0]++;
      object.maps().forEach((name, map) -> maps.put("object " + n + "'s " + name, map));
    }
    maps.values()
        .removeIf(map ->
            map.info().type() == MapType.PROG_ARRAY.number()
                || map.info().type() == MapType.RINGBUF.number()
                || (map.info().flags() & LoadedPrograms.CONSTANT) != 0);
    return maps;
  }

  private static boolean isArray(BpfMap map) {
    int type = map.info().type();
    return type == MapType.ARRAY.number() || type == MapType.PERCPU_ARRAY.number();
  }

  private static void scribble(BpfMap map) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment value = arena.allocate(map.perCpuBytes(), 8).fill((byte) 0x5a);
      if (isArray(map)) {
        for (int i = 0; i < map.info().maxEntries(); i++) {
          map.update(i, value);
        }
        return;
      }
      MemorySegment key = arena.allocate(map.info().keySize(), 8).fill((byte) 0x5a);
      for (int i = 8; i < 40; i++) {
        // The first word of a trie's key is its length in bits.
        key.set(JAVA_INT, 0, i);
        map.update(key, value);
      }
    }
  }

  /** An array's values; one of the other maps' keys, which is enough to tell them from empty. */
  private static byte[] contents(BpfMap map) {
    try (Arena arena = Arena.ofConfined()) {
      if (!isArray(map)) {
        MemorySegment key = arena.allocate(map.info().keySize(), 8);
        return map.anyKey(key) ? key.toArray(JAVA_BYTE) : new byte[0];
      }
      int entries = map.info().maxEntries();
      long bytes = map.perCpuBytes();
      MemorySegment values = arena.allocate(bytes * entries, 8);
      for (int i = 0; i < entries; i++) {
        map.lookup(i, values.asSlice(i * bytes, bytes));
      }
      return values.toArray(JAVA_BYTE);
    }
  }
}
