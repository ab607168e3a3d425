package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * {@code ./sluice} and {@code ./dev} as a shell runs them, in a small checkout whose JDK says what
 * it was asked to do.
 */
class LauncherTest {
  private static final Path REPOSITORY = Path.of("../..").toAbsolutePath().normalize();
  private static final Duration DEADLINE = Duration.ofMinutes(2);

  private static final String JAVA =
      """
      #!/bin/sh
      echo "java $*"
      """;

  private Path folder = Path.of("");
  private Path checkout = Path.of("");
  private String path = "";

  /** The output of a command and its exit code. */
  private record Said(int status, String out, String err) {}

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
            "tools/resume.sh",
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

  @Test
  void eachKindOfStartHasItsCache() throws Exception {
    Said status = run("./sluice", "status");
    assertThat(status.err()).isEmpty();
    assertThat(status.out()).contains("/app-1/commands.aot ").endsWith("Main status\n");
    for (String line : List.of("run -f a.conf", "-n -l -D -f a.conf")) {
      Said daemon = run(("./sluice " + line).split(" "));
      assertThat(daemon.err()).isEmpty();
      assertThat(daemon.out()).contains("/app-1/daemon.aot ").endsWith("Main " + line + "\n");
    }
  }

  /** The list that authors of systemd units copy. */
  @Test
  void theManualSaysWhatEachRightOfTheDaemonIsFor() throws Exception {
    Said list = run("bash", "-c", ". tools/start.sh; echo ${daemon_rights[@]%:*}");
    String manual = Files.readString(REPOSITORY.resolve("docs/concepts/security.md"));
    assertThat(
            manual
                .lines()
                .filter(line -> line.startsWith("| `CAP_"))
                .map(line -> line.split("\\|", 3)[1])
                .flatMap(names -> Stream.of(names.replace("`", "").strip().split(", ")))
                .map(name -> name.substring("CAP_".length()).toLowerCase(Locale.ROOT)))
        .containsExactlyInAnyOrder(list.out().strip().split(" "));
  }

  /** After a pull on a director: the daemon must come back at once, not after a build. */
  @Test
  void aChangedCheckoutStartsWhatIsThereAndSaysSo() throws Exception {
    Files.setLastModifiedTime(
        checkout.resolve("app/daemon/src/main/A.java"),
        FileTime.from(Instant.now().plusSeconds(5)));
    for (String verb : List.of("run", "status")) {
      Said said = run("./sluice", verb);
      assertThat(said.err())
          .isEqualTo(
              "sluice: the sources changed since this was built: '%s/dev build' builds them\n"
                  .formatted(checkout));
      assertThat(said.out()).endsWith("Main " + verb + "\n");
    }
  }

  @Test
  void aNewSourceIsNoticed() throws Exception {
    write("checkout/app/daemon/src/main/B.java", "");
    assertThat(run("./sluice", "status").err()).contains("the sources changed");
  }

  /** A build in a checkout that a director runs from must not take the last one away. */
  @Test
  void aBuildReplacesTheLastOneOnlyWhenItIsWhole() throws Exception {
    installEverything();
    program("bin/mvn", "#!/bin/sh\necho '[ERROR] no'\nexit 1\n");
    write("checkout/app/daemon/src/main/B.java", "");
    Said failed = dev("build");
    assertThat(failed.status()).isEqualTo(1);
    assertThat(failed.err()).contains("[ERROR] no", "the build failed");
    assertThat(run("./sluice", "status").out()).contains("/app-1/commands.aot ");

    program(
        "bin/mvn",
        "#!/bin/sh\nmkdir -p app/cli/target/modules && touch app/cli/target/modules/a.jar"
            + " app/cli/target/sluice-cli.jar\n");
    Said built = dev("build");
    assertThat(built.err()).contains("sluice: built in ");
    assertThat(built.status()).isZero();
    Said after = run("./sluice", "status");
    assertThat(after.err()).isEmpty();
    assertThat(after.out()).endsWith("Main status\n").doesNotContain("/app-1/");
    assertThat(checkout.resolve(".build/app-1/modules")).isDirectory();
  }

  @Test
  void noStartTakesMachineCodeFromACache() throws Exception {
    for (String verb : List.of("run", "status")) {
      assertThat(run("./sluice", verb).out())
          .contains("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching");
    }
  }

  /** Else a package would lack the programs for other processors. */
  @Test
  void theLaunchersBuildIsCompletedOnce() throws Exception {
    installEverything();
    Files.delete(checkout.resolve(".build/app"));
    Said first = run("env", "JAVA_HOME=" + folder + "/jdk", "./sluice", "status");
    assertThat(first.err()).contains("[1/25] linux");
    assertThat(dev("build").status()).isZero();
    assertThat(dev("build").status()).isZero();
    assertThat(mavenCalls()).map(call -> call.split(" ", 2)[0]).containsExactly("local", "whole");
  }

