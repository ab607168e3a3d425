package dev.sluice.cli;

import static com.tngtech.archunit.base.DescribedPredicate.describe;
import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noMembers;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaCall.Predicates;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.domain.JavaConstructorCall;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.domain.properties.HasName;
import com.tngtech.archunit.core.domain.properties.HasOwner.Predicates.With;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.library.dependencies.SliceAssignment;
import com.tngtech.archunit.library.dependencies.SliceIdentifier;
import dev.sluice.linux.Addresses;
import dev.sluice.linux.Advice;
import dev.sluice.linux.Diagnosis;
import dev.sluice.linux.MacAddress;
import dev.sluice.linux.ObjectNames;
import dev.sluice.linux.Wording;
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeModel;
import java.lang.classfile.instruction.MonitorInstruction;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.Timer;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The plan of the house (docs/architecture.md): who may know whom. */
class ArchitectureTest {
  /** The folders of the modules, from the lowest layer to the highest. */
  private static final List<String> LAYERS =
      List.of("base", "forwarding", "drivers", "control", "management", "app", "testing");

  /** An arrow = may import; nothing else may. */
  private static final int MAX_CODE_LINES = 400;

  /** An exempt file may shrink by this many lines before its entry has to be lowered. */
  private static final int EXEMPTION_SLACK = 10;

  private static final Map<String, Set<String>> ARROWS =
      new TreeMap<>(
          Map.ofEntries(
              Map.entry("linux", Set.of()),
              Map.entry("config", Set.of("linux")),
              Map.entry("api", Set.of("linux")),
              Map.entry("http", Set.of("api", "linux")),
              Map.entry("snmp", Set.of("api", "vrrp", "bfd", "lvs", "config", "linux")),
              Map.entry("dbus", Set.of("config", "linux")),
              Map.entry("vrrp", Set.of("config", "linux")),
              Map.entry("bfd", Set.of("linux")),
              Map.entry("announce", Set.of("config", "linux")),
              Map.entry("discovery", Set.of("config", "linux")),
              Map.entry("kubernetes", Set.of("discovery", "config", "linux")),
              Map.entry("check", Set.of("config", "linux")),
              Map.entry("lvs", Set.of("config", "linux")),
              Map.entry("sync", Set.of("lvs", "config", "linux")),
              Map.entry("plane-xdp", Set.of("lvs", "config", "linux")),
              Map.entry("plane-ipvs", Set.of("lvs", "config", "linux")),
              Map.entry(
                  "director",
                  Set.of(
                      "api",
                      "vrrp",
                      "bfd",
                      "announce",
                      "discovery",
                      "check",
                      "lvs",
                      "sync",
                      "config",
                      "linux")),
              Map.entry("floating", Set.of("announce", "config", "linux")),
              Map.entry("hooks", Set.of("director", "vrrp", "lvs", "config", "linux")),
              Map.entry("diagnose", Set.of("director", "api", "vrrp", "lvs", "config", "linux")),
              Map.entry(
                  "report",
                  Set.of(
                      "director",
                      "hooks",
                      "diagnose",
                      "api",
                      "snmp",
                      "dbus",
                      "vrrp",
                      "bfd",
                      "announce",
                      "discovery",
                      "check",
                      "lvs",
                      "sync",
                      "config",
                      "linux")),
              Map.entry(
                  "sim",
                  Set.of(
                      "director",
                      "api",
                      "vrrp",
                      "bfd",
                      "announce",
                      "discovery",
                      "check",
                      "lvs",
                      "sync",
                      "config",
                      "linux")),
              Map.entry(
                  "daemon",
                  Set.of(
                      "director",
                      "hooks",
                      "diagnose",
                      "report",
                      "api",
                      "http",
                      "vrrp",
                      "bfd",
                      "discovery",
                      "announce",
                      "check",
                      "lvs",
                      "sync",
                      "plane-xdp",
                      "plane-ipvs",
                      "config",
                      "linux")),
              Map.entry("rollout", Set.of("daemon", "diagnose", "api", "sync", "config", "linux")),
              Map.entry("lab", Set.of("linux")),
              Map.entry(
                  "cli",
                  Set.of(
                      "announce",
                      "api",
                      "daemon",
                      "diagnose",
                      "director",
                      "sim",
                      "check",
                      "discovery",
                      "lab",
                      "rollout",
                      "vrrp",
                      "lvs",
                      "sync",
                      "config",
                      "linux")),
              Map.entry("invariants", Set.of("sim")),
              Map.entry("scenarios", Set.of("lab", "linux")),
              Map.entry(
                  "bench",
                  Set.of("scenarios", "lab", "lvs", "sync", "plane-xdp", "config", "linux"))));

