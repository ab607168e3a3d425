package dev.sluice.plane.xdp.maps;

import dev.sluice.linux.bpf.BpfMap;
import dev.sluice.linux.bpf.BpfObject;
import dev.sluice.linux.bpf.BpfSpec;
import dev.sluice.plane.xdp.layout.KernelTables;
import dev.sluice.plane.xdp.maps.Programs.Part;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collection;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Loads the plane's programs from the compiled objects.
 *
 * @param machine whose programs they are
 * @param whole each table is one value ({@link KernelTables})
 * @param testClock time is what {@code XdpPlane.setClock} says
 */
public record ProgramSource(Machine machine, boolean whole, boolean testClock) {
  private static final String TEST_CLOCK = "test_clock";
  private static final int DIGEST_BYTES = 12;

  /** An object with all its programs, for tables that are still to be made. */
  BpfSpec spec(String object) {
    return BpfObjects.spec(file(object)).withConstant(TEST_CLOCK, testClock ? 1 : 0);
  }

  private String file(String object) {
    return object + (whole ? "" : KernelTables.SMALL_VALUES) + machine.suffix;
  }

  /** Some of an object's programs, for these tables. */
  BpfObject load(String object, Map<String, BpfMap> maps, Collection<Part> parts) {
    return PlaneMaps.reuse(spec(object), maps).withPrograms(names(parts)).load();
  }

  static List<String> names(Collection<Part> parts) {
    return parts.stream().flatMap(part -> part.programs.stream()).toList();
  }

  /**
   * A digest of everything that makes one object's programs differ from another's: its bytes, the
   * constants in them, and the maps, whose numbers the kernel gives once.
   */
  String digest(String object, Map<String, BpfMap> maps) {
    StringBuilder all = new StringBuilder(BpfObjects.digest(file(object)));
    all.append('\n').append(TEST_CLOCK).append('=').append(testClock);
    new TreeMap<>(PlaneMaps.constants(PlaneMaps.entries(maps)))
        .forEach((name, value) -> all.append('\n').append(name).append('=').append(value));
    new TreeMap<>(maps)
        .forEach((name, map) -> all.append('\n').append(name).append(':').append(map.info().id()));
    try {
      byte[] hash =
          MessageDigest.getInstance("SHA-256")
              .digest(all.toString().getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(hash, 0, DIGEST_BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }
}