  @Test
  void theBuildPrefersATestedCompilerAndNamesItsChoice() throws Exception {
    installEverything();
    installClang("clang", "99.0.1");
    assertThat(dev("build").err()).contains("compiled by clang 99.0.1 (", "which is untested");

    installClang("clang-18", "18.1.8");
    installClang("clang-19", "19.1.7");
    assertThat(dev("build").err()).contains("clang 19.1.7 (").doesNotContain("untested");

    installClang("clang", "14.0.6");
    assertThat(dev("build").err()).contains("clang 14.0.6 (");
  }

  @Test
  void aChangeOfTheCompilerMakesTheBuildStale() throws Exception {
    installEverything();
    installClang("my-clang", "99.0.1");
    assertThat(dev("build").err()).contains("clang 14.0.6 (");
    assertThat(dev("build").err()).doesNotContain("building");

    String jdk = "JAVA_HOME=" + folder + "/jdk";
    assertThat(run("env", jdk, "CLANG=my-clang", "./dev", "build").err())
        .contains("clang 99.0.1 (", "built in");
    Said mistyped = run("env", jdk, "CLANG=my-clnag", "./dev", "build");
    assertThat(mistyped.status()).isEqualTo(1);
    assertThat(mistyped.err()).contains("CLANG=my-clnag is not the command");
    assertThat(run("env", jdk, "CLANG=../bin/my-clang", "./dev", "build").err())
        .contains("or the absolute path");
    assertThat(mavenCalls()).hasSize(2);
  }

  @Test
  void theFirstTierChecksWhatDiffersFromMainOrElseTheLastCommit() throws Exception {
    installEverything();
    write("checkout/app/lab/pom.xml", "");
    write("checkout/app/lab/src/main/java/Old.java", "");
    git("init -q -b main; git add app; git commit -qm one");
    write("checkout/app/daemon/src/main/java/Last.java", "");
    git("add app; git commit -qm two");
    write("checkout/app/daemon/target/classes/Last.class", "");
    write("checkout/app/lab/target/classes/Old.class", "");

    assertThat(dev("test").status()).isZero();
    assertThat(mavenCalls().getFirst())
        .contains("-DspotlessFiles=.*/(Last)[.]java ", "-Derrorprone.unchanged=.*/(A)[.]java ")
        .endsWith(" app/lab/target/unchanged")
        .doesNotContain("-Dunchecked", "app/daemon/target/unchanged");
    assertThat(checkout.resolve("app/daemon/target/classes/Last.class")).doesNotExist();
    assertThat(checkout.resolve("app/lab/target/classes/Old.class")).exists();
    assertThat(checkout.resolve("app/lab/target/unchanged")).doesNotExist();

    write("checkout/app/lab/src/main/java/Old.java", "edited");
    git("checkout -qb topic; git commit -qam three");
    write("checkout/app/lab/src/test/java/New.java", "");
    Files.delete(folder.resolve("maven-calls"));
    assertThat(dev("test").status()).isZero();
    assertThat(mavenCalls().getFirst()).contains("-DspotlessFiles=.*/(New|Old)[.]java ");
  }

  @Test
  void theFirstTierChecksNothingInAFreshCloneAndThenTheChangedScripts() throws Exception {
    installEverything();
    program("checkout/tools/lint", "#!/bin/sh\necho \"a finding in $*\"\nexit 1\n");
    write("checkout/tools/lint-exempt", "tools/old\n");
    write("checkout/.gitignore", ".build\ntarget\n");
    git("init -q -b main; git add .; git commit -qm one");
    write("checkout/app/daemon/src/main/java/Last.java", "");
    write("checkout/tools/published", "");
    git("add .; git commit -qm two; git update-ref refs/remotes/origin/main HEAD");
    assertThat(dev("test").status()).isZero();
    assertThat(mavenCalls()).allMatch(call -> call.contains("-Dunchecked"));

    for (String file : List.of("tools/new", "tools/new.py", "tools/old", "README.md")) {
      write("checkout/" + file, "");
    }
    Said changed = dev("test");
    assertThat(changed.err()).contains("a finding in tools/new tools/new.py\n");
    assertThat(changed.status()).isEqualTo(1);
  }

