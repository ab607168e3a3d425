package dev.sluice.linux;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * The packages are for distributions back to glibc 2.28 (docs/getting-started/install.md#systems).
 * A function that came to the C library later would be missed only there, when its class is first
 * used.
 */
class OldestGlibcTest {
  private static final int OLDEST_MINOR = 28;
  private static final Pattern BOUND = Pattern.compile("Sys\\.bind\\(\\s*\"(\\w+)\"");

  /**
   * A line of objdump -T. Of several versions the one that programs get stands without parentheses;
   * it is that of the release in which the function came to this library.
   */
  private static final Pattern EXPORTED = Pattern.compile(" GLIBC_2\\.(\\d+)\\S*\\s+(\\w+)$");

  @Test
  void everyFunctionIsInTheOldestLibrary() throws Exception {
    Map<String, Integer> since = exported(libc());
    Set<String> names = bound();
    assertThat(names).contains("socket", "syscall").hasSizeGreaterThan(50);
    assertThat(since).containsEntry("gettid", 30);
    assertThat(names)
        .allSatisfy(name -> assertThat(since.get(name)).as(name).isBetween(0, OLDEST_MINOR));
  }

  private static Set<String> bound() throws IOException {
    Set<String> names = new TreeSet<>();
    try (Stream<Path> sources = Files.walk(Path.of("src/main/java"))) {
      for (Path source : sources.filter(p -> p.toString().endsWith(".java")).toList()) {
        BOUND.matcher(Files.readString(source)).results().forEach(r -> names.add(r.group(1)));
      }
    }
    return names;
  }

  private static Path libc() throws IOException {
    List<String> maps = Files.readAllLines(Path.of("/proc/self/maps"));
    String line = maps.stream().filter(l -> l.endsWith("/libc.so.6")).findFirst().orElse("");
    assumeTrue(!line.isEmpty(), "the C library here is not glibc");
    return Path.of(line.substring(line.indexOf('/')));
  }

  private static Map<String, Integer> exported(Path library) throws Exception {
    Process objdump;
    try {
      objdump = new ProcessBuilder("objdump", "-T", library.toString()).start();
    } catch (IOException e) {
      assumeTrue(false, "no objdump to ask the C library");
      return Map.of();
    }
    Map<String, Integer> since = new HashMap<>();
    String symbols = new String(objdump.getInputStream().readAllBytes(), US_ASCII);
    for (String line : symbols.lines().toList()) {
      EXPORTED
          .matcher(line)
          .results()
          .forEach(r -> since.put(r.group(2), Integer.parseInt(r.group(1))));
    }
    assertThat(objdump.waitFor()).isZero();
    return since;
  }
}