  private static final Pattern OWN_DEPENDENCY =
      Pattern.compile(
          "<groupId>dev\\.sluice</groupId>\\s*<artifactId>sluice-([a-z-]+)</artifactId>"
              + "(?!\\s*<(?:type>|scope>test))");

  private static final JavaClasses CLASSES =
      new ClassFileImporter()
          .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
          .importPackages("dev.sluice");

  /** Only a class with several constructors needs an entry, such as a plugin's main class. */
  private static final Set<String> CALLED_BY_REFLECTION =
      Set.of("dev.sluice.kubernetes.Fabric8Api.<init>()");

  /** Members of otherwise harmless classes that the director may not use. */
  private static final Pattern IMPURE =
      Pattern.compile(
          "java\\.lang\\.System\\.(?!arraycopy).*|java\\.time\\..*\\.(now|systemDefault)"
              + "|java\\.lang\\.(Strict)?Math\\.random|java\\.util\\.(UUID\\.randomUUID|Collections\\.(shuffle|synchronized.*))"
              + "|java\\.net\\.InetAddress\\.(get(All)?ByName|getLocalHost|get(Canonical)?HostName|isReachable)"
              + "|java\\.net\\.NetworkInterface\\.(?!getName).*"
              + "|java\\.lang\\.Object\\.(wait|notify|notifyAll)|java\\.util\\..*\\.parallel(Stream)?");

  private static JavaClasses classesOf(String module) {
    return CLASSES.that(resideInAPackage(packageOf(module)));
  }

  private static String packageOf(String module) {
    return "dev.sluice." + module.replace('-', '.') + "..";
  }

  @Test
  void everyModuleIsChecked() {
    for (String module : ARROWS.keySet()) {
      if (isShipped(module)) {
        assertThat(CLASSES)
            .as(module)
            .anyMatch(c -> c.getPackageName().startsWith("dev.sluice." + module.replace('-', '.')));
      }
    }
  }

  private static boolean isShipped(String module) {
    return !layerOf(module).equals("testing");
  }

  private static String layerOf(String module) {
    return LAYERS.stream()
        .filter(layer -> Files.exists(root().resolve(layer, module, "pom.xml")))
        .findFirst()
        .orElseThrow(() -> new AssertionError(module + " is in none of the folders " + LAYERS));
  }

  private static Path folderOf(String module) {
    return root().resolve(layerOf(module), module);
  }

  @Test
  void everyModuleOfTheBuildIsInALayer() throws IOException {
    var modules =
        Pattern.compile("<module>(.*)</module>")
            .matcher(Files.readString(root().resolve("pom.xml")));
    assertThat(modules.results().map(found -> found.group(1)))
        .containsExactlyInAnyOrderElementsOf(
            ARROWS.keySet().stream().map(module -> layerOf(module) + "/" + module).toList());
  }

  @Test
  void noModuleDependsOnAHigherLayer() {
    ARROWS.forEach((module, imported) ->
        assertThat(imported)
            .filteredOn(other -> LAYERS.indexOf(layerOf(other)) > LAYERS.indexOf(layerOf(module)))
            .as("imports of %s from above the layer %s", module, layerOf(module))
            .isEmpty());
  }

