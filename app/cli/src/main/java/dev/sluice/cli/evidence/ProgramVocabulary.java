package dev.sluice.cli.evidence;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.constantpool.Utf8Entry;
import java.lang.module.ModuleReader;
import java.lang.module.ResolvedModule;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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

  private static final Pattern WORD = Pattern.compile("[A-Za-z0-9]+");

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

  private static void addConstants(byte[] classFile, Set<String> words) {
    for (PoolEntry entry : ClassFile.of().parse(classFile).constantPool()) {
      if (entry instanceof Utf8Entry text) {
        for (Matcher found = WORD.matcher(text.stringValue()); found.find(); ) {
          String word = found.group().toLowerCase(Locale.ROOT);
          // Messages form plurals at run time.
          if (words.add(word)) {
            words.add(word + "s");
          }
        }
      }
    }
  }
}
