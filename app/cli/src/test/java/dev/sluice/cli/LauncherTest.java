package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** {@code ./sluice} and the builds of {@code ./dev}, as a shell runs them. */
class LauncherTest extends SmallCheckout {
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

  @Test
  void proxiesPassThroughSudoWithoutShowingTheirPasswords() throws Exception {
    needsRoot();
    program("bin/sudo", "#!/bin/sh\necho \"sudo $*\"\n");
    assertThat(runAsNobody("./dev", "setup").out()).doesNotContain("--preserve-env");
    for (String name : List.of("https_proxy", "NO_PROXY", "CONDA_CHANNEL_ALIAS")) {
      assertThat(runAsNobody("env", name + "=http://me:secret@localhost", "./dev", "setup").out())
          .contains("sudo --preserve-env=" + name + " -- ")
          .doesNotContain("secret");
    }
  }
}
