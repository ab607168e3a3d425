package dev.sluice.linux.bpf;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.IntBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Reads the global variables from the symbol table of a compiled BPF object (a little-endian 64-bit
 * ELF file), and patches the file before libbpf loads it. {@link BpfLoadSpec} uses it to resize
 * {@code .bss} sections, and to write load-time constants directly into instructions (see {@link
 * #PLACEHOLDER_PREFIX}).
 */
final class ElfVariables {
  private static final int SHT_SYMTAB = 2;
  private static final int SHT_PROGBITS = 1;
  private static final int SHT_NOBITS = 8;
  private static final int SHF_EXECINSTR = 4;

  /**
   * The upper 16 bits of a placeholder such as 0x5eed0001. The C code uses placeholders as
   * immediate operands for constants that are known only at load time, and {@link #patchConstants}
   * replaces them.
   */
  static final int PLACEHOLDER_PREFIX = 0x5eed;

  /**
   * The opcode of {@code w1 = 42}. With {@link #ALU64_CLASS_BITS} set it is {@code r1 = 42}. The
   * immediate operand is in the last four bytes of the instruction.
   */
  private static final int LOAD_IMMEDIATE = 0xb4;

  private static final int AND_IMMEDIATE = 0x54;
  private static final int MULTIPLY_IMMEDIATE = 0x24;

  /** The bits that turn {@code w1 = 42} into {@code r1 = 42}. */
  private static final int ALU64_CLASS_BITS = 0x03;

  private static final int STT_OBJECT = 1;
  private static final int SECTION_HEADER_BYTES = 64;
  private static final int SYMBOL_BYTES = 24;

  private ElfVariables() {}

  /** The location and size of a variable in its section. */
  record Variable(String section, int offset, int size) {}

  /**
   * Variables by name.
   *
   * @throws BpfException when the bytes are not an ELF object
   */
  static Map<String, Variable> read(byte[] elf, String name) {
    try {
      return readSymbols(ByteBuffer.wrap(elf).order(ByteOrder.LITTLE_ENDIAN));
    } catch (IndexOutOfBoundsException | IllegalArgumentException e) {
      throw new BpfException(name + " is not a BPF object file (a 64-bit ELF)", e);
    }
  }

  private static Map<String, Variable> readSymbols(ByteBuffer elf) {
    if (elf.getInt(0) != 0x464c457f || elf.get(4) != 2 || elf.get(5) != 1) {
      throw new IllegalArgumentException("no ELF header");
    }
    int sections = Math.toIntExact(elf.getLong(40));
    int count = elf.getShort(60);
    int names = Math.toIntExact(elf.getLong(header(sections, elf.getShort(62)) + 24));
    Map<String, Variable> variables = new LinkedHashMap<>();
    for (int i = 0; i < count; i++) {
      int at = header(sections, i);
      if (elf.getInt(at + 4) != SHT_SYMTAB) {
        continue;
      }
      int start = Math.toIntExact(elf.getLong(at + 24));
      int end = start + Math.toIntExact(elf.getLong(at + 32));
      int strings = Math.toIntExact(elf.getLong(header(sections, elf.getInt(at + 40)) + 24));
      for (int s = start; s < end; s += SYMBOL_BYTES) {
        int section = elf.getShort(s + 6) & 0xffff;
        if ((elf.get(s + 4) & 0xf) == STT_OBJECT && section < count) {
          variables.put(
              string(elf, strings + elf.getInt(s)),
              new Variable(
                  string(elf, names + elf.getInt(header(sections, section))),
                  Math.toIntExact(elf.getLong(s + 8)),
                  Math.toIntExact(elf.getLong(s + 16))));
        }
      }
    }
    return variables;
  }

  /**
   * Changes the size of a {@code .bss} section in place.
   *
   * @param section the section's name, which may be truncated to the length of a map's name
   * @throws IllegalArgumentException if there is no such section
   */
  static void resize(ByteBuffer elf, String section, long bytes) {
    for (int at : sections(elf)) {
      if (elf.getInt(at + 4) == SHT_NOBITS && matches(sectionName(elf, at), section)) {
        elf.putLong(at + 32, bytes);
        return;
      }
    }
    throw new IllegalArgumentException("no section without contents: " + section);
  }

  /**
   * Replaces placeholders in the instructions with the given values, in place. A variable's
   * placeholder is its compiled initial value; variables without a placeholder have no effect here.
   */
  static void patchConstants(ByteBuffer elf, Map<Variable, Long> values) {
    Map<Integer, Long> byPlaceholder = new HashMap<>();
    for (int at : sections(elf)) {
      if (elf.getInt(at + 4) == SHT_PROGBITS) {
        String section = sectionName(elf, at);
        int start = Math.toIntExact(elf.getLong(at + 24));
        values.forEach((variable, value) -> {
          if (variable.size == 4 && variable.section.equals(section)) {
            byPlaceholder.put(elf.getInt(start + variable.offset), value);
          }
        });
      }
    }
    for (int at : sections(elf)) {
      if ((elf.getLong(at + 8) & SHF_EXECINSTR) != 0) {
        int start = Math.toIntExact(elf.getLong(at + 24));
        int bytes = Math.toIntExact(elf.getLong(at + 32));
        patchInstructions(elf.slice(start, bytes).order(elf.order()).asIntBuffer(), byPlaceholder);
      }
    }
  }

  /**
   * Patches one code section. It scans a plain array, because startup waits for this loop, and the
   * loop ends before the JIT would compile it.
   */
  private static void patchInstructions(IntBuffer code, Map<Integer, Long> byPlaceholder) {
    int[] words = new int[code.limit()];
    code.get(0, words);
    // An instruction is two 32-bit words. The first has the opcode in its lowest byte, and the
    // second is the immediate operand.
    for (int i = 1; i < words.length; i += 2) {
      if (words[i] >>> 16 == PLACEHOLDER_PREFIX && takesConstant(words[i - 1] & 0xff)) {
        Long value = byPlaceholder.get(words[i]);
        if (value != null) {
          code.put(i, value.intValue());
        }
      }
    }
  }

  private static boolean takesConstant(int code) {
    return switch (code & ~ALU64_CLASS_BITS) {
      case LOAD_IMMEDIATE, AND_IMMEDIATE, MULTIPLY_IMMEDIATE -> true;
      default -> false;
    };
  }

  /** Returns the file offset of each section header. */
  private static int[] sections(ByteBuffer elf) {
    int first = Math.toIntExact(elf.getLong(40));
    int[] headers = new int[elf.getShort(60)];
    Arrays.setAll(headers, i -> header(first, i));
    return headers;
  }

  private static String sectionName(ByteBuffer elf, int header) {
    int first = Math.toIntExact(elf.getLong(40));
    int names = Math.toIntExact(elf.getLong(header(first, elf.getShort(62)) + 24));
    return string(elf, names + elf.getInt(header));
  }

  private static boolean matches(String section, String map) {
    return map.length() == BpfMap.MAX_NAME_LENGTH ? section.startsWith(map) : section.equals(map);
  }

  private static int header(int sections, int index) {
    return sections + index * SECTION_HEADER_BYTES;
  }

  private static String string(ByteBuffer elf, int at) {
    int end = at;
    while (elf.get(end) != 0) {
      end++;
    }
    byte[] bytes = new byte[end - at];
    elf.get(at, bytes);
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