  @Test
  void onlyTestsOfTheSecondTierInstallItsPackagesAndFetchItsPrograms() throws Exception {
    needsRoot();
    installEverything();
    Files.writeString(
        checkout.resolve("tools/packages.sh"),
        "provide() { say \"provide $*\"; }\n",
        StandardOpenOption.APPEND);
    program("checkout/tools/moto", "#!/bin/sh\necho fetching moto >&2\n");
    write("checkout/testing/scenarios/pom.xml", "");
    String folderOfTests = "checkout/testing/scenarios/src/test/java/";
    write(folderOfTests + "QuickTest.java", "@Tag(\"netns\")\n");
    write(folderOfTests + "SlowTest.java", "@Tag(\"rest\")\n");

    for (Said first : List.of(dev("test"), dev("test", "QuickTest"))) {
      assertThat(first.err()).contains("provide build dashboard test\n").doesNotContain("moto");
    }
    for (Said second :
        List.of(
            dev("test", "rest"), dev("test", "SlowTest"), dev("test", "scenarios"), dev("it"))) {
      assertThat(second.err())
          .contains("provide build dashboard test lint rest\n", "fetching moto");
    }
  }

  @Test
  void eachTierRunsWhatTheOtherLeavesOutAndOnlyTheSecondChecksAllFiles() throws Exception {
    installEverything();
    Said first = dev("test");
    assertThat(first.status()).isZero();
    assertThat(first.out() + first.err()).doesNotContain("[INFO]");
    assertThat(checkout.resolve(".build/test.log")).content().contains("[INFO]");
    assertThat(mavenCalls()).allMatch(call -> call.contains("-Dunchecked"));
    assertThat(stages()).hasSize(4).allMatch(s -> s.contains("-DexcludedGroups=rest | long "));

    Files.delete(folder.resolve("maven-calls"));
    assertThat(dev("test", "rest", "--verbose").out()).contains("[INFO]");
    assertThat(stages())
        .hasSize(5)
        .allMatch(s -> s.endsWith("-Dgroups=rest -DexcludedGroups=long"));
    assertThat(mavenCalls()).filteredOn(call -> !call.contains("-Dunchecked")).hasSize(1);
  }

  /** The report, which is Java, fails for each word that it gets after the cost. */
  @Test
  void theReportIncludesFailuresOutsideTheTests() throws Exception {
    installEverything();
    assertThat(dev("test", "rest").out()).endsWith(" 0 daemon starts, 0 program loads\n");

    program("checkout/packaging/trial/kernel", "#!/bin/sh\nexit 1\n");
    program("checkout/tools/compilers", "#!/bin/sh\nexit 1\n");
    program("bin/mvn", "#!/bin/sh\ncase $* in *verify* | *-Pcompiled*) exit 1 ;; esac\n");
    Said failed = dev("test", "rest");
    assertThat(failed.out())
        .contains(
            "in stage shared", "in stage computing", "in stage simulation", "the static checks");
    assertThat(failed.out().contains("stage guest"))
        .isEqualTo(!failed.err().contains("stage guest: skipped"));
    assertThat(failed.out().contains("stage compilers"))
        .isEqualTo(!failed.err().contains("stage compilers: skipped"));

    program(
        "bin/mvn",
        "#!/bin/sh\nawk 'BEGIN { while (i++ < 1000) print \"daemon\" }' >>${SLUICE_TALLY:-/dev/null}\n");
    assertThat(dev("test").out()).contains(" 4000 daemon starts, 0 program loads the limit of ");
    assertThat(dev("test", "rest").out()).containsPattern(" the limit of \\d+ daemon starts: ");
  }

  private List<String> stages() throws IOException {
    return mavenCalls().stream().filter(call -> call.contains("-Pcompiled")).toList();
  }

  private void git(String commands) throws Exception {
    String git = "git() { command git -c user.name=test -c user.email=test@localhost \"$@\"; }";
    assertThat(run("bash", "-ec", git + "; git " + commands).status()).isZero();
  }

  @Test
  void aNameSelectsAModuleOrAClass() throws Exception {
    installEverything();
    write("checkout/app/daemon/src/test/java/dev/sluice/a/SameTest.java", "");
    write("checkout/app/daemon/src/test/java/dev/sluice/b/SameTest.java", "");
    assertThat(dev("test", "--help").out()).contains("test NAME");
    assertThat(dev("test", "demon").err()).contains("no module or test class 'demon'");
    assertThat(dev("test", "SameTest").err()).contains("a.SameTest", "b.SameTest");
    assertThat(dev("test", "daemon").status()).isZero();
    assertThat(dev("test", "b.SameTest#one").status()).isZero();
    assertThat(mavenCalls())
        .satisfiesExactly(
            module -> assertThat(module).contains("-pl app/daemon ").doesNotContain("-Dtest"),
            one -> assertThat(one).contains("-Dtest=dev/sluice/b/SameTest#one "));
  }

