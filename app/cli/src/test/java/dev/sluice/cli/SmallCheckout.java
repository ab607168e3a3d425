package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;

/** A small checkout with the real scripts, whose JDK and Maven say what they were asked to do. */
abstract class SmallCheckout {
  static final Path REPOSITORY = Path.of("../..").toAbsolutePath().normalize();
  static final Duration DEADLINE = Duration.ofMinutes(2);

  private static final String JAVA =
      """
      #!/bin/sh
      echo "java $*"
      """;

  Path folder = Path.of("");
  Path checkout = Path.of("");
  private String path = "";

  /** The output of a command and its exit code. */
  record Said(int status, String out, String err) {}

  @BeforeEach
  void make() throws Exception {
    // For other users' eyes, too, unlike JUnit's folders.
    folder = Files.createTempDirectory("sluice-launcher").toRealPath();
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    program("jdk/bin/java", JAVA);
    program("jdk/bin/javac", JAVA);
    write("jdk/release", "JAVA_RUNTIME_VERSION=\"25.0.1+1\"\nJAVA_VERSION=\"25.0.1\"\n");
    checkout = Files.createDirectories(folder.resolve("checkout"));
    for (String file :
        List.of(
            "sluice",
            "dev",
            "forwarding/plane-xdp/src/main/bpf/compiler.sh",
            "tools/common.sh",
            "tools/build.sh",
            "tools/checks.sh",
            "tools/long-tests",
            "tools/packages.sh",
            "tools/release",
            "tools/resume.sh",
            "tools/version.sh",
            "tools/tests.sh",
            "tools/start.sh",
            "tools/train")) {
      Path copy = checkout.resolve(file);
      Files.createDirectories(copy.getParent());
      Files.copy(REPOSITORY.resolve(file), copy);
      Files.setPosixFilePermissions(copy, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    write("checkout/pom.xml", "");
    write("checkout/.mvn/jvm.config", "");
    write("checkout/app/daemon/pom.xml", "");
    write("checkout/app/daemon/src/main/A.java", "");
    Files.createDirectories(checkout.resolve(".build/app-1/modules"));
    write("checkout/.build/app-1/commands.aot", "");
    write("checkout/.build/app-1/daemon.aot", "");
    write("checkout/.build/lock", "");
    write("checkout/.build/app", checkout + "/.build/app-1\n" + folder + "/jdk\n\"25.0.1+1\"\n");
    write(
        "checkout/.build/stamp",
        """
        ./app/daemon/pom.xml
        ./app/daemon/src/main/A.java
        ./forwarding/plane-xdp/src/main/bpf/compiler.sh
        .mvn/jvm.config
        pom.xml
        """);
    path = folder + "/bin:" + tools();
  }

  /** The machine's programs but sudo, which each test has or lacks on purpose. */
  private String tools() throws IOException {
    Path tools = Files.createDirectories(folder.resolve("tools"));
    for (String name :
        List.of(
            "bash",
            "sh",
            "env",
            "cat",
            "cmp",
            "cut",
            "date",
            "dirname",
            "find",
            "flock",
            "git",
            "grep",
            "head",
            "id",
            "mkdir",
            "mktemp",
            "mv",
            "nice",
            "readlink",
            "rm",
            "sed",
            "tee",
            "awk",
            "setsid",
            "sleep",
            "sort",
            "stat",
            "touch",
            "true",
            "tail",
            "cksum",
            "xargs",
            "paste",
            "renice",
            "chrt",
            "chown",
            "cp",
            "runuser",
            "getent")) {
      for (String place : List.of("/usr/bin", "/bin", "/usr/sbin", "/sbin")) {
        Path program = Path.of(place, name);
        if (Files.isExecutable(program)) {
          Files.createSymbolicLink(tools.resolve(name), program);
          break;
        }
      }
    }
    return tools.toString();
  }

  @AfterEach
  void remove() throws Exception {
    var _ = new ProcessBuilder("rm", "-rf", folder.toString()).start().waitFor();
  }

  /** A machine with all packages, whose Maven records how it was called. */
  void installEverything() throws IOException {
    program("checkout/packaging/trial/kernel", "#!/bin/sh\n");
    program("checkout/forwarding/plane-xdp/src/main/bpf/build.sh", "#!/bin/sh\n");
    program("checkout/tools/compilers", "#!/bin/sh\n");
    installClang("clang", "14.0.6");
    program("checkout/tools/lint", "#!/bin/sh\n");
    write("checkout/tools/lint-exempt", "");
    program("checkout/tools/node", "#!/bin/sh\n");
    write("lib/maven-core-3.10.0.jar", "");
    program("bin/apt-get", "#!/bin/sh\nexit 1\n");
    program("bin/dpkg-query", "#!/bin/sh\necho ii\n");
    program(
        "bin/mvn",
        """
        #!/bin/sh
        echo $SLUICE_BUILD "$*" $(find . -name unchanged | cut -c3-) >>${0%/bin/mvn}/maven-calls
        echo '[INFO] Building sluice-linux 0.1.0-SNAPSHOT     [1/25]'
        mkdir -p app/cli/target/modules && touch app/cli/target/sluice-cli.jar
        """);
  }

  void installClang(String command, String version) throws IOException {
    program("bin/" + command, "#!/bin/sh\necho 'Debian clang version " + version + " (3)'\n");
  }

  List<String> mavenCalls() throws IOException {
    return Files.readAllLines(folder.resolve("maven-calls"));
  }

  Said dev(String... words) throws Exception {
    return run(
        Stream.concat(Stream.of("env", "JAVA_HOME=" + folder + "/jdk", "./dev"), Stream.of(words))
            .toArray(String[]::new));
  }

  static void needsRoot() {
    Assumptions.assumeTrue(
        ProcessHandle.current().info().user().filter("root"::equals).isPresent(),
        "needs root: ./dev test");
  }

  Said runAsNobody(String... words) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of("/usr/bin/setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--"));
    command.addAll(List.of(words));
    return run(command.toArray(String[]::new));
  }

  /** With an environment as empty as that of env -i. */
  Said run(String... words) throws Exception {
    Path out = folder.resolve("out");
    Path err = folder.resolve("err");
    var builder =
        new ProcessBuilder(words)
            .directory(checkout.toFile())
            .redirectInput(Path.of("/dev/null").toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    builder.environment().clear();
    builder.environment().put("PATH", path);
    Process process = builder.start();
    assertThat(process.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS)).isTrue();
    return new Said(
        process.exitValue(),
        Files.readString(out, StandardCharsets.UTF_8),
        Files.readString(err, StandardCharsets.UTF_8));
  }

  void program(String name, String text) throws IOException {
    // A process that is just starting the old file would keep it from being written.
    Files.deleteIfExists(folder.resolve(name));
    write(name, text);
    Files.setPosixFilePermissions(
        folder.resolve(name), PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  void write(String name, String text) throws IOException {
    Path file = folder.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }
}
