import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.lang.module.ModuleFinder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Writes the bill of materials of a package. Run by tools/sbom.
 *
 * <p>The CycloneDX plugin for Maven supplies the jars' coordinates. The licenses come from the
 * package's copyright file, because Maven's are incomplete or wrong for some jars. The package
 * decides which jars are listed, because jlink and the plugins leave out some of Maven's
 * dependencies. The file has no time stamp and no serial number, so that builds are reproducible.
 */
final class WriteSbom {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String MODULES = "lib/modules";
  private static final String LIBBPF = "lib/libbpf.so.1";

  /** By {@code bom-ref}, which is also the order in the file. */
  private final Map<String, ObjectNode> components = new TreeMap<>();

  private final Path runtime;
  private final Copyright copyright;

  private WriteSbom(Path runtime) throws IOException {
    this.runtime = runtime;
    this.copyright = new Copyright(runtime);
  }

  public static void main(String[] arguments) throws IOException {
    Path folder = Path.of(arguments[1]);
    if (arguments[0].equals("image")) {
      new WriteSbom(folder.resolve("usr/lib/sluice")).addDebianPackages(folder);
      return;
    }
    var writer = new WriteSbom(folder);
    Set<String> modules = PackageFiles.modules(folder);
    writer.addJars(Path.of(arguments[2]), read(Path.of(arguments[3])), modules);
    writer.addDashboard(read(Path.of(arguments[4])));
    ObjectNode java = writer.addJavaRuntime(arguments[6], arguments[7], arguments[8], modules);
    if (!arguments[10].isEmpty()) {
      property(java, "sluice:released-despite", arguments[10]);
    }
    writer.addLibbpf(arguments[9]);
    writer.write(writer.header(arguments[5]));
  }

  private ObjectNode header(String version) {
    ObjectNode sbom = JSON.createObjectNode();
    sbom.put("bomFormat", "CycloneDX").put("specVersion", "1.6").put("version", 1);
    ObjectNode product = sbom.putObject("metadata").putObject("component");
    product.put("type", "application").put("name", "sluice").put("version", version);
    license(product, "*");
    return sbom;
  }

  /** Adds the jars that jlink has linked, removing them from the modules, and the plugins' jars. */
  private void addJars(Path build, JsonNode maven, Set<String> modules) throws IOException {
    for (Path jar : PackageFiles.binaries(build.resolve("modules"))) {
      String module = ModuleFinder.of(jar).findAll().iterator().next().descriptor().name();
      if (modules.remove(module)) {
        property(locate(mavenComponent(jar, maven), MODULES), PackageFiles.MODULE, module);
      }
    }
    for (Path jar : PackageFiles.binaries(runtime.resolve("lib/plugins"))) {
      ObjectNode component = mavenComponent(jar, maven);
      hash(locate(component, runtime.relativize(jar).toString()), jar);
    }
  }

  private ObjectNode mavenComponent(Path jar, JsonNode maven) {
    String file = jar.getFileName().toString();
    for (JsonNode known : maven.path("components")) {
      String group = known.path("group").asText();
      String name = known.path("name").asText();
      String version = known.path("version").asText();
      if (file.equals(name + "-" + version + ".jar")
          || (group.equals("dev.sluice") && file.equals(name + ".jar"))) {
        ObjectNode component = add("library", name, version, known.path("purl").asText());
        component.put("group", group);
        license(component, file);
        return component;
      }
    }
    System.err.println("sluice: Maven does not list " + file + ": run './dev build' again");
    System.exit(1);
    throw new AssertionError();
  }

  /** Adds the libraries that esbuild bundles into the page. esbuild itself is not shipped. */
  private void addDashboard(JsonNode lockFile) {
    for (Map.Entry<String, JsonNode> entry : lockFile.path("packages").properties()) {
      String name = entry.getKey().replaceFirst(".*node_modules/", "");
      JsonNode library = entry.getValue();
      if (name.isEmpty() || library.path("dev").asBoolean() || name.matches("@?esbuild(/.*)?")) {
        continue;
      }
      String version = library.path("version").asText();
      String purl = "pkg:npm/" + name.replace("@", "%40") + "@" + version;
      ObjectNode component = locate(add("library", name, version, purl), MODULES);
      component.put("description", "Bundled into the dashboard, in the module dev.sluice.http");
      license(component, name);
    }
  }