  @Test
  void pomsDeclareTheAllowedDependencies() throws IOException {
    for (var arrows : ARROWS.entrySet()) {
      Path pom = folderOf(arrows.getKey()).resolve("pom.xml");
      String text = Files.readString(pom);
      int from = text.indexOf("<dependencies>");
      String dependencies = from < 0 ? "" : text.substring(from);
      var found = new TreeSet<String>();
      var matcher = OWN_DEPENDENCY.matcher(dependencies);
      while (matcher.find()) {
        found.add(matcher.group(1));
      }
      assertThat(found).as(pom.toString()).isEqualTo(new TreeSet<>(arrows.getValue()));
    }
  }

  @Test
  void classesUseOnlyAllowedDependencies() {
    for (var arrows : ARROWS.entrySet()) {
      List<String> allowed = new ArrayList<>(List.of(packageOf(arrows.getKey())));
      arrows.getValue().forEach(module -> allowed.add(packageOf(module)));
      DescribedPredicate<JavaClass> ours = resideInAPackage("dev.sluice..");
      DescribedPredicate<JavaClass> permitted = resideInAnyPackage(allowed.toArray(String[]::new));
      noClasses()
          .that()
          .resideInAPackage(packageOf(arrows.getKey()))
          .should()
          .dependOnClassesThat(ours.and(not(permitted)))
          .allowEmptyShould(true)
          .check(CLASSES);
    }
  }

  /** The rest of the daemon knows only {@code Plane}; ipvsadm's part may ask the kernel's IPVS. */
  @Test
  void onlyTheChoiceOfAPlaneNamesOne() {
    noClasses()
        .that()
        .resideInAPackage("dev.sluice.daemon..")
        .and()
        .resideOutsideOfPackages("dev.sluice.daemon.plane", "dev.sluice.daemon.ipvs..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.sluice.plane..")
        .check(CLASSES);
    noClasses()
        .that()
        .resideInAPackage("dev.sluice.daemon.ipvs..")
        .should()
        .dependOnClassesThat()
        .resideInAPackage("dev.sluice.plane.xdp..")
        .check(CLASSES);
  }

  @Test
  void onlyLinuxNamesTheLinker() {
    noClasses()
        .that()
        .resideOutsideOfPackage("dev.sluice.linux..")
        .should()
        .dependOnClassesThat()
        .haveFullyQualifiedName("java.lang.foreign.Linker")
        .orShould()
        .dependOnClassesThat()
        .haveFullyQualifiedName("java.lang.foreign.SymbolLookup")
        .check(CLASSES);
  }