  @Test
  void theSecondTierEndsWithTheLongTestsThatHaveChanged() throws Exception {
    installEverything();
    write("checkout/.gitignore", ".build\ntarget\n");
    write("checkout/testing/long-times", "100000 a/SlowestTest\n");
    git("init -q -b main; git add .; git commit -qm one");
    for (String name : List.of("SlowTest", "SlowerTest", "SlowestTest")) {
      write("checkout/app/daemon/src/test/java/a/" + name + ".java", "@Tag(\"long\")\n");
    }
    Said said = dev("test", "rest");
    assertThat(said.err()).containsPattern("left out .*\n  a.SlowestTest ");
    assertThat(said.out()).as("this Maven runs nothing").contains("a/SlowTest has no report");
    assertThat(stages()).hasSize(6).anyMatch(s -> s.contains("-Dtest=a/SlowTest,a/SlowerTest "));
  }

  @Test
  void anInterruptedRunOfEverythingContinuesUnlessTheSourcesHaveChanged() throws Exception {
    installEverything();
    write("checkout/.gitignore", ".build\ntarget\n");
    write("checkout/app/daemon/src/test/java/a/DoneTest.java", "");
    git("init -q -b main; git add .; git commit -qm one");
    Path excluded = checkout.resolve(".build/unfinished-run/classes");
    String seed = interruptedRun().replaceFirst("(?s).*(-Dsluice.seed=\\d+).*", "$1");
    assertThat(dev("test").status()).as("another run in between").isZero();
    write("checkout/nohup.out", "a log");
    assertThat(dev("it", "daemon").status()).as("another run in between").isZero();

    assertThat(interruptedRun()).contains("continuing the interrupted run", seed + " ");
    assertThat(excluded).hasContent("a/DoneTest.java");
    assertThat(stages().getLast()).contains("-Dsurefire.excludesFile=" + excluded);

    write("checkout/pom.xml", "changed");
    assertThat(interruptedRun()).contains("beginning again");
    assertThat(stages().getLast()).doesNotContain("excludesFile");

    assertThat(dev("it").err()).contains("continuing", "stage compilers has passed before");
    assertThat(dev("it").err())
        .as("after a whole run")
        .doesNotContain("continuing", "passed before");
    assertThat(stages().getLast()).doesNotContain("excludesFile");
  }

  @Test
  void aStageThatHasFailedBeforeTheInterruptionIsNotForgotten() throws Exception {
    needsRoot();
    installEverything();
    write("checkout/.gitignore", ".build\ntarget\nrepaired\n");
    program("checkout/tools/compilers", "#!/bin/sh\ntest -e repaired\n");
    git("init -q -b main; git add .; git commit -qm one");
    interruptedRun();
    write("checkout/repaired", "");
    assertThat(dev("it").out()).contains("before the interruption, stage compilers");
  }

  @Test
  void ctrlCEndsTheRunAlthoughMavenHandlesIt() throws Exception {
    installEverything();
    program(
        "bin/mvn",
        Files.readString(folder.resolve("bin/mvn"))
            + "case $* in *-Pcompiled*) trap 'exit 130' INT; kill -INT 0 ;; esac\n");
    // Bash goes on if the last program that it waits for does not die of the signal.
    program("bin/sed", "#!/bin/sh\ntrap '' INT\nexec " + folder + "/tools/sed \"$@\"\n");
    String jdk = "JAVA_HOME=" + folder + "/jdk";
    Said said = run("setsid", "-w", "env", "--default-signal=INT", jdk, "./dev", "it");
    assertThat(said.status()).isEqualTo(130);
    assertThat(stages()).hasSize(1);
    assertThat(checkout.resolve(".build/unfinished-run")).exists();
  }

  /** Runs ./dev it, and kills it in the last stage, which has finished one of three reports. */
  private String interruptedRun() throws Exception {
    String maven = Files.readString(folder.resolve("bin/mvn"));
    program(
        "bin/mvn",
        maven
            + """
            case $* in *-Dskip.timed=true*-Dskip.shared=true*-Dskip.computing=true*-Dskip.simulation=true*)
              mkdir -p app/daemon/target/it-reports && cd app/daemon/target/it-reports
              echo '<testsuite></testsuite>' >TEST-a.DoneTest.xml
              echo '<testsuite><testcase' >TEST-a.HalfTest.xml
              echo '<testsuite></testsuite>' >TEST-a.LateTest.xml
              printf '[INFO] Tests run: 1 -- in a.%s\\n' DoneTest HalfTest
              until grep -q HalfTest ../../../../.build/unfinished-run/log; do sleep 0.01; done
              kill -KILL 0
            esac
            """);
    Said said = run("setsid", "-w", "env", "JAVA_HOME=" + folder + "/jdk", "./dev", "it");
    program("bin/mvn", maven);
    assertThat(said.out()).as("the report").doesNotContain("daemon starts");
    assertThat(run("flock", ".build/test-lock", "true").status()).isZero();
    return said.err();
  }