  private ObjectNode addJavaRuntime(
      String vendor, String build, String released, Set<String> modules) throws IOException {
    // Syft and Grype skip components of the type "platform", which would fit a runtime better.
    String purl = "pkg:generic/oracle/openjdk@" + encode(build);
    ObjectNode java = add("application", "openjdk", build, purl);
    // Grype compares the versions of a JDK by Java's own rules only if the package has this type.
    property(java, "syft:package:type", "binary");
    java.putObject("supplier").put("name", vendor);
    java.put("cpe", cpe("oracle:openjdk", build.replaceFirst("[-+].*", "")));
    license(java, "usr/lib/sluice/bin/*");
    property(java, "sluice:release-date", released);
    locate(java, MODULES);
    modules.forEach(module -> property(java, PackageFiles.MODULE, module));
    for (Path file : PackageFiles.binaries(runtime)) {
      Path location = runtime.relativize(file);
      if (!location.startsWith("lib/plugins") && !location.startsWith(LIBBPF)) {
        addFile(java, location.toString(), file);
      }
    }
    return java;
  }

  private void addLibbpf(String version) throws IOException {
    ObjectNode libbpf = add("library", "libbpf", version, "pkg:generic/libbpf@" + version);
    libbpf.put("cpe", cpe("libbpf_project:libbpf", version));
    license(libbpf, "usr/lib/sluice/" + LIBBPF);
    hash(locate(libbpf, LIBBPF), runtime.resolve(LIBBPF));
  }

  /**
   * Adds the image's operating system and its packages. Standard input has a line for each file:
   * path, package, version, machine, source package and source version.
   */
  private void addDebianPackages(Path image) throws IOException {
    ObjectNode sbom = read(runtime.resolve(PackageFiles.SBOM));
    sbom.path("components").forEach(c -> components.put(c.path("purl").asText(), (ObjectNode) c));
    PackageFiles.OperatingSystem system = PackageFiles.operatingSystem(image);
    String distro = system.id() + "-" + system.version();
    ObjectNode os = JSON.createObjectNode().put("type", "operating-system").put("bom-ref", distro);
    components.put(distro, os.put("name", system.id()).put("version", system.version()));
    String lines = new String(System.in.readAllBytes(), StandardCharsets.UTF_8);
    for (String line : lines.lines().sorted().toList()) {
      String[] fields = line.split(" ");
      // Advisories name source packages. Grype reads the source from the URL, and Trivy from the
      // properties.
      String upstream = encode(fields[4] + "@" + fields[5]);
      String purl =
          "pkg:deb/%s/%s@%s?arch=%s&distro=%s&upstream=%s"
              .formatted(
                  system.id(), encode(fields[1]), encode(fields[2]), fields[3], distro, upstream);
      ObjectNode component = add("library", fields[1], fields[2], purl);
      if (!component.has("properties")) {
        property(component, PackageFiles.SOURCE_PACKAGE, fields[4]);
        property(component, "aquasecurity:trivy:SrcVersion", fields[5]);
      }
      addFile(component, fields[0], Path.of(image + fields[0]));
    }
    write(sbom);
  }

  private void write(ObjectNode sbom) throws IOException {
    ArrayNode list = sbom.putArray("components");
    components.values().forEach(list::add);
    Files.writeString(runtime.resolve(PackageFiles.SBOM), sbom.toPrettyString() + "\n");
  }

  /** Returns the component with this package URL, which is added unless it is there already. */
  private ObjectNode add(String type, String name, String version, String purl) {
    ObjectNode component = components.computeIfAbsent(purl, _ -> JSON.createObjectNode());
    component.put("type", type).put("bom-ref", purl).put("name", name);
    return component.put("version", version).put("purl", purl);
  }

  private static void addFile(ObjectNode owner, String location, Path file) throws IOException {
    ObjectNode part = owner.withArrayProperty("components").addObject();
    hash(locate(part.put("type", "file").put("name", location), location), file);
  }

  private static ObjectNode locate(ObjectNode component, String location) {
    component.withArray("/evidence/occurrences").addObject().put("location", location);
    return component;
  }

  private static void hash(ObjectNode component, Path file) throws IOException {
    ObjectNode hash = component.putArray("hashes").addObject();
    hash.put("alg", "SHA-256").put("content", PackageFiles.sha256(file));
  }

  private static void property(ObjectNode component, String name, String value) {
    component.withArrayProperty("properties").addObject().put("name", name).put("value", value);
  }

  private void license(ObjectNode component, String nameInCopyright) {
    String expression = copyright.license(nameInCopyright);
    component.putArray("licenses").addObject().put("expression", expression);
  }

  private static String cpe(String product, String version) {
    return "cpe:2.3:a:" + product + ":" + version + ":*:*:*:*:*:*:*";
  }

  private static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8);
  }

  private static ObjectNode read(Path file) throws IOException {
    return (ObjectNode) JSON.readTree(file.toFile());
  }
}
