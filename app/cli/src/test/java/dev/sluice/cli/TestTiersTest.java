package dev.sluice.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How {@code ./dev test} and {@code ./dev it} choose, run and continue the tests. */
class TestTiersTest extends SmallCheckout {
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
    assertThat(stages()).hasSize(5).allMatch(s -> s.contains("-DexcludedGroups=rest | long "));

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
        .contains("in stage shared", "in stage computing", "in stage idle", "the static checks");
    assertThat(failed.out().contains("stage guest"))
        .isEqualTo(!failed.err().contains("stage guest: skipped"));
    assertThat(failed.out().contains("stage compilers"))
        .isEqualTo(!failed.err().contains("stage compilers: skipped"));

    // Several stages run at once, so each line must be a write of its own, as it is in a daemon.
    program(
        "bin/mvn",
        "#!/bin/sh\nawk 'BEGIN { while (i++ < 1000) { print \"daemon\"; fflush() } }' >>${SLUICE_TALLY:-/dev/null}\n");
    assertThat(dev("test").out()).contains(" 5000 daemon starts, 0 program loads the limit of ");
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
            case $* in *-Dskip.timed=true*-Dskip.shared=true*-Dskip.computing=true*-Dskip.idle=true*)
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
}
