package dev.sluice.linux.bpf;

import static java.lang.foreign.ValueLayout.JAVA_BYTE;

import dev.sluice.linux.bpf.ElfVariables.Variable;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * A compiled object and the changes for its loading: sizes of maps, values of constants, maps that
 * exist already. A value; nothing of it is in the kernel before {@link #load}.
 */
public final class BpfSpec {
  private final String name;
  private final byte[] elf;
  private final Map<String, Variable> variables;
  private final Map<String, Integer> maxEntries;
  private final Map<String, Long> constants;
  private final Map<String, BpfMap> reused;
  private final Set<String> programs;

  private BpfSpec(
      String name,
      byte[] elf,
      Map<String, Variable> variables,
      Map<String, Integer> maxEntries,
      Map<String, Long> constants,
      Map<String, BpfMap> reused,
      Set<String> programs) {
    this.name = name;
    this.elf = elf;
    this.variables = variables;
    this.maxEntries = maxEntries;
    this.constants = constants;
    this.reused = reused;
    this.programs = programs;
  }

  /**
   * A spec of an object file.
   *
   * @param name what the kernel shows; its first characters prefix the maps of global variables
   * @param elf is not copied, and must not be changed afterwards
   * @throws BpfException when the bytes are not an ELF object
   */
  public static BpfSpec of(String name, byte[] elf) {
    return new BpfSpec(
        name, elf, ElfVariables.read(elf, name), Map.of(), Map.of(), Map.of(), Set.of());
  }

  /** A copy with a map of this many entries. */
  public BpfSpec withMaxEntries(String map, int entries) {
    return new BpfSpec(
        name, elf, variables, plus(maxEntries, map, entries), constants, reused, programs);
  }

  /**
   * A copy with these programs alone; the verifier does not see the others. Maps are made as for
   * all of them.
   *
   * @throws IllegalArgumentException when it is loaded and has no such program
   */
  public BpfSpec withPrograms(Collection<String> names) {
    return new BpfSpec(name, elf, variables, maxEntries, constants, reused, Set.copyOf(names));
  }

  /**
   * A copy with another initial value of a global variable of 1, 2, 4 or 8 bytes; for {@code const
   * volatile} ones the verifier then takes it as a constant. Where the variable begins with a
   * {@linkplain ElfVariables#MARK mark}, the instructions that load this number get the value, too.
   *
   * @throws IllegalArgumentException when the object has no such variable
   */
  public BpfSpec withConstant(String variable, long value) {
    Variable v = variables.get(variable);
    if (v == null || (v.size() != 1 && v.size() != 2 && v.size() != 4 && v.size() != 8)) {
      throw new IllegalArgumentException(name + " has no integer variable " + variable);
    }
    return new BpfSpec(
        name, elf, variables, maxEntries, plus(constants, variable, value), reused, programs);
  }

  /**
   * A copy that uses an existing map in place of a new one; its size counts, not the spec's.
   *
   * @param map its name; of global variables the section's
   */
  public BpfSpec withMap(String map, BpfMap existing) {
    return new BpfSpec(
        name, elf, variables, maxEntries, constants, plus(reused, map, existing), programs);
  }

  private static <V> Map<String, V> plus(Map<String, V> map, String key, V value) {
    Map<String, V> copy = new LinkedHashMap<>(map);
    copy.put(key, value);
    return copy;
  }

  /**
   * Loads it: creates maps, relocates, passes the verifier.
   *
   * @throws BpfException when the kernel refused; {@link BpfException#log} has the verifier's words
   */
  public BpfObject load() {
    return BpfObject.load(this);
  }

  String name() {
    return name;
  }

  /**
   * The object file as libbpf is to read it. This is the only copy that is made, and it is outside
   * the heap: an object has megabytes, which a quiet daemon would not collect for months.
   */
  MemorySegment patchedElf(Arena arena) {
    MemorySegment copy = arena.allocateFrom(JAVA_BYTE, elf);
    ByteBuffer bytes = copy.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    Map<Variable, Long> values = new LinkedHashMap<>();
    constants.forEach((variable, value) -> values.put(variable(variable), value));
    ElfVariables.bake(bytes, values);
    // libbpf has memory of its own for each section, and gives back as much as the map's value has.
    reused.forEach((map, existing) -> {
      if (map.startsWith(".bss")) {
        ElfVariables.resize(bytes, map, existing.info().valueSize());
      }
    });
    return copy;
  }

  Map<String, Integer> maxEntries() {
    return maxEntries;
  }

  Map<String, Long> constants() {
    return constants;
  }

  Map<String, BpfMap> reused() {
    return reused;
  }

  /** The programs to load; empty: all. */
  Set<String> programs() {
    return programs;
  }

  Variable variable(String variable) {
    Variable v = variables.get(variable);
    if (v == null) {
      throw new IllegalArgumentException(name + " has no variable " + variable);
    }
    return v;
  }

  /** Whether the programs use a map of this name. */
  public boolean hasMap(String map) {
    return variables.containsKey(map);
  }
}
