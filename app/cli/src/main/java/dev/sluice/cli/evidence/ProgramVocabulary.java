package dev.sluice.cli.evidence;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.module.ModuleReader;
import java.lang.module.ResolvedModule;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * The words in the constants of sluice's own classes, which include all of its messages. Such a
 * word is public, so a report may show it. Reading the classes keeps the list complete without
 * anybody maintaining it.
 */
final class ProgramVocabulary {
  /**
   * Words in the messages of the C library, the JVM and systemd that sluice does not use itself.
   */
  private static final List<String> OF_THE_SYSTEM =
      List.of(
          "abrt",
          "consumed",
          "deactivated",
          "destroyjavavm",
          "dispatcher",
          "finalizer",
          "inappropriate",
          "innocuousthread",
          "job",
          "killer",
          "killing",
          "oom",
          "segv",
          "sigkill",
          "successfully",
          "temporarily",
          "unavailable",
          "unblocker",
          "virtualthread",
          "forkjoinpool");

  private ProgramVocabulary() {}

  /** Returns the words in lower case. A word is a run of ASCII letters and digits. */
  static Set<String> read() throws IOException {
    Set<String> words = new HashSet<>(OF_THE_SYSTEM);
    for (ResolvedModule module : ModuleLayer.boot().configuration().modules()) {
      if (module.name().startsWith("dev.sluice.")) {
        try (ModuleReader reader = module.reference().open();
            var names = reader.list()) {
          for (String name : names.filter(n -> n.endsWith(".class")).toList()) {
            try (InputStream in = reader.open(name).orElseThrow()) {
              addConstants(in.readAllBytes(), words);
            }
          }
        }
      }
    }
    return words;
  }

  /**
   * Adds the words of a class file's constant pool (The Java Virtual Machine Specification, 4.4).
   */
  static void addConstants(byte[] classFile, Set<String> words) throws IOException {
    var in = new DataInputStream(new ByteArrayInputStream(classFile));
    in.skipNBytes(8);
    int count = in.readUnsignedShort();
    int index = 1;
    while (index < count) {
      int tag = in.readUnsignedByte();
      switch (tag) {
        case 1 -> addWords(in.readNBytes(in.readUnsignedShort()), words);
        case 7, 8, 16, 19, 20 -> in.skipNBytes(2);
        case 15 -> in.skipNBytes(3);
        case 5, 6 -> in.skipNBytes(8);
        default -> in.skipNBytes(4);
      }
      index += tag == 5 || tag == 6 ? 2 : 1; // A long or a double takes two entries.
    }
  }

  private static void addWords(byte[] text, Set<String> words) {
    int start = 0;
    for (int i = 0; i <= text.length; i++) {
      int c = i < text.length ? text[i] : ' ';
      if (!((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'))) {
        if (i > start) {
          String word =
              new String(text, start, i - start, StandardCharsets.ISO_8859_1)
                  .toLowerCase(Locale.ROOT);
          // Messages form plurals at run time.
          if (words.add(word)) {
            words.add(word + "s");
          }
        }
        start = i + 1;
      }
    }
  }
}
