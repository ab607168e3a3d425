import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.cyclonedx.Version;
import org.cyclonedx.parsers.JsonParser;

/**
 * Validates the bill of materials of an unpacked package against the CycloneDX schema, and compares
 * it with the package's files, Java modules and copyright file in both directions. Run by
 * tools/sbom.
 */
final class CheckSbom {
  private final List<String> faults = new ArrayList<>();
  private final Set<Path> listedFiles = new TreeSet<>();
  private final Set<String> listedModules = new TreeSet<>();
  private final Path root;
  private final Path runtime;

  private CheckSbom(Path root, Path runtime) {
    this.root = root;
    this.runtime = runtime;
  }

  public static void main(String[] arguments) throws IOException {
    Path root = Path.of(arguments[0]).toAbsolutePath().normalize();
    List<Path> found =
        Files.isDirectory(root)
            ? PackageFiles.below(root).stream().filter(p -> p.endsWith(PackageFiles.SBOM)).toList()
            : List.of();
    List<String> faults =
        found.size() == 1
            ? new CheckSbom(root, found.getFirst().getParent()).check(found.getFirst())
            : List.of("expected one in " + root + ", but found " + found.size());
    faults.forEach(fault -> System.err.println(PackageFiles.SBOM + ": " + fault));
    System.exit(faults.isEmpty() ? 0 : 1);
  }

  private List<String> check(Path sbom) throws IOException {
    new JsonParser()
        .validate(sbom.toFile(), Version.VERSION_16)
        .forEach(error -> faults.add("violates the schema: " + error.getMessage()));
    JsonNode document = new ObjectMapper().readTree(sbom.toFile());
    checkComponents(document);
    checkCopyright(document);
    for (Path file : PackageFiles.binaries(root)) {
      if (!listedFiles.contains(file)) {
        faults.add("the file " + root.relativize(file) + " is not listed");
      }
    }
    for (String module : PackageFiles.modules(runtime)) {
      if (!listedModules.remove(module)) {
        faults.add("the Java module " + module + " is not listed");
      }
    }
    listedModules.forEach(module -> faults.add("the Java module " + module + " is missing"));
    return faults;
  }

  private void checkCopyright(JsonNode document) throws IOException {
    var copyright = new Copyright(runtime);
    Set<String> unlisted = new TreeSet<>(copyright.jars());
    for (JsonNode component : document.path("components")) {
      if (component.path("purl").asText().startsWith("pkg:maven/")) {
        String jar =
            component.path("name").asText() + "-" + component.path("version").asText() + ".jar";
        unlisted.remove(jar);
        String license = copyright.license(jar);
        if (!license.equals(component.at("/licenses/0/expression").asText())) {
          faults.add(jar + " does not have the license " + license + " of the copyright file");
        }
      }
    }
    unlisted.forEach(jar -> faults.add(jar + " is in the copyright file, but is not listed"));
  }

  private void checkComponents(JsonNode parent) throws IOException {
    for (JsonNode component : parent.path("components")) {
      for (JsonNode property : component.path("properties")) {
        if (property.path("name").asText().equals(PackageFiles.MODULE)) {
          listedModules.add(property.path("value").asText());
        }
      }
      JsonNode occurrences = component.at("/evidence/occurrences");
      if (occurrences.isEmpty() && component.path("components").isEmpty()) {
        faults.add(component.path("name").asText() + " names no file");
      }
      for (JsonNode occurrence : occurrences) {
        checkFile(occurrence.path("location").asText(), component.at("/hashes/0/content").asText());
      }
      checkComponents(component);
    }
  }

  private void checkFile(String location, String sha256) throws IOException {
    Path file =
        location.startsWith("/") ? root.resolve(location.substring(1)) : runtime.resolve(location);
    listedFiles.add(file);
    if (!Files.isRegularFile(file)) {
      faults.add("the file " + location + " is missing");
    } else if (!location.equals("lib/modules") && !PackageFiles.sha256(file).equals(sha256)) {
      // What is linked into lib/modules is no file of its own, so it has no hash.
      faults.add("the file " + location + " has another SHA-256");
    }
  }
}
