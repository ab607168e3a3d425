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
 * An immutable description of how to load a compiled BPF object file: the ELF bytes, plus map
 * sizes, values of constants, existing maps to reuse, and the programs to load. Each {@code with}
 * method returns a modified copy. Nothing reaches the kernel before {@link #load}.
 */
public final class BpfLoadSpec {
  private final String name;
  private final byte[] elf;
  private final Map<String, Variable> variables;
  private final Map<String, Integer> maxEntries;
  private final Map<String, Long> constants;
  private final Map<String, BpfMap> reused;
  private final Set<String> programs;

  private BpfLoadSpec(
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
   * Creates a spec that loads an object file unchanged.
   *
   * @param name the name that the kernel shows; its first characters prefix the names of the maps
   *     for global variables
   * @param elf the object file, which is not copied and must not be changed afterward
   * @throws BpfException if the bytes are not an ELF object
   */
  public static BpfLoadSpec of(String name, byte[] elf) {
    return new BpfLoadSpec(
        name, elf, ElfVariables.read(elf, name), Map.of(), Map.of(), Map.of(), Set.of());
  }

  /** A copy with a map of this many entries. */
  public BpfLoadSpec withMaxEntries(String map, int entries) {
    return new BpfLoadSpec(
        name, elf, variables, plus(maxEntries, map, entries), constants, reused, programs);
  }

  /**
   * Returns a copy that loads only these programs, so that the verifier skips the others. All maps
   * are still created. A name that the object lacks makes {@link #load} throw {@link
   * IllegalArgumentException}.
   */
  public BpfLoadSpec withPrograms(Collection<String> names) {
    return new BpfLoadSpec(name, elf, variables, maxEntries, constants, reused, Set.copyOf(names));
  }

  /**
   * Returns a copy with another initial value for a global variable of 1, 2, 4 or 8 bytes. The
   * verifier treats a {@code const volatile} variable as a constant. If the variable's compiled
   * value is a {@linkplain ElfVariables#PLACEHOLDER_PREFIX placeholder}, the instructions that use
   * this placeholder as an immediate operand get the new value too.
   *
   * @throws IllegalArgumentException if the object has no such variable
   */
  public BpfLoadSpec withConstant(String variable, long value) {
    Variable v = variables.get(variable);
    if (v == null || (v.size() != 1 && v.size() != 2 && v.size() != 4 && v.size() != 8)) {
      throw new IllegalArgumentException(name + " has no integer variable " + variable);
    }
    return new BpfLoadSpec(
        name, elf, variables, maxEntries, plus(constants, variable, value), reused, programs);
  }

  /**
   * Returns a copy that reuses an existing map instead of creating one. The existing map's size
   * overrides the size in the spec.
   *
   * @param map the map's name, or the section's name for global variables
   */
  public BpfLoadSpec withMap(String map, BpfMap existing) {
    return new BpfLoadSpec(
        name, elf, variables, maxEntries, constants, plus(reused, map, existing), programs);
  }

  private static <V> Map<String, V> plus(Map<String, V> map, String key, V value) {
    Map<String, V> copy = new LinkedHashMap<>(map);
    copy.put(key, value);
    return copy;
  }

  /**
   * Creates the maps, relocates the programs and loads them through the verifier.
   *
   * @throws BpfException if the kernel rejects the object; {@link BpfException#log} has the
   *     verifier's output
   */
  public BpfObject load() {
    return BpfObject.load(this);
  }

  String name() {
    return name;
  }

  /**
   * Returns a patched copy of the object file for libbpf. This is the only copy that is made. It is
   * off-heap, because it takes megabytes that an idle daemon would not garbage-collect for months.
   */
  MemorySegment patchedElf(Arena arena) {
    MemorySegment copy = arena.allocateFrom(JAVA_BYTE, elf);
    ByteBuffer bytes = copy.asByteBuffer().order(ByteOrder.LITTLE_ENDIAN);
    Map<Variable, Long> values = new LinkedHashMap<>();
    constants.forEach((variable, value) -> values.put(variable(variable), value));
    ElfVariables.patchConstants(bytes, values);
    // libbpf allocates memory by the section's size but frees it by the map's value size, so the
    // two must match.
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

  /** Returns the names of the programs to load. An empty set means all programs. */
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
