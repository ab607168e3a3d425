import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The licenses in a package's copyright file, which tools/copyright has written. */
final class Copyright {
  /** A line that names a library inside {@code lib/modules}: name, license and holder. */
  private static final Pattern LINKED = Pattern.compile("  (\\S+): ([^,]+), .*");

  private static final Pattern OPERATOR = Pattern.compile(" (and|or) ");

  /** By the name of a jar or of a JavaScript library, or else by the pattern after "Files:". */
  private final Map<String, String> licenses = new TreeMap<>();

  Copyright(Path runtime) throws IOException {
    String files = "";
    for (String line : Files.readAllLines(runtime.resolve("legal/copyright"))) {
      Matcher linked = LINKED.matcher(line);
      if (line.startsWith("Files: ")) {
        files = line.split(" ")[1].replaceFirst(".*/([^/]+\\.jar)$", "$1");
      } else if (line.startsWith("License: ")) {
        licenses.put(files, line.substring("License: ".length()));
      } else if (linked.matches()) {
        licenses.put(linked.group(1), linked.group(2));
      }
    }
  }

  /** Returns the license as an SPDX expression, or ends the program if the file has none. */
  String license(String name) {
    // The paragraph for all files covers the jars of sluice that are not named.
    String license =
        licenses.get(name.startsWith("sluice-") && !licenses.containsKey(name) ? "*" : name);
    if (license == null) {
      System.err.println(
          "sluice: the license of " + name + " is unknown: add it to packaging/deb/copyright");
      System.exit(1);
    }
    return OPERATOR
        .matcher(license)
        .replaceAll(operator -> operator.group().toUpperCase(Locale.ROOT))
        .replace("GPL-2.0 with Classpath exception", "GPL-2.0-only WITH Classpath-exception-2.0");
  }

  /** Returns the file names of the jars that the file names one by one. */
  List<String> jars() {
    return licenses.keySet().stream().filter(name -> name.matches("[^*]+\\.jar")).toList();
  }
}