  /** A machine with all packages, whose Maven records how it was called. */
  private void installEverything() throws IOException {
    program("checkout/packaging/trial/kernel", "#!/bin/sh\n");
    program("checkout/forwarding/plane-xdp/src/main/bpf/build.sh", "#!/bin/sh\n");
    program("checkout/tools/compilers", "#!/bin/sh\n");
    installClang("clang", "14.0.6");
    program("checkout/tools/lint", "#!/bin/sh\n");
    write("checkout/tools/lint-exempt", "");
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

  private void installClang(String command, String version) throws IOException {
    program("bin/" + command, "#!/bin/sh\necho 'Debian clang version " + version + " (3)'\n");
  }

  private List<String> mavenCalls() throws IOException {
    return Files.readAllLines(folder.resolve("maven-calls"));
  }

  private Said dev(String... words) throws Exception {
    return run(
        Stream.concat(Stream.of("env", "JAVA_HOME=" + folder + "/jdk", "./dev"), Stream.of(words))
            .toArray(String[]::new));
  }

  /** The JVM takes a cache only where it was made; the move is noticed and the cache made again. */
  @Test
  void aMovedCheckoutRenewsItsCacheWithoutAWord() throws Exception {
    Path moved = folder.resolve("moved");
    Files.move(checkout, moved);
    checkout = moved;
    Said said = run("./sluice", "status");
    assertThat(said.err()).isEmpty();
    assertThat(said.out()).contains(moved + "/.build/app-1/modules");
    Instant end = Instant.now().plus(DEADLINE);
    while (!Files.readString(moved.resolve(".build/app")).startsWith(moved + "/")) {
      assertThat(Instant.now()).as("time for the cache to be renewed").isBefore(end);
      LockSupport.parkNanos(50_000_000);
    }
    // The renewal holds the lock until it has cleaned up behind itself.
    assertThat(run("flock", ".build/lock", "true").status()).isZero();
  }

  @Test
  void anotherUserGetsInstructions() throws Exception {
    needsRoot();
    Files.setLastModifiedTime(
        checkout.resolve("pom.xml"), FileTime.from(Instant.now().plusSeconds(5)));
    Said changed = runAsNobody("./sluice", "status");
    assertThat(changed.err()).startsWith("sluice: the sources changed").hasLineCount(1);
    assertThat(changed.out()).endsWith("Main status\n");

    Files.delete(checkout.resolve(".build/app"));
    Said unbuilt = runAsNobody("./sluice", "status");
    assertThat(unbuilt.status()).isEqualTo(1);
    assertThat(unbuilt.err())
        .hasLineCount(1)
        .contains("may not write to " + checkout, "let root run '" + checkout + "/dev build'");
  }

  @Test
  void whatNeedsRootAsksSudo() throws Exception {
    needsRoot();
    for (String command : List.of("./sluice demo nginx", "./dev setup")) {
      String[] words = command.split(" ");
      Said without = runAsNobody(words);
      assertThat(without.err()).as(command).contains("gets no sudo here").hasLineCount(1);
      assertThat(without.out()).as(command).doesNotContain("java");
    }
    program("bin/sudo", "#!/bin/sh\necho \"sudo $*\"\n");
    for (String command : List.of("sluice demo nginx", "dev test -X", "dev setup")) {
      Said with = runAsNobody(("./" + command).split(" "));
      assertThat(with.err()).as(command).contains("needs root: asking sudo").hasLineCount(1);
      assertThat(with.out()).as(command).endsWith("/" + command + "\n");
    }
  }

  private static void needsRoot() {
    Assumptions.assumeTrue(
        ProcessHandle.current().info().user().filter("root"::equals).isPresent(),
        "needs root: ./dev test");
  }

  private Said runAsNobody(String... words) throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of("/usr/bin/setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--"));
    command.addAll(List.of(words));
    return run(command.toArray(String[]::new));
  }

  /** With an environment as empty as that of env -i. */
  private Said run(String... words) throws Exception {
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

  private void program(String name, String text) throws IOException {
    write(name, text);
    Files.setPosixFilePermissions(
        folder.resolve(name), PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private void write(String name, String text) throws IOException {
    Path file = folder.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
  }
}