  @Test
  void noCycles() {
    slices().matching("dev.sluice.(*)..").should().beFreeOfCycles().check(CLASSES);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "api",
        "config.model",
        "plane.xdp",
        "director",
        "hooks",
        "diagnose",
        "report",
        "daemon",
        "sim"
      })
  void noCyclesBetweenThePackagesOf(String module) {
    // The pattern takes the module's root package as a slice, too.
    slices().matching("dev.sluice.(**)").should().beFreeOfCycles().check(classesOf(module));
  }

  @Test
  void theModelDoesNotKnowHowItIsRead() {
    noClasses()
        .should()
        .dependOnClassesThat()
        .resideInAnyPackage("dev.sluice.config.read..", "dev.sluice.config.table..")
        .check(classesOf("config.model"));
  }

  /** Rows are static fields: in a cycle of classes, one may be read before it is set. */
  @Test
  void noCyclesBetweenTheClassesThatReadTheConfiguration() {
    var byFile =
        new SliceAssignment() {
          @Override
          public SliceIdentifier getIdentifierOf(JavaClass type) {
            return SliceIdentifier.of(type.getName().replaceFirst("\\$.*", ""));
          }

          @Override
          public String getDescription() {
            return "their files";
          }
        };
    slices().assignedFrom(byFile).should().beFreeOfCycles().check(classesOf("config.read"));
  }

  /** A second harness would answer users from a model that the invariants never see. */
  @Test
  void thereIsOneSimulatedWorld() {
    for (String module : List.of("sim", "cli")) {
      noClasses()
          .that()
          .doNotHaveFullyQualifiedName("dev.sluice.sim.world.SimulatedWorld")
          .should()
          .callConstructorWhere(
              DescribedPredicate.describe(
                  "it makes a Cluster",
                  (JavaConstructorCall call) ->
                      call.getTargetOwner()
                          .getName()
                          .equals("dev.sluice.sim.cluster.SimulatedCluster")))
          .check(classesOf(module));
    }
  }

  /** The simulator runs the director: the same inputs have to give the same effects. */
  @Test
  void theDirectorHasNoClockThreadsOrIo() {
    var machine =
        resideInAnyPackage(
                "java.util.concurrent..",
                "java.util.random..",
                "java.util.logging..",
                "java.io..",
                "java.nio.channels..",
                "java.net..",
                "javax..",
                "java.lang.foreign..",
                "java.lang.management..",
                "dev.sluice.linux..")
            .or(
                belongToAnyOf(
                    Thread.class,
                    ThreadLocal.class,
                    Timer.class,
                    Runtime.class,
                    Process.class,
                    ProcessBuilder.class,
                    ProcessHandle.class,
                    System.Logger.class,
                    Clock.class,
                    InstantSource.class,
                    Random.class,
                    SplittableRandom.class,
                    SecureRandom.class,
                    Files.class))
            .and(
                not(
                    belongToAnyOf(
                        InetAddress.class,
                        Inet4Address.class,
                        Inet6Address.class,
                        InetSocketAddress.class,
                        UnknownHostException.class,
                        NetworkInterface.class,
                        Addresses.class,
                        Advice.class,
                        Diagnosis.class,
                        ObjectNames.class,
                        Wording.class,
                        MacAddress.class)));
    noClasses().should().dependOnClassesThat(machine).check(classesOf("director"));
    noClasses()
        .should()
        .accessTargetWhere(
            describe(
                "clock, chance, name service or waiting",
                access ->
                    IMPURE
                        .matcher(access.getTargetOwner().getName() + "." + access.getName())
                        .matches()))
        .check(classesOf("director"));
  }

  @Test
  void theDirectorSharesNothingBetweenThreads() throws IOException {
    noMembers()
        .should()
        .haveModifier(JavaModifier.VOLATILE)
        .orShould()
        .haveModifier(JavaModifier.SYNCHRONIZED)
        .check(classesOf("director"));
    // ArchUnit does not see synchronized blocks.
    for (JavaClass type : classesOf("director")) {
      try (var bytes = type.getSource().orElseThrow().getUri().toURL().openStream()) {
        assertThat(
                ClassFile.of().parse(bytes.readAllBytes()).methods().stream()
                    .flatMap(method -> method.code().stream())
                    .flatMap(CodeModel::elementStream))
            .as("synchronized blocks of " + type.getName())
            .filteredOn(MonitorInstruction.class::isInstance)
            .isEmpty();
      }
    }
  }

  /** An exempt file may not grow, and its entry has to follow when the file shrinks. */
  @Test
  void noFileIsLongerThan400LinesAndTheExemptionsOnlyShrink() throws IOException {
    var sizes = new TreeMap<String, Integer>();
    for (String module : ARROWS.keySet()) {
      try (var files = Files.walk(folderOf(module).resolve("src/main"))) {
        for (Path file : files.filter(f -> f.toString().matches(".*\\.(java|c|h)")).toList()) {
          String source = Files.readString(file);
          if (!source.startsWith("// Generated by")) {
            sizes.put(root().relativize(file).toString(), countCodeLines(source));
          }
        }
      } catch (NoSuchFileException _) {
        // The module has only tests.
      }
    }
    var exempt = new TreeMap<String, Integer>();
    for (String line : Files.readAllLines(root().resolve("tools/size-exempt"))) {
      if (!line.startsWith("#")) {
        String[] words = line.split(" ", 2);
        exempt.put(words[1], Integer.valueOf(words[0]));
      }
    }
    assertThat(sizeFaults(sizes, exempt)).as("see tools/size-exempt").isEmpty();
  }

  private static List<String> sizeFaults(Map<String, Integer> sizes, Map<String, Integer> exempt) {
    var faults = new ArrayList<String>();
    sizes.forEach((file, lines) -> {
      int limit = exempt.getOrDefault(file, MAX_CODE_LINES);
      if (lines > limit) {
        faults.add(
            "%s has %d lines, not at most %d: split it by job".formatted(file, lines, limit));
      }
    });
    exempt.forEach((file, limit) -> {
      int lines = sizes.getOrDefault(file, 0);
      if (lines <= MAX_CODE_LINES) {
        faults.add(file + " needs no exemption: remove it");
      } else if (lines < limit - EXEMPTION_SLACK) {
        faults.add(file + " has shrunk: lower its exemption to " + lines);
      }
    });
    return faults;
  }

  @Test
  void anExemptionNeitherGrowsNorOutlivesItsNeed() {
    assertThat(sizeFaults(Map.of("a", 400, "b", 500, "c", 490), Map.of("b", 500, "c", 500)))
        .isEmpty();
    assertThat(sizeFaults(Map.of("a", 401), Map.of())).hasSize(1);
    for (int lines : List.of(501, 489, 400)) {
      assertThat(sizeFaults(Map.of("a", lines), Map.of("a", 500))).as("%d", lines).hasSize(1);
    }
    assertThat(sizeFaults(Map.of(), Map.of("deleted", 500))).hasSize(1);
  }

  /** Counts the lines that contain anything other than comments and white space. */
  private static int countCodeLines(String source) {
    // Literals are matched too, so that a comment marker inside one does not start a comment.
    var literalOrComment =
        Pattern.compile(
            "(?s)(\"\"\".*?\"\"\"|\"(?:[^\"\\\\]++|\\\\.)*+\"|'(?:[^'\\\\]++|\\\\.)*+')|/\\*.*?\\*/|//[^\\n]*");
    String code =
        literalOrComment
            .matcher(source)
            .replaceAll(
                match -> match.group(1) != null ? "$1" : match.group().replaceAll("[^\\n]", ""));
    return (int) code.lines().filter(line -> !line.isBlank()).count();
  }

  @Test
  void commentsAndBlankLinesDoNotCountAsCode() {
    assertThat(countCodeLines("/**\n * a\n */\n\n// b\nint c; // d\n")).isEqualTo(1);
    assertThat(countCodeLines("f(\"/*\", '\"');\ng();\n/* a */ h(\"*/\");\n")).isEqualTo(3);
  }

  /** What only tests or benchmarks use belongs to them. */
  @Test
  void theProductUsesEveryClassThatIsShipped() throws IOException {
    var shipped = new TreeSet<String>();
    var open = new ArrayDeque<>(List.of(Main.class.getName()));
    for (String module : ARROWS.keySet()) {
      if (isShipped(module)) {
        shipped.addAll(shippedClasses(folderOf(module)));
        open.addAll(serviceProviders(folderOf(module)));
      }
    }
    var used = new HashSet<String>();
    while (!open.isEmpty()) {
      String name = open.pop();
      // Generated classes are not followed: the JSON adapters name every record.
      if (shipped.contains(name.split("\\$", -1)[0]) && used.add(name)) {
        open.addAll(classesNamedBy(name));
      }
    }
    shipped.removeAll(used);
    assertThat(shipped).as("classes that neither Main nor a service provider leads to").isEmpty();
  }

  /** A shorthand that only tests or benchmarks use belongs in a factory of theirs. */
  @Test
  void theProductUsesEveryAdditionalConstructor() throws IOException {
    var shipped = new HashSet<String>();
    for (String module : ARROWS.keySet()) {
      if (isShipped(module)) {
        shipped.addAll(shippedClasses(folderOf(module)));
      }
    }
    var unused = new TreeSet<String>();
    var used = new HashSet<>(CALLED_BY_REFLECTION);
    for (JavaClass type : CLASSES) {
      if (shipped.contains(type.getName().split("\\$", -1)[0])) {
        // The accesses include references, such as Type::new.
        type.getCodeUnitAccessesFromSelf()
            .forEach(call -> used.add(call.getTarget().getFullName()));
        if (type.getConstructors().size() > 1) {
          type.getConstructors().forEach(constructor -> unused.add(constructor.getFullName()));
        }
      }
    }
    unused.removeAll(used);
    assertThat(unused).as("additional constructors that no shipped class calls").isEmpty();
  }

  /**
   * The top-level classes of a module's sources, except those that its pom keeps out of the jar.
   */
  private static List<String> shippedClasses(Path module) throws IOException {
    List<String> excluded =
        groups("<exclude>(dev/[\\w/]+)\\*</exclude>", Files.readString(module.resolve("pom.xml")));
    Path sources = module.resolve("src/main/java");
    try (var files = Files.walk(sources)) {
      return files
          .map(file -> sources.relativize(file).toString())
          .filter(file -> file.endsWith(".java") && !file.endsWith("-info.java"))
          .filter(file -> excluded.stream().noneMatch(file::startsWith))
          .map(file -> file.replace(".java", "").replace('/', '.'))
          .toList();
    }
  }

  private static List<String> serviceProviders(Path module) throws IOException {
    Path info = module.resolve("src/main/java/module-info.java");
    return Files.exists(info)
        ? groups("provides\\s+\\S+\\s+with\\s+([^;]+);", Files.readString(info)).stream()
            .flatMap(Pattern.compile(",\\s*")::splitAsStream)
            .toList()
        : List.of();
  }

  /** ArchUnit would miss the owners of inlined constants, and plugins, which are loaded by name. */
  private static List<String> classesNamedBy(String name) throws IOException {
    try (var in =
        Main.class.getClassLoader().getResourceAsStream(name.replace('.', '/') + ".class")) {
      assertThat(in).as("the class file of " + name).isNotNull();
      String constants = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
      return groups("(dev\\.sluice\\.[\\w.$]+)", constants.replace('/', '.'));
    }
  }

  private static List<String> groups(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(found -> found.group(1)).toList();
  }

  @Test
  void nobodySleeps() {
    noClasses()
        .should()
        .callMethodWhere(
            Predicates.target(With.owner(JavaClass.Predicates.type(Thread.class)))
                .and(Predicates.target(HasName.Predicates.name("sleep"))))
        .check(CLASSES);
  }

  /** People read IPv6 addresses in their short form, and copy them from one place to another. */
  @Test
  void onlyOnePlaceWritesAddresses() {
    noClasses()
        .that()
        .doNotHaveFullyQualifiedName("dev.sluice.linux.Addresses")
        .should()
        .callMethodWhere(Predicates.target(HasName.Predicates.name("getHostAddress")))
        .check(CLASSES);
  }

  @Test
  void everyPackageIsNullMarked() {
    classes()
        .that()
        .haveSimpleName("package-info")
        .should()
        .beAnnotatedWith("org.jspecify.annotations.NullMarked")
        .check(CLASSES);
  }

  /** The checkout: what the build says, else upwards from here to the folder with .mvn. */
  static Path root() {
    String given = System.getProperty("sluice.root");
    Path at = Path.of(given == null ? System.getProperty("user.dir") : given).toAbsolutePath();
    while (at != null && !Files.isDirectory(at.resolve(".mvn"))) {
      at = at.getParent();
    }
    Assumptions.assumeTrue(at != null, "the poms are not here: not a checkout");
    return at;
  }
}
